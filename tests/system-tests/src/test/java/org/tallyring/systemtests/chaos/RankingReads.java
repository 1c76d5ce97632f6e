package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;

/**
 * Reads the same rankings throughout a run, also while the load pauses, so that the servers
 * maintain them. The {@link RankingCheck} checks every response. Thread-safe.
 */
final class RankingReads implements AutoCloseable {

  /**
   * The oldest minute gets the increments that are an hour late, so even a short run drops some.
   */
  private static final WindowSelection SPAN = WindowSelection.last(Duration.ofMinutes(61));

  private static final int PAUSE_MILLIS = 500;
  private static final int TOP = 100;
  private static final int NEIGHBORS = 2;

  /** After a restart, the first results come from scans. */
  private static final int FRESH_RESULTS = 4;

  private final TallyringClient client;
  private final RankingCheck check;
  private final Differences wrong = new Differences();
  private final AtomicLong responses = new AtomicLong();
  private final ScheduledExecutorService reads = Executors.newSingleThreadScheduledExecutor();

  /** The latest distinct {@code as_of} times of each query's complete results. */
  private final List<NavigableSet<Instant>> asOfTimes = new ArrayList<>();

  private volatile String lastFailure = "none";

  /** Starts to read. */
  RankingReads(TallyringClient client, RankingCheck check, List<String> keys, long seed) {
    this.client = client;
    this.check = check;
    Random random = new Random(seed);
    Supplier<String> anyKey = () -> keys.get(random.nextInt(keys.size()));
    Query all = Query.of(check.metric);
    poll("sliding top K", () -> all.window(SPAN).rankKeys().k(TOP));
    poll("partial top K", () -> all.window(SPAN).rankKeys().k(TOP).allowPartial());
    poll("sliding rank", () -> all.window(SPAN).rankOf(anyKey.get(), NEIGHBORS));
    poll("all-time rank", () -> all.rankOf(anyKey.get(), NEIGHBORS));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A task that has failed fails awaitFresh.
  private void poll(String name, Supplier<Query> query) {
    NavigableSet<Instant> times = new ConcurrentSkipListSet<>();
    asOfTimes.add(times);
    reads.scheduleWithFixedDelay(
        () -> read(name, query.get(), times), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void read(String name, Query query, NavigableSet<Instant> times) {
    QueryResult result;
    try {
      result = client.query(query);
    } catch (TallyringException failure) {
      lastFailure = name + ": " + failure.getMessage();
      return;
    }
    responses.incrementAndGet();
    check
        .difference(query.toProto(), result.toProto())
        .ifPresent(difference -> wrong.add(name + ": " + difference + ", " + result.label()));
    if (result.label().isComplete()
        && times.add(result.label().asOf())
        && times.size() > FRESH_RESULTS) {
      times.pollFirst();
    }
  }

  /** Waits until each query had several complete results that must include all increments. */
  void awaitFresh(Instant settledAt) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(asOfTimes)
                .as("complete rankings since %s; last failure: %s", settledAt, lastFailure)
                .allMatch(times -> times.tailSet(settledAt.plusMillis(1)).size() >= FRESH_RESULTS));
  }

  long responses() {
    return responses.get();
  }

  /** Describes the first wrong rankings. */
  List<String> differences() {
    return wrong.first();
  }

  @Override
  public void close() {
    reads.shutdownNow();
  }
}
