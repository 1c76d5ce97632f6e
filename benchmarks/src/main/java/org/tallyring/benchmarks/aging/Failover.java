package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.FreePorts;

/**
 * Measures a failover on the data of a stopped standalone. It runs ZooKeeper, two bookies and three
 * shards on that data as separate processes, and kills a shard. The others have nothing of its
 * ranges in their history caches.
 */
final class Failover implements AutoCloseable {

  /** The default of {@code zookeeper.session-timeout}. */
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 50;
  private static final int SHARDS = 3;
  private static final int PROBES = 1_000;

  private final Path tally;
  private final Path directory;
  private final int port = FreePorts.find(SHARDS + 2);
  private final List<Process> processes = new ArrayList<>();

  /**
   * Uses the standalone's data in {@code directory/data}, which no standalone can open afterwards.
   */
  Failover(Path tally, Path directory) {
    this.tally = tally;
    this.directory = directory;
  }

  /**
   * Returns the seconds beyond the session timeout until every range has acknowledged a write with
   * an event id.
   */
  double measure(String namespace, String metric) throws IOException, InterruptedException {
    Path data = directory.resolve("data");
    String zooKeeper = "zookeeper.connect=127.0.0.1:" + port;
    start("zookeeper", "zookeeper.port=" + port, "zookeeper.data-dir=" + data.resolve("zookeeper"));
    start(
        "bookie",
        zooKeeper,
        "bookie.id=local",
        "bookie.port=" + (port + SHARDS + 1),
        "bookie.data-dir=" + data.resolve("bookie"));
    start(
        "bookie",
        zooKeeper,
        "bookie.id=second",
        "bookie.port=" + (port + SHARDS + 2),
        "bookie.data-dir=" + data.resolve("second"));
    for (int shard = 1; shard <= SHARDS; shard++) {
      start(
          "shard-server",
          zooKeeper,
          "cluster.name=standalone",
          "shard.id=shard-" + shard,
          "shard.port=" + (port + shard),
          "controller.expected-members=" + SHARDS,
          "history.cache-dir=" + directory);
    }
    try (TallyringClient client =
        TallyringClient.builder()
            .servers("127.0.0.1:" + (port + SHARDS))
            .namespace(namespace)
            .deadline(LIMIT)
            .build()) {
      writeToAllRanges(client, metric);
      // The first shard has ranges even if the others were late.
      processes.get(processes.size() - SHARDS).destroyForcibly().waitFor();
      long killed = System.nanoTime();
      writeToAllRanges(client, metric);
      return (System.nanoTime() - killed - SESSION_TIMEOUT.toNanos()) / 1e9;
    }
  }

  private static void writeToAllRanges(TallyringClient client, String metric) {
    CompletableFuture.allOf(
            IntStream.range(0, PROBES)
                .mapToObj(
                    rank ->
                        client.recordAsync(
                            Increment.builder(metric, ZipfKeys.key(rank))
                                .eventId(UUID.randomUUID())
                                .build()))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  private void start(String role, String... settings) throws IOException, InterruptedException {
    Path log = directory.resolve(role + "-" + processes.size() + ".log");
    List<String> command =
        Stream.concat(Stream.of(tally.toString(), role), Stream.of(settings).map("--set="::concat))
            .toList();
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    processes.add(process);
    long started = System.nanoTime();
    while (!Files.readString(log).contains(" is ready")) {
      if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)
          || System.nanoTime() - started > LIMIT.toNanos()) {
        throw new IOException(role + " did not start: " + Files.readString(log));
      }
    }
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
