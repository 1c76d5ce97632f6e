package org.tallyring.benchmarks.scaling;

import com.google.common.util.concurrent.MoreExecutors;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;
import org.tallyring.topology.window.WindowLevel;

/** Sends the traffic of {@link SizeData}, reads rankings meanwhile, and times both. Thread-safe. */
final class SizeTraffic implements AutoCloseable {

  static final List<WindowSelection> WINDOWS =
      List.of(
          WindowSelection.current(WindowLevel.HOUR),
          WindowSelection.current(WindowLevel.DAY),
          WindowSelection.current(WindowLevel.MONTH),
          WindowSelection.allTime());

  private static final long WRITE_EVERY_MILLIS = 100;
  private static final long READ_EVERY_MILLIS = 50;
  private static final Duration FRESHNESS_TIMEOUT = Duration.ofSeconds(30);

  private final SizeData data;
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
  private final AtomicLong longestWriteNanos = new AtomicLong();
  private final BlockingQueue<Long> readNanos = new LinkedBlockingQueue<>();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger incompleteReads = new AtomicInteger();

  private int sent;
  private int firstWithId = Integer.MAX_VALUE;

  SizeTraffic(SizeData data) {
    this.data = data;
  }

  @SuppressWarnings(
      "FutureReturnValueIgnored") // A failed write makes every later comparison differ.
  void start(TallyringClient client) {
    threads.scheduleWithFixedDelay(
        () -> sendDue(client), 0, WRITE_EVERY_MILLIS, TimeUnit.MILLISECONDS);
    threads.scheduleWithFixedDelay(
        () -> timeWrites(client), 0, WRITE_EVERY_MILLIS, TimeUnit.MILLISECONDS);
    threads.scheduleWithFixedDelay(
        () -> timeRead(client), 0, READ_EVERY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private synchronized void sendDue(TallyringClient client) {
    long due = (System.currentTimeMillis() - data.trafficMillis()) * data.rate() / 1_000;
    while (sent < due) {
      send(client, sent++);
    }
  }

  private void send(TallyringClient client, int number) {
    Increment.Builder increment = data.increment(number);
    client.record(
        (number < firstWithId ? increment : increment.eventId(new UUID(0, number))).build());
  }

  /** Waits until all increments so far are acknowledged. */
  void timeWrites(TallyringClient client) {
    long started = System.nanoTime();
    client.flush();
    longestWriteNanos.accumulateAndGet(System.nanoTime() - started, Math::max);
  }

  private void timeRead(TallyringClient client) {
    WindowSelection window = WINDOWS.get(reads.getAndIncrement() % WINDOWS.size());
    // A complete result would wait for a whole failover, which the writes already measure.
    Query top = Query.of(SizeData.METRIC).window(window).rankKeys().k(SizeData.K).allowPartial();
    long started = System.nanoTime();
    try {
      if (!client.query(top).label().isComplete()) {
        incompleteReads.incrementAndGet();
      }
    } catch (TallyringException failed) {
      incompleteReads.incrementAndGet();
    }
    readNanos.add(System.nanoTime() - started);
  }

  /** Describes the writes and reads since the last call. */
  String takeFigures() {
    List<Long> nanos = new ArrayList<>();
    readNanos.drainTo(nanos);
    Collections.sort(nanos);
    IntToDoubleFunction millis =
        percent -> nanos.isEmpty() ? Double.NaN : nanos.get(nanos.size() * percent / 100) / 1e6;
    return String.format(
        Locale.ROOT,
        "longest write wait %.2f s; top 1,000: p50 %.1f ms, p99 %.1f ms, %d of %d incomplete",
        longestWriteNanos.getAndSet(0) / 1e9,
        millis.applyAsDouble(50),
        millis.applyAsDouble(99),
        incompleteReads.getAndSet(0),
        nanos.size());
  }

  /** Gives all later increments event ids, because a backup may or may not include them. */
  synchronized void useEventIds(TallyringClient client) {
    client.flush();
    firstWithId = sent;
  }

  /** Sends the increments with event ids again. */
  synchronized void resend(TallyringClient client) {
    IntStream.range(firstWithId, sent).forEach(number -> send(client, number));
  }

  /**
   * Pauses the writes, and compares the top keys and the totals of windows with the generator.
   *
   * @return the seconds that each query took
   * @throws IllegalStateException if they differ
   */
  synchronized List<Double> compare(TallyringClient client, List<WindowSelection> windows)
      throws InterruptedException {
    client.flush();
    Instant acknowledged = Instant.now();
    List<Double> seconds = new ArrayList<>();
    while (seconds.size() < windows.size()) {
      long started = System.nanoTime();
      TopK top = client.topK(SizeData.METRIC, windows.get(seconds.size()), SizeData.K);
      if (top.label().isComplete() && top.label().asOf().isAfter(acknowledged)) {
        seconds.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started) / 1e3);
        compare(top);
      } else if (Instant.now().isAfter(acknowledged.plus(FRESHNESS_TIMEOUT))) {
        throw new IllegalStateException("the ranking stays incomplete or stale: " + top.label());
      } else {
        Thread.sleep(READ_EVERY_MILLIS);
      }
    }
    return seconds;
  }

  private void compare(TopK top) {
    Instant start = top.label().start();
    Instant end = top.label().end();
    SizeData.Ranking expected =
        data.expected(
            sent,
            start == null ? Long.MIN_VALUE : start.toEpochMilli(),
            end == null ? Long.MAX_VALUE : end.toEpochMilli());
    SizeData.Ranking found =
        new SizeData.Ranking(
            top.items().stream().map(item -> Map.entry(item.key(), item.count())).toList(),
            top.totalCount().orElse(0));
    if (!found.equals(expected)) {
      throw new IllegalStateException(
          "the ranking differs: total %d (expected: %d), first wrong index %d, %s"
              .formatted(
                  found.total(),
                  expected.total(),
                  Arrays.mismatch(found.top().toArray(), expected.top().toArray()),
                  top.label()));
    }
  }

  /** Stops the traffic. Comparing and resending remain possible. */
  @Override
  public void close() {
    MoreExecutors.shutdownAndAwaitTermination(threads, ScalingCluster.TIMEOUT);
  }
}
