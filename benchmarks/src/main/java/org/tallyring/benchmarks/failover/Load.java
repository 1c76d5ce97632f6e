package org.tallyring.benchmarks.failover;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.process.GeneratedCluster;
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

  static final String WRITE_WAIT = "Write wait";
  static final String READ_GAP = "Read gap";

  /**
   * A library's write wait or the read gap, for waits that start before or after the fault ends.
   */
  record Figure(String name, boolean onReturn) {
    @Override
    public String toString() {
      return name + (onReturn ? " on return" : "");
    }
  }

  private static final String METRIC = "clicks";
  private static final long WRITE_PERIOD_MICROS = 1_000;
  private static final long READ_PERIOD_MILLIS = 100;

  private static final long LIBRARY_PERIOD_MILLIS = 100;
  private static final int LIBRARY_BATCH = 10;

  /** Coprime to the number of keys, so that the resent event ids cover all keys. */
  private static final int RESEND_STRIDE = 997;

  /** More would overload a cluster that is already slow, and delay its recovery. */
  private static final int MAX_READS_IN_FLIGHT = 4;

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration WRITE_DEADLINE = Duration.ofMinutes(5);
  private static final List<String> KEYS =
      IntStream.range(0, 1_000).mapToObj(i -> "key-" + i).toList();

  private final TallyringClient writer;
  private final long preloaded;
  private volatile TallyringClient reader;

  /** Guarded by this. */
  private final Map<Library, Library.Writer> libraries = new EnumMap<>(Library.class);

  /** Names a key of every range. Such a query is never cached. */
  private final Query query;

  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(3);
  private final Semaphore readSlots = new Semaphore(MAX_READS_IN_FLIGHT);
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final Map<Figure, Double> longest = new ConcurrentHashMap<>();
  private final AtomicLong scheduled = new AtomicLong();
  private final long startedAt;
  private volatile long faultEnd = Long.MAX_VALUE;
  private final AtomicLong lastRead = new AtomicLong(System.nanoTime());

  /** Starts the load. The writer's seeds are the shards, so that faults hit its topology source. */
  Load(GeneratedCluster cluster, long eventIds) {
    writer =
        TallyringClient.builder()
            .servers(cluster.shards())
            .deadline(WRITE_DEADLINE)
            .maxBlock(WRITE_DEADLINE)
            .exitTimeout(Duration.ZERO)
            .build();
    reader = TallyringClient.builder().servers(cluster.aggregators(1)).build();
    RangeTable ranges = new RangeTable(cluster.topology(1).getRangeCount());
    KeyHash hash = new KeyHash("default");
    Map<Integer, String> keyByRange = new HashMap<>();
    KEYS.forEach(key ->
        keyByRange.put(ranges.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))), key));
    query = Query.of(METRIC).window(WindowSelection.allTime()).keys(keyByRange.values());
    preloaded = eventIds;
    // An earlier run may have ended in the middle of a round over the keys.
    Map<String, Long> counts = counts();
    LongSummaryStatistics rounds =
        KEYS.stream().mapToLong(key -> counts.getOrDefault(key, 0L)).summaryStatistics();
    sent.set(Math.max(eventIds, rounds.getMax() * KEYS.size()));
    send(rounds.getMin() * KEYS.size(), sent.get(), 1);
    startedAt = System.nanoTime();
    var unusedBatches =
        timer.scheduleWithFixedDelay(
            this::writeFromLibraries, 0, LIBRARY_PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    var unusedWrites =
        timer.scheduleAtFixedRate(this::write, 0, WRITE_PERIOD_MICROS, TimeUnit.MICROSECONDS);
    var unusedReads =
        timer.scheduleWithFixedDelay(this::read, 0, READ_PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void send(long first, long end, int stride) {
    for (long number = first; number < end; number += stride) {
      writer.record(increment(number));
    }
    writer.flush();
  }

  private Map<String, Long> counts() {
    return writer.count(METRIC, KEYS, WindowSelection.allTime()).byKey();
  }

  private static String key(long number) {
    return KEYS.get((int) (number % KEYS.size()));
  }

  private static Increment increment(long number) {
    ByteBuffer id = ByteBuffer.wrap(Hashing.murmur3_128().hashLong(number).asBytes());
    return Increment.builder(METRIC, key(number))
        .eventId(new UUID(id.getLong(), id.getLong()))
        .build();
  }

  /** Replaces the clients of the aggregators, so that they all use the first one. */
  synchronized void connect(List<String> aggregators, Set<Library> selected, Path scripts)
      throws IOException {
    TallyringClient previous = reader;
    reader = TallyringClient.builder().servers(aggregators).build();
    // A read may be about to use it.
    var _ = timer.schedule(previous::close, READ_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    closeLibraries();
    for (Library library : selected) {
      libraries.put(library, library.start(scripts, aggregators));
    }
    writeFromLibraries();
  }

  private synchronized void closeLibraries() throws IOException {
    for (Library.Writer library : libraries.values()) {
      library.close();
    }
    libraries.clear();
  }

  private void write() {
    scheduled.incrementAndGet();
    try {
      time(WRITE_WAIT, System.nanoTime(), writer.recordAsync(increment(sent.getAndIncrement())));
    } catch (TallyringException full) {
      failed.incrementAndGet();
    }
  }

  private synchronized void writeFromLibraries() {
    libraries.forEach((library, client) -> {
      for (int i = 0; i < LIBRARY_BATCH; i++) {
        long number = sent.getAndIncrement();
        time(library.title, System.nanoTime(), client.record(METRIC, key(number), number));
      }
    });
  }

  private void time(String name, long started, CompletableFuture<?> write) {
    var _ =
        write.whenComplete((result, failure) -> {
          observe(name, started);
          if (failure != null) {
            failed.incrementAndGet();
          }
        });
  }

  private void observe(String name, long started) {
    longest.merge(
        new Figure(name, started > faultEnd), (System.nanoTime() - started) / 1e9, Math::max);
  }

  private void read() {
    if (!readSlots.tryAcquire()) {
      return;
    }
    var _ =
        reader
            .async(READ_TIMEOUT)
            .query(query)
            .whenComplete((result, failure) -> readSlots.release())
            .thenAccept(result -> {
              if (result.label().isComplete()) {
                observe(READ_GAP, lastRead.getAndSet(System.nanoTime()));
              }
            });
  }

  /** Attributes the waits that start from now on to the victim's return. */
  void markFaultEnd() {
    faultEnd = System.nanoTime();
  }

  /** Waits for the writes in flight, and returns the maxima since the previous call, in seconds. */
  synchronized Map<Figure, Double> takeFigures() throws IOException {
    writer.flush();
    for (Library.Writer library : libraries.values()) {
      library.flush();
    }
    observe(READ_GAP, lastRead.getAndSet(System.nanoTime()));
    Map<Figure, Double> figures = new HashMap<>(longest);
    longest.clear();
    faultEnd = Long.MAX_VALUE;
    return figures;
  }

  /** Ends the load, prints the comparison of all counts, and returns whether they are exact. */
  boolean verify() throws IOException, InterruptedException {
    double rate = scheduled.get() * 1e9 / (System.nanoTime() - startedAt);
    timer.shutdown();
    timer.awaitTermination(WRITE_DEADLINE.toSeconds(), TimeUnit.SECONDS);
    closeLibraries();
    // These count twice if a failover lost their event ids.
    send(0, preloaded, RESEND_STRIDE);
    failed.accumulateAndGet(writer.totals().failed() + writer.totals().inDoubt(), Math::max);
    Map<String, Long> counts = counts();
    writer.close();
    reader.close();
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
    FixedRate.require("writes", rate, 1e6 / WRITE_PERIOD_MICROS);
    return failed.get() + lost + doubled == 0;
  }

  /** Stops the load. After a failure, closing the clients would wait for their deadline. */
  @Override
  public void close() {
    timer.shutdownNow();
  }
}
