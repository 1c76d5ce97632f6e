package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.tallyring.client.Increment;
import org.tallyring.client.Quota;
import org.tallyring.client.RecordResult;
import org.tallyring.client.RecordedCount;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.topology.window.WindowLevel;

/**
 * Sends returned counts, quotas, values, events with several amounts, late events of sketches,
 * sampled events, keys that make a metric swap its strategy, and deletions from one metric. One
 * client sends them, so each key's writes are applied in order, and every outcome is known in
 * advance.
 */
public final class DecidingWrites implements AutoCloseable {
  private static final String NAMESPACE = "decisions";
  private static final String SEARCHES = "searches";
  private static final int KEYS = 8;
  private static final int TERMS = 160;
  private static final int USERS = 20;
  private static final long PAUSE_MILLIS = 50;

  /** On saturated cores, an unbounded backlog would grow until its writes miss their deadline. */
  private static final int MAX_ROUNDS_IN_FLIGHT = 200;

  /** Longer than any fault. */
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  private final ClusterApi api;
  private final TallyringClient client;
  private final TallyringClient searches;
  private final Random random;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;
  private final Differences differences = new Differences();

  private final Semaphore rounds = new Semaphore(MAX_ROUNDS_IN_FLIGHT);
  private volatile boolean suspended;

  // Confined to the thread.
  private final Table<String, String, Long> expected = HashBasedTable.create();
  private CompletableFuture<?> outcomes = CompletableFuture.completedFuture(null);
  private CompletableFuture<?> deletion = CompletableFuture.completedFuture(null);
  private int cheaters;
  private final Map<String, Long> terms = new HashMap<>();

