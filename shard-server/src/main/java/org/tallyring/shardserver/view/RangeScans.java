package org.tallyring.shardserver.view;

import com.google.common.primitives.Longs;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.range.RangeTable;

/** Runs scans on the ranges of a shard, and owns their threads and {@link Views}. Thread-safe. */
public final class RangeScans implements AutoCloseable {

  /** The threads that one namespace may use. */
  static final int THREADS = Math.max(2, Runtime.getRuntime().availableProcessors());

  // The heap divisors for the views of a process: at most, at least, and under memory pressure.
  private static final int MAX_VIEWS_DIVISOR = 4;
  private static final int MIN_VIEWS_DIVISOR = 12;
  private static final int PRESSED_VIEWS_DIVISOR = 32;

  final RangeTable table;
  final ShardRanges ranges;
  final InstantSource clock;
  final Views views = new Views(this::viewBytes);
  final ScanScheduler scheduler;
  private final ThreadPoolExecutor pool;

  public RangeScans(
      String shardId,
      RangeTable table,
      ShardRanges ranges,
      InstantSource clock,
      Runnable onBacklog) {
    this.table = table;
    this.ranges = ranges;
    this.clock = clock;
    pool =
        new ThreadPoolExecutor(
            2 * THREADS,
            2 * THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            new ThreadFactoryBuilder()
                .setNameFormat(shardId.replace("%", "") + "-scan-%d")
                .setDaemon(true)
                .build());
    pool.allowCoreThreadTimeOut(true);
    scheduler = new ScanScheduler(pool, THREADS, System::nanoTime, onBacklog);
  }

  /**
   * Views borrow the budget that counts do not use. The shards of a process share it by their
   * ranges.
   */
  private long viewBytes() {
    StateMemory memory = StateMemory.ofProcess();
    long heap = Runtime.getRuntime().maxMemory();
    long unused = memory.limitBytes() - memory.usedBytes() - memory.standbyBytes();
    long all =
        memory.isUnderPressure()
            ? heap / PRESSED_VIEWS_DIVISOR
            : Longs.constrainToRange(unused, heap / MIN_VIEWS_DIVISOR, heap / MAX_VIEWS_DIVISOR);
    return Math.min(all, memory.perRange(all) * Math.max(1, ranges.all().size()));
  }

  /**
   * The merged result of the ranges that a request selects and this shard serves. A few rows of a
   * fresh view are read on the calling thread.
   */
  public CompletableFuture<ScanResponse> merged(
      NamespaceDefinition namespace, ScanRequest request, BooleanSupplier cancelled) {
    CompletableFuture<ScanRequest> received = CompletableFuture.completedFuture(request);
    Function<ScanRequest, CompletableFuture<ScanResponse>> run =
        same -> new ScanRun(this, namespace, request, cancelled).start();
    // Decoding thousands of slices would stall the calling thread.
    return request.getPlan().getSlicesCount() == 0
        ? received.thenCompose(run)
        : received.thenComposeAsync(run, pool);
  }

  /** Frees the rankings that no query has used for a minute. */
  public void expireViews() {
    views.expire(range -> ranges.find(range).isPresent(), clock.millis());
  }

  @Override
  public void close() {
    pool.shutdown();
  }
}
