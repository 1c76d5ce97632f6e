package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.Namespaces;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.SourceUndo;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/** Corrections of flushed data, while ranges are handed off and while the cluster is killed. */
@Tag(Tier.EXTENDED)
final class CorrectionsIT {

  private static final Instant FIRST = Instant.parse("2026-01-01T00:00:00Z");
  private static final int EVENTS = 6_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void correctionsSurviveAHandOffAndAKill() throws IOException {
    ExecutorService callers = Executors.newCachedThreadPool();
    try (Standalone cluster = Standalone.withHeadBytes(processes, 16 << 10);
        TallyringClient client =
            TallyringClient.builder()
                .servers(cluster.address())
                .namespace("shop")
                .deadline(TIMEOUT)
                .build()) {
      Tally tally = cluster.tally();
      Path events = generate();
      // A TTL that is set later would count the keys as active today.
      client.namespaces().create("shop", List.of("other"));
      client.namespaces().update(NamespaceUpdate.of("shop").keyTtl(Duration.ofDays(30)));
      assertThat(replay(tally, events)).isEqualTo(new ReplayTotals(EVENTS, 0, 0));
      assertThat(
              tally
                  .succeed("key", "delete", "--prefix", "spam-", "--namespace", "shop", "--dry-run")
                  .stdout())
          .startsWith("would delete 100 keys of shop: spam-");

      TallyProcess drain = tally.begin("drain", "shard-2");
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(10))
          .until(() -> isDraining(cluster) || !drain.isAlive());
      correct(client, callers, "spam-", "first", "device", 20).join();
      assertThat(tally.outcome(drain, TIMEOUT).exitCode()).isZero();

      CompletableFuture<Void> interrupted =
          correct(client, callers, "test-", "second", "browser", 5);
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(1))
          .until(() ->
              interrupted.isDone()
                  || !cluster
                      .api()
                      .get("/v1/namespaces/shop")
                      .body()
                      .toString()
                      .contains("second"));
      cluster.process().kill9();
      cluster.restart();
      interrupted.join();
      // Idle keys expire when the watermark of their range advances. The steps are shorter than the
      // TTL; otherwise a range's first lamp would expire the others.
      for (int day : List.of(18, 22, 26)) {
        for (int i = 0; i < 100; i++) {
          client.record(
              Increment.builder("first", "lamp-" + i)
                  .eventTime(FIRST.plus(Duration.ofDays(day)))
                  .build());
        }
        client.flush();
      }

      assertThat(replay(tally, events)).isEqualTo(new ReplayTotals(0, EVENTS, 0));
      Query sales = Query.of("sales").requireComplete();
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertThat(client.query(sales).total().count()).isEqualTo(EVENTS / 4));
      assertThat(rows(client, sales.rankKeys().k(1_000)).keySet())
          .hasSize(100)
          .allMatch(key -> key.startsWith("lamp-"));
      assertThat(rows(client, sales.by("browser"))).isEqualTo(Map.of("none", EVENTS / 4L));
      assertThat(
              rows(client, sales.by("country").window(WindowSelection.at(WindowLevel.DAY, FIRST))))
          .isEqualTo(Map.of("DE", 100L));
      assertThat(client.query(Query.of("first").countKeys()).total().keys()).hasValue(100);
      assertThat(tally.succeed("verify").stdout()).contains(" 0 mismatches");
    } finally {
      callers.shutdownNow();
    }
  }

  private static boolean isDraining(Standalone cluster) {
    return cluster.api().get("/v1/shards").body().toString().contains("DRAIN");
  }

  /** Starts all kinds of corrections at once. The client retries them. */
  private static CompletableFuture<Void> correct(
      TallyringClient client,
      Executor callers,
      String prefix,
      String metric,
      String label,
      int ttlDays) {
    Namespaces admin = client.namespaces();
    admin.createMetric("shop", metric);
    client.recordAsync(Increment.builder(metric, "rug").eventTime(FIRST).build()).join();
    List<Increment> wrongRows =
        IntStream.range(0, 2_000)
            .mapToObj(i -> Increment.builder("sales", "lamp-" + i % 100).eventTime(FIRST).build())
            .toList();
    try (SourceRecorder source = client.source(metric)) {
      IntStream.range(0, wrongRows.size())
          .forEach(row -> source.record("file", row, wrongRows.get(row)));
      source.flush();
    }
    return CompletableFuture.allOf(
            Stream.<Runnable>of(
                    () -> undo(client, metric, wrongRows),
                    () -> admin.deleteKeysWithPrefix("shop", prefix),
                    () -> admin.addLabel("shop", "sales", label),
                    () -> admin.update(NamespaceUpdate.of("shop").keyTtl(Duration.ofDays(ttlDays))),
                    () -> deleteMetric(admin, metric))
                .map(call -> CompletableFuture.runAsync(call, callers))
                .toArray(CompletableFuture[]::new))
        .thenRun(() -> admin.createMetric("shop", metric));
  }

  private static void deleteMetric(Namespaces admin, String metric) {
    try {
      admin.deleteMetric("shop", metric);
    } catch (TallyringException retried) {
      assertThat(retried.reason()).isEqualTo(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
    }
  }

  private static void undo(TallyringClient client, String source, List<Increment> rows) {
    try (SourceUndo undo = client.undo(source)) {
      IntStream.range(0, rows.size()).forEach(row -> undo.check("file", row, rows.get(row)));
      undo.verify();
      IntStream.range(0, rows.size()).forEach(row -> undo.takeBack("file", row, rows.get(row)));
      undo.finish();
    }
  }

  private static Map<String, Long> rows(TallyringClient client, Query query) {
    return client.query(query).rows().stream()
        .collect(Collectors.toMap(row -> row.key() + row.value(), QueryResult.Row::count));
  }

  /** One event a day for each of 400 keys. */
  private static Path generate() throws IOException {
    List<String> lines = new ArrayList<>(List.of("key,time,id,country"));
    List<String> kinds = List.of("lamp-", "spam-", "test-", "idle-");
    for (int i = 0; i < EVENTS; i++) {
      String key = kinds.get(i % 4) + i / 4 % 100;
      lines.add(
          String.join(",", key, FIRST.plus(Duration.ofDays(i / 400)).toString(), "e" + i, "DE"));
    }
    return Files.write(processes.directory().resolve("events.csv"), lines);
  }

  private static ReplayTotals replay(Tally tally, Path events) {
    String options = "--key key --time time --event-id id --label country --metric sales";
    return ReplayTotals.of(tally.replay(events, "shop", options.split(" ")).assertSuccess());
  }
}