  public DecidingWrites(ProcessCluster cluster, long seed) {
    api = cluster.api();
    random = new Random(seed);
    NamespaceDefinition.Builder namespace = NamespaceDefinition.newBuilder().setName(NAMESPACE);
    Stream.of("tickets", "units", "revenue")
        .forEach(name -> namespace.addMetricsBuilder().setName(name));
    namespace.addMetricsBuilder().setName("calls").getFixedWindowBuilder().setHorizonMillis(60_000);
    namespace.addMetricsBuilder().setName("max").getMaxBuilder();
    namespace.addMetricsBuilder().setName("min").getMinBuilder();
    namespace.addMetricsBuilder().setName("last").getLastBuilder();
    namespace.addMetricsBuilder().setName("users").getDistinctBuilder();
    namespace.addMetricsBuilder().setName("frequent").getHeavyHittersBuilder();
    namespace.addMetricsBuilder().setName("sampled").setSampled(true);
    api.createNamespace(namespace);
    api.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName(SEARCHES)
            .setLimits(NamespaceLimits.newBuilder().setMaxKeys(TERMS / 2))
            .addMetrics(
                MetricDefinition.newBuilder()
                    .setName("terms")
                    .setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS)));
    searches = Workload.client(Target.of(cluster), SEARCHES, DEADLINE);
    client = Workload.client(Target.of(cluster), NAMESPACE, DEADLINE);
    running = thread.scheduleWithFixedDelay(this::send, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Completes the writes in flight, and sends none during an action that would make them fail. */
  public void suspendDuring(Runnable action) {
    suspended = true;
    CompletableFuture.runAsync(() -> outcomes.join(), thread).join();
    action.run();
    suspended = false;
  }

  private void send() {
    if (!suspended && rounds.tryAcquire()) {
      sendRound();
      var _ = outcomes.thenRun(rounds::release);
    }
  }

  private void sendRound() {
    if (random.nextInt(100) == 0 && deletion.isDone()) {
      removeScore();
    }
    String key = "key-" + random.nextInt(KEYS);
    long ticket = add("tickets", key, 1);
    expect(
        key + " ticket",
        ticket,
        client.recordAndCount(Increment.of("tickets", key)).thenApply(RecordedCount::count));

    long maximum = ticket / 2;
    Quota quota = Quota.per(maximum, WindowLevel.ALL);
    if (random.nextBoolean()) {
      // A span never counts more than all time, so the outcome does not depend on the clock.
      quota = quota.and(Quota.last(maximum, Duration.ofSeconds(1 + random.nextInt(120))));
    }
    if (random.nextBoolean()) {
      // These days hold every call of the run, so they count as all time does.
      LocalDate today = LocalDate.now(ZoneOffset.UTC);
      quota = quota.and(Quota.between(maximum, today.minusDays(40), today.plusDays(40)));
    }
    boolean fits = add("calls", key, 0) < maximum;
    expect(
        key + " quota",
        List.of(fits, add("calls", key, fits ? 1 : 0)),
        client
            .decideAsync(Increment.of("calls", key), quota.timeout(DEADLINE))
            .thenApply(
                result -> List.of(result.allowed(), result.decimalCount().longValueExact())));

    long value = random.nextLong(-ticket, ticket);
    record("max", key, value, Math::max);
    record("min", key, value, Math::min);
    record("last", key, value, (earlier, later) -> later);

    // Both sketches are exact at this size. Closed buckets are flushed, and then continued.
    expected.put("users", key, Math.min(ticket, USERS));
    add("frequent", key, 1);
    Increment late =
        Increment.forKey(key)
            .amount("users", 1)
            .amount("frequent", 1)
            .user("user-" + ticket % USERS)
            .eventTimeMillis(
                System.currentTimeMillis() - TimeUnit.MINUTES.toMillis(random.nextInt(600)))
            .build();
    expect(key + " sketches", RecordResult.APPLIED, client.recordAsync(late));

    if (ticket % 8 == 0) {
      add("sampled", key, 10);
      expect(
          key + " sample",
          RecordResult.APPLIED,
          client.recordAsync(Increment.builder("sampled", key).sampleWeight(10).build()));

      // The key limit is reached after about 40 s. The sketch is exact at this size.
      String term = "term-" + random.nextInt(TERMS);
      terms.merge(term, 1L, Long::sum);
      expect(term, RecordResult.APPLIED, searches.recordAsync(Increment.of("terms", term)));
    }

    add("units", key, 2);
    add("revenue", key, ticket);
    expect(
        key + " amounts",
        RecordResult.APPLIED,
        client.recordAsync(
            Increment.forKey(key).amount("units", 2).amount("revenue", ticket).build()));
  }

  /** Each deletion has its own key, because a delayed attempt would delete later counts. */
  private void removeScore() {
    String key = "cheater-" + cheaters++;
    add("units", key, 500);
    add("revenue", key, 0);
    deletion =
        client
            .recordAsync(Increment.forKey(key).amount("units", 500).amount("revenue", 999).build())
            .thenApplyAsync(recorded ->
                await()
                    .atMost(DEADLINE)
                    .dontCatchUncaughtExceptions()
                    .ignoreExceptionsInstanceOf(TallyringException.class)
                    .until(
                        () -> client.namespaces().deleteKeysFromMetric(NAMESPACE, "revenue", key),
                        deleted -> true));
    expect(key + " deletion", 1L, deletion);
  }

  private long add(String metric, String key, long delta) {
    return expected.row(metric).merge(key, delta, Long::sum);
  }

  private void record(String metric, String key, long value, BinaryOperator<Long> keep) {
    expected.row(metric).merge(key, value, keep);
    Increment increment = Increment.builder(metric, key).value(value).build();
    expect(key + " " + metric, RecordResult.APPLIED, client.recordAsync(increment));
  }

  private void expect(String write, Object outcome, CompletableFuture<?> future) {
    CompletableFuture<?> checked =
        future.handle((actual, failure) -> {
          if (!outcome.equals(actual)) {
            differences.add(
                "%s: %s (expected: %s)"
                    .formatted(write, failure == null ? actual : failure, outcome));
          }
          return outcome;
        });
    outcomes = CompletableFuture.allOf(outcomes, checked);
  }

  /** Ends the writes, and compares their outcomes and the counts. The cluster must be healthy. */
  public void finish() {
    assertThat(running.cancel(false)).as("the writes were still running").isTrue();
    CompletableFuture.runAsync(() -> outcomes.join(), thread).join();
    assertThat(differences.first()).isEmpty();
    assertThat(api.counts(SEARCHES, "terms", List.copyOf(terms.keySet()))).isEqualTo(terms);
    expected
        .rowMap()
        .forEach((metric, counts) ->
            assertThat(api.counts(NAMESPACE, metric, List.copyOf(counts.keySet())))
                .as(metric)
                .isEqualTo(counts));
  }

  @Override
  public void close() {
    thread.shutdownNow();
    // After an aborted run, some writes never complete.
    var _ = CompletableFuture.runAsync(client::close).thenRun(searches::close);
  }
}
