package org.tallyring.shardserver.memory;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the heap is too full to accept writes: the last defense against an OutOfMemoryError.
 * Thread-safe.
 *
 * <p>Only a full GC can show that, so one is requested if a young GC leaves the heap that full.
 * While the heap stays exhausted, the request is repeated periodically, because rejected writes
 * cause no GC.
 */
public final class HeapMonitor {

  private static final Logger log = LoggerFactory.getLogger(HeapMonitor.class);

  /**
   * Percent of the whole heap. A full old generation is no reason to reject every namespace: the
   * budget keeps the state within it, and the copies of a flush can stay in the young one.
   */
  private static final int EXHAUSTED_PERCENT = 85;

  /**
   * A full GC of gigabytes can outlast the failure timeout, and G1 lets garbage fill a heap this
   * far before its mixed collections. So while this much is free, it gets several collections
   * first.
   */
  private static final long AMPLE_FREE_BYTES = 256 << 20;

  private static final int MAX_PARTIAL_COLLECTIONS = 8;

  /** The minimum interval between requests for a full GC. */
  private static final long COLLECT_EVERY_NANOS = 10_000_000_000L;

  private static final long WARN_EVERY_NANOS = 60_000_000_000L;

  /** The JVM's action names for the end of a full GC. */
  private static final Set<String> FULL_GC_ACTIONS = Set.of("end of major GC", "end of GC cycle");

  private final long bytes;
  private final long heapBytes;
  private final Runnable collector;
  private final LongSupplier nanoTime;
  private volatile boolean exhausted;
  private long collectNanos;
  private long warnedNanos;

  /** The consecutive partial GCs that left the heap too full. */
  private final AtomicInteger partialCollections = new AtomicInteger();

  /**
   * Creates a monitor that has seen no GC yet.
   *
   * @param bytes the capacity for long-lived objects
   * @param heapBytes the size of the heap
   * @param collector runs a full GC
   */
  public HeapMonitor(long bytes, long heapBytes, Runnable collector, LongSupplier nanoTime) {
    this.bytes = bytes;
    this.heapBytes = heapBytes;
    this.collector = collector;
    this.nanoTime = nanoTime;
    this.collectNanos = nanoTime.getAsLong() - COLLECT_EVERY_NANOS;
    this.warnedNanos = nanoTime.getAsLong() - WARN_EVERY_NANOS;
  }

  /** Creates a monitor that listens to this JVM's collections. */
  static HeapMonitor ofProcess() {
    List<MemoryPoolMXBean> pools =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();
    // Only old-generation pools support a threshold. They are 2/3 of the heap with Serial and
    // Parallel, and all of it with G1.
    List<MemoryPoolMXBean> old =
        pools.stream().filter(MemoryPoolMXBean::isUsageThresholdSupported).toList();
    long heap = Runtime.getRuntime().maxMemory();
    long longLived = old.stream().mapToLong(pool -> pool.getUsage().getMax()).sum();
    ThreadFactory threads =
        new ThreadFactoryBuilder().setNameFormat("whole-collection").setDaemon(true).build();
    HeapMonitor watch =
        new HeapMonitor(
            longLived > 0 ? Math.min(longLived, heap) : heap,
            heap,
            () -> threads.newThread(System::gc).start(),
            System::nanoTime);
    watch.listen(names(pools));
    return watch;
  }

  private static List<String> names(List<MemoryPoolMXBean> pools) {
    return pools.stream().map(MemoryPoolMXBean::getName).collect(Collectors.toList());
  }

  private void listen(List<String> pools) {
    for (GarbageCollectorMXBean bean : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (bean instanceof NotificationEmitter emitter) {
        emitter.addNotificationListener(
            (notification, handback) -> {
              if (notification.getUserData() instanceof CompositeData data) {
                GarbageCollectionNotificationInfo info =
                    GarbageCollectionNotificationInfo.from(data);
                Map<String, MemoryUsage> after = info.getGcInfo().getMemoryUsageAfterGc();
                if (FULL_GC_ACTIONS.contains(info.getGcAction())) {
                  collected(used(after, pools));
                } else {
                  collectedPartly(used(after, pools));
                }
              }
            },
            notification ->
                notification
                    .getType()
                    .equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION),
            null);
      }
    }
  }

  private static long used(Map<String, MemoryUsage> after, List<String> pools) {
    return pools.stream()
        .map(after::get)
        .filter(usage -> usage != null)
        .mapToLong(MemoryUsage::getUsed)
        .sum();
  }

  /**
   * Records the result of a full GC.
   *
   * @param allBytes the total usage afterwards
   */
  public void collected(long allBytes) {
    boolean now = isTooFull(allBytes);
    exhausted = now;
    partialCollections.set(0);
    long nanos = nanoTime.getAsLong();
    // Rate limited, because the state can flap with each GC.
    if (now && nanos - warnedNanos >= WARN_EVERY_NANOS) {
      warnedNanos = nanos;
      log.warn(
          "{} of {} MiB of heap are in use after garbage collection; increments are"
              + " rejected until memory is free. Raise -Xmx if this persists",
          allBytes >> 20,
          heapBytes >> 20);
    }
  }

  /**
   * Records a partial GC. It may leave garbage behind, so it never causes writes to be rejected.
   */
  public void collectedPartly(long allBytes) {
    if (!isTooFull(allBytes)) {
      exhausted = false;
      partialCollections.set(0);
    } else if (partialCollections.incrementAndGet() >= MAX_PARTIAL_COLLECTIONS
        || heapBytes - allBytes < AMPLE_FREE_BYTES) {
      collect();
    }
  }

  private boolean isTooFull(long allBytes) {
    return allBytes > heapBytes / 100 * EXHAUSTED_PERCENT;
  }

  /** The capacity for long-lived objects. */
  long bytes() {
    return bytes;
  }

  /** The size of the heap. */
  long heapBytes() {
    return heapBytes;
  }

  /** Whether writes must be rejected. If so, periodically requests a full GC. */
  boolean isExhausted() {
    if (exhausted) {
      collect();
    }
    return exhausted;
  }

  private synchronized void collect() {
    long now = nanoTime.getAsLong();
    if (now - collectNanos >= COLLECT_EVERY_NANOS) {
      collectNanos = now;
      collector.run();
    }
  }
}
