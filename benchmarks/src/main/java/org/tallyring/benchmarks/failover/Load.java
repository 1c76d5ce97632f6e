package org.tallyring.benchmarks.failover;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Writes and reads at fixed rates, and measures the longest interruptions. Calls overlap, so that
 * one that hangs does not hide the moment of recovery.
 */
final class Load implements AutoCloseable {

  /** The longest wait of a write, and the longest time without a complete read. */
  record Gaps(double writeSeconds, double readSeconds) {}

  private static final String METRIC = "clicks";
  private static final long WRITE_PERIOD_MICROS = 1_000;
  private static final long READ_PERIOD_MILLIS = 100;

  /** More would overload a cluster that is already slow, and delay its recovery. */
  private static final int MAX_READS_IN_FLIGHT = 4;

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration WRITE_DEADLINE = Duration.ofMinutes(5);
  private static final List<String> KEYS =
      IntStream.range(0, 1_000).mapToObj(i -> "key-" + i).toList();

  private final TallyringClient writer;
  private final TallyringClient reader;

  /** Names a key of every range. Such a query is never cached. */
  private final Query query;

  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2);
  private final Semaphore readSlots = new Semaphore(MAX_READS_IN_FLIGHT);
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong longestWrite = new AtomicLong();
  private final AtomicLong longestReadGap = new AtomicLong();
  private final AtomicLong lastRead = new AtomicLong(System.nanoTime());

  /** Starts the load. The writer's seeds are the shards, so that faults hit its topology source. */
  Load(GeneratedCluster cluster) {
    writer =
        TallyringClient.builder()
            .servers(cluster.shards())
            .deadline(WRITE_DEADLINE)
            .exitTimeout(Duration.ZERO)
            .build();
    reader = TallyringClient.builder().servers(cluster.aggregator()).build();
    RangeTable ranges = new RangeTable(cluster.topology().getRangeCount());
    KeyHash hash = new KeyHash("default");
    Map<Integer, String> keyByRange = new HashMap<>();
    KEYS.forEach(
        key ->
            keyByRange.put(ranges.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))), key));
    query = Query.of(METRIC).window(WindowSelection.allTime()).keys(keyByRange.values());
    var unusedWrites =
        timer.scheduleAtFixedRate(this::write, 0, WRITE_PERIOD_MICROS, TimeUnit.MICROSECONDS);
    var unusedReads =
        timer.scheduleWithFixedDelay(this::read, 0, READ_PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void write() {
    String key = KEYS.get((int) (sent.getAndIncrement() % KEYS.size()));
    long started = System.nanoTime();
    try {
      var unused =
          writer
              .recordAsync(Increment.builder(METRIC, key).eventId(UUID.randomUUID()).build())
              .whenComplete(
                  (result, failure) -> {
                    longestWrite.accumulateAndGet(System.nanoTime() - started, Math::max);
                    if (failure != null) {
                      failed.incrementAndGet();
                    }
                  });
    } catch (TallyringException full) {
      failed.incrementAndGet();
    }
  }

  private void read() {
    if (!readSlots.tryAcquire()) {
      return;
    }
    var unused =
        reader
            .async(READ_TIMEOUT)
            .query(query)
            .whenComplete((result, failure) -> readSlots.release())
            .thenAccept(
                result -> {
                  if (result.label().isComplete()) {
                    long now = System.nanoTime();
                    longestReadGap.accumulateAndGet(now - lastRead.getAndSet(now), Math::max);
                  }
                });
  }

  /** Waits for the writes in flight, and returns the gaps since the previous call. */
  Gaps takeGaps() {
    writer.flush();
    long openGap = System.nanoTime() - lastRead.get();
    return new Gaps(
        longestWrite.getAndSet(0) / 1e9, Math.max(longestReadGap.getAndSet(0), openGap) / 1e9);
  }

  /** Ends the load, prints the comparison of all counts, and returns whether they are exact. */
  boolean verify() throws InterruptedException {
    timer.shutdown();
    timer.awaitTermination(WRITE_DEADLINE.toSeconds(), TimeUnit.SECONDS);
    writer.flush();
    Map<String, Long> counts = writer.count(METRIC, KEYS, WindowSelection.allTime()).byKey();
    long lost = 0;
    long doubled = 0;
    for (int i = 0; i < KEYS.size(); i++) {
      long expected = (sent.get() + KEYS.size() - 1 - i) / KEYS.size();
      long excess = counts.getOrDefault(KEYS.get(i), 0L) - expected;
      lost += Math.max(0, -excess);
      doubled += Math.max(0, excess);
    }
    System.out.printf(
        "%nsent=%d failed=%d lost=%d doubled=%d%n", sent.get(), failed.get(), lost, doubled);
    return failed.get() + lost + doubled == 0;
  }

  /** Stops the load. The clients stay open, because closing would wait for their deadline. */
  @Override
  public void close() {
    timer.shutdownNow();
  }
}
