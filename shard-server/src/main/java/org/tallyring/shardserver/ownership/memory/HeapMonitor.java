package org.tallyring.shardserver.ownership.memory;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether the heap is so full that nothing more may be taken in: the last line before an
 * OutOfMemoryError. Thread-safe.
 *
 * <p>Only a collection of the whole heap can show that. If a young collection leaves the heap that
 * full, a whole one is requested. While the heap stays exhausted, that is repeated from time to
 * time, because rejected writes cause no collection.
 */
public final class HeapMonitor {

  private static final Logger log = LoggerFactory.getLogger(HeapMonitor.class);

  /** In hundredths of the heap, or of its old generation where that is a fixed part. */
  private static final int EXHAUSTED = 85;

  private static final int EXHAUSTED_OLD = 92;

  /** How long after a whole collection the next one is asked for, while the heap is exhausted. */
  private static final long COLLECT_EVERY_NANOS = 10_000_000_000L;

  private static final long WARN_EVERY_NANOS = 60_000_000_000L;

  /** How the JVM names the end of a collection of the whole heap. */
  private static final Set<String> WHOLE_COLLECTIONS = Set.of("end of major GC", "end of GC cycle");

  private final long bytes;
  private final long heapBytes;
  private final Runnable collector;
  private final LongSupplier nanoTime;
  private volatile boolean exhausted;
  private long collectNanos;
  private long warnedNanos;

  /**
   * A heap of which no collection is known.
   *
   * @param bytes how much can live long
   * @param heapBytes how much there is
   * @param collector does a whole collection
   */
  public HeapMonitor(long bytes, long heapBytes, Runnable collector, LongSupplier nanoTime) {
    this.bytes = bytes;
    this.heapBytes = heapBytes;
    this.collector = collector;
    this.nanoTime = nanoTime;
    this.collectNanos = nanoTime.getAsLong() - COLLECT_EVERY_NANOS;
    this.warnedNanos = nanoTime.getAsLong() - WARN_EVERY_NANOS;
  }

  /** That of this process, told of each collection. */
  static HeapMonitor ofProcess() {
    List<MemoryPoolMXBean> pools =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();
    // Only pools of what lives long have a threshold. With Serial and Parallel it is two thirds of
    // the heap, with G1 all of it.
    List<MemoryPoolMXBean> old =
        pools.stream().filter(MemoryPoolMXBean::isUsageThresholdSupported).toList();
    long heap = Runtime.getRuntime().maxMemory();
    long longLived = old.stream().mapToLong(pool -> pool.getUsage().getMax()).sum();
    HeapMonitor watch =
        new HeapMonitor(
            longLived > 0 ? Math.min(longLived, heap) : heap,
            heap,
            () -> {
              Thread thread = new Thread(System::gc, "whole-collection");
              thread.setDaemon(true);
              thread.start();
            },
            System::nanoTime);
    watch.listen(names(pools), names(old));
    return watch;
  }

  private static List<String> names(List<MemoryPoolMXBean> pools) {
    return pools.stream().map(MemoryPoolMXBean::getName).collect(Collectors.toList());
  }

  private void listen(List<String> pools, List<String> old) {
    for (GarbageCollectorMXBean bean : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (bean instanceof NotificationEmitter emitter) {
        emitter.addNotificationListener(
            (notification, handback) -> {
              if (notification.getUserData() instanceof CompositeData data) {
                GarbageCollectionNotificationInfo info =
                    GarbageCollectionNotificationInfo.from(data);
                Map<String, MemoryUsage> after = info.getGcInfo().getMemoryUsageAfterGc();
                if (WHOLE_COLLECTIONS.contains(info.getGcAction())) {
                  collected(used(after, old), used(after, pools));
                } else {
                  collectedPartly(used(after, old), used(after, pools));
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
   * A collection of the whole heap has ended.
   *
   * @param oldBytes what is left of what lives long
   * @param allBytes what is left altogether
   */
  public void collected(long oldBytes, long allBytes) {
    boolean now = isTooFull(oldBytes, allBytes);
    exhausted = now;
    long nanos = nanoTime.getAsLong();
    // It may come and go with each collection.
    if (now && nanos - warnedNanos >= WARN_EVERY_NANOS) {
      warnedNanos = nanos;
      log.warn(
          "{} of {} MiB of heap are in use after garbage collection; increments are"
              + " rejected until memory is free. Raise -Xmx if this persists",
          allBytes >> 20,
          heapBytes >> 20);
    }
  }

  /** A collection has ended that may have left garbage behind, so it never rejects a write. */
  public void collectedPartly(long oldBytes, long allBytes) {
    if (isTooFull(oldBytes, allBytes)) {
      collect();
    } else {
      exhausted = false;
    }
  }

  private boolean isTooFull(long oldBytes, long allBytes) {
    return allBytes > heapBytes / 100 * EXHAUSTED || oldBytes > bytes / 100 * EXHAUSTED_OLD;
  }

  /** How much can live long. */
  long bytes() {
    return bytes;
  }

  /** Whether nothing more may be taken in. */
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
