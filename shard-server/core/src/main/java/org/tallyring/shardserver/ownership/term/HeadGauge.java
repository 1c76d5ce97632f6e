package org.tallyring.shardserver.ownership.term;

import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.topology.window.Elapsed;

/**
 * Tracks the size of a range's head, which a flush moves to history files, against its limit.
 * Belongs to the range's loop.
 *
 * <p>Measuring visits the pages of the open buckets, so it is repeated only after enough journal
 * bytes or time.
 */
final class HeadGauge {

  private static final long MEASURE_EVERY_BYTES = 1 << 20;
  private static final long MEASURE_EVERY_MILLIS = 1_000;

  /** A snapshot that is due anyway flushes a head of this fraction of the limit. */
  private static final int WORTHWHILE_FRACTION = 4;

  /** At this multiple of the limit, writes wait for the flush. */
  private static final int FULL_MULTIPLE = 2;

  /** A flush rewrites all keys, so the limit is at least this fraction of a snapshot. */
  private static final int SNAPSHOT_FRACTION = 4;

  /** Under memory pressure, this fraction of the limit is flushed, at most once per interval. */
  private static final int PRESSURE_FRACTION = 16;

  private static final long PRESSURE_INTERVAL_MILLIS = 5_000;

  private final long configuredLimit;
  private final StateMemory memory;
  private long limit = Long.MAX_VALUE / FULL_MULTIPLE;
  private long bytes;
  private long appliedBytes;
  private long frozenAtMillis = Elapsed.LONG_AGO;
  private long measuredAtMillis = Elapsed.LONG_AGO;

  /**
   * An empty head.
   *
   * @param configuredLimit 0 to derive the limit from the heap
   */
  HeadGauge(long configuredLimit, StateMemory memory) {
    this.configuredLimit = configuredLimit;
    this.memory = memory;
  }

  /** Notes the bytes of an applied entry, and measures if that is due. */
  void update(RangeEngine engine, int entryBytes, long snapshotBytes, long nowMillis) {
    appliedBytes += entryBytes;
    // An entry adds up to 16 times its size to the head.
    if (appliedBytes >= Math.min(MEASURE_EVERY_BYTES, limit / 32)
        || Elapsed.atLeast(MEASURE_EVERY_MILLIS, measuredAtMillis, nowMillis)) {
      appliedBytes = 0;
      measuredAtMillis = nowMillis;
      bytes = engine.history().headBytes();
      limit =
          configuredLimit > 0
              ? configuredLimit
              : Math.max(memory.headBytes(), snapshotBytes / SNAPSHOT_FRACTION);
    }
  }

  /** Makes the next update measure. */
  void invalidate() {
    appliedBytes = MEASURE_EVERY_BYTES;
  }

  /** Resets the size after the head is frozen. */
  void frozen() {
    frozenAtMillis = measuredAtMillis;
    bytes = 0;
  }

  boolean isWorthFlushing() {
    return bytes >= limit / WORTHWHILE_FRACTION || needsFlush();
  }

  boolean needsFlush() {
    return bytes >= limit
        || (bytes > limit / PRESSURE_FRACTION
            && memory.isUnderPressure()
            && Elapsed.atLeast(PRESSURE_INTERVAL_MILLIS, frozenAtMillis, measuredAtMillis));
  }

  boolean isFull() {
    return bytes >= FULL_MULTIPLE * limit;
  }
}
