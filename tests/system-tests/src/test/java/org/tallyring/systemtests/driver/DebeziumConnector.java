package org.tallyring.systemtests.driver;

import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Runs Debezium's embedded engine on a {@link PostgresServer}. */
public final class DebeziumConnector {

  private DebeziumConnector() {}

  /**
   * Starts the connector, and stops it after an event that contains {@code last}.
   *
   * @param offsets the file from which it resumes; if that is missing, it takes a snapshot
   * @return the events as JSON with their schemas, without tombstones
   */
  public static List<ChangeEvent<String, String>> runUntil(
      PostgresServer server, Path offsets, String last) throws IOException {
    // Each start would log its whole configuration.
    for (String name : List.of("io.debezium", "org.apache.kafka.common.config")) {
      ((Logger) LoggerFactory.getLogger(name)).setLevel(Level.WARN);
    }
    Properties settings = new Properties();
    settings.put("name", "shop");
    settings.put("topic.prefix", "shop");
    settings.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
    settings.put("plugin.name", "pgoutput");
    settings.put("database.hostname", "127.0.0.1");
    settings.put("database.port", Integer.toString(URI.create(server.address()).getPort()));
    settings.put("database.user", "tally");
    settings.put("database.password", PostgresServer.PASSWORD);
    settings.put("database.dbname", "postgres");
    settings.put("offset.storage.file.filename", offsets.toString());
    settings.put("offset.flush.interval.ms", "0");
    settings.put("poll.interval.ms", "20");
    settings.put("tombstones.on.delete", "false");
    // The slot retains its log, so that older offsets redeliver changes as a crash does.
    settings.put("lsn.flush.mode", "manual");

    List<ChangeEvent<String, String>> events = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    try (DebeziumEngine<ChangeEvent<String, String>> engine =
        DebeziumEngine.create(Json.class)
            .using(settings)
            .using((success, message, error) -> {
              if (success) {
                ended.complete(null);
              } else {
                ended.completeExceptionally(new AssertionError(message, error));
              }
            })
            .notifying((batch, committer) -> {
              for (ChangeEvent<String, String> event : batch) {
                committer.markProcessed(event);
              }
              committer.markBatchFinished();
              events.addAll(batch);
            })
            .build()) {
      new Thread(engine, "debezium").start();
      await()
          .until(() ->
              ended.isDone() || events.stream().anyMatch(event -> event.value().contains(last)));
      // Throws the engine's failure, if it has one.
      ended.getNow(null);
    }
    ended.join();
    return events;
  }
}
