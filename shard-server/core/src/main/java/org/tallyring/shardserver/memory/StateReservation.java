package org.tallyring.shardserver.memory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.NamespaceSize;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.topology.window.Elapsed;

/**
 * Reports the size of one term's state to the process's memory budget. Thread-safe.
 *
 * <p>Measuring takes time proportional to the state's pages. So it covers only the namespaces that
 * have changed, and happens when they may have used up the range's {@linkplain
 * StateMemory#allowance allowance}, and otherwise once a second while entries are applied.
 */
public final class StateReservation {

  private static final long MEASURE_EVERY_MILLIS = 1_000;

  /** The heap that a byte of the journal can take, as a user in new sketches does. */
  private static final int MAX_EXPANSION = 64;

  /** The divisor for the part of a state whose loss can justify a snapshot. */
  private static final int SHRINK_DIVISOR = 8;

  private final StateMemory memory;
  private final String shardId;
  private final int rangeId;
  private final Map<Long, NamespaceSize> accounts = new HashMap<>();

  private Supplier<List<Long>> resized = List::of;

  /** Null until the range is served, so that a hand-off does not charge a namespace twice. */
  private @Nullable Quotas quotas;

  private long replayedBytes;
  private long heldBytes;

  /** The largest size since the last snapshot, which a replay reaches again. */
  private long peakBytes;

  private long measuredAtMillis = Elapsed.LONG_AGO;
  private boolean ended;
  private volatile boolean standby;
  private long standbyBytes;

  public StateReservation(StateMemory memory, String shardId, int rangeId) {
    this.memory = memory;
    this.shardId = shardId;
    this.rangeId = rangeId;
  }

  /**
   * Reserves memory in advance, or turns the reservation of a standby into a regular one.
   *
   * @param bytes the minimum that the state needs
   * @return false if there is not enough
   */
  public synchronized boolean reserve(long bytes) {
    standby = false;
    memory.releaseStandby(this);
    return memory.reserve(this, shardId, rangeId, Math.max(bytes, standbyBytes));
  }

  /**
   * Reserves memory that the served ranges can reclaim.
   *
   * @param evicted must release the state, without blocking
   * @return false if there is not enough
   */
  public boolean reserveStandby(long bytes, Runnable evicted) {
    standby = true;
    return memory.reserveStandby(this, bytes, evicted);
  }

  public StateMemory memory() {
    return memory;
  }

  /** Starts charging the namespaces for their state. */
  public synchronized void serve(RangeEngine engine, Quotas ofShard, long nowMillis) {
    quotas = ofShard;
    resized = engine.stats().watch();
    measure(engine, nowMillis);
  }

  /** Measures after an applied entry, if that is due, and returns whether it was. */
  public synchronized boolean applied(RangeEngine engine, JournalEntry entry, long nowMillis) {

    boolean due =
        !(entry.hasBatches() || entry.hasBatchRejected())
            || replayedBytes * MAX_EXPANSION > memory.allowance()
            || Elapsed.atLeast(MEASURE_EVERY_MILLIS, measuredAtMillis, nowMillis);
    if (due) {
      measure(engine, nowMillis);
    }
    return due;
  }

  /**
   * Measures after a replayed entry, if that is due.
   *
   * @throws IllegalStateException if the state no longer fits
   */
  public synchronized void replayed(RangeEngine engine, JournalEntry entry, long nowMillis) {
    replayedBytes += entry.getSerializedSize();
    if (applied(engine, entry, nowMillis)) {
      if (standby) {
        requireNotEnded();
      } else if (memory.isOver()) {
        StateSize size = engine.stats().size();
        memory.outgrown(shardId, rangeId, size);
        throw new IllegalStateException("range " + rangeId + ": its counts do not fit in the heap");
      }
    }
  }

  private synchronized void requireNotEnded() {
    if (ended) {
      throw new IllegalStateException("range " + rangeId + ": its standby was dropped");
    }
  }

  /** Evicts idle namespaces, and measures those that have changed since they were last measured. */
  public synchronized void measure(RangeEngine engine, long nowMillis) {
    if (ended) {
      return;
    }
    measuredAtMillis = nowMillis;
    replayedBytes = 0;
    engine.evict(memory.spareBytes(standby), memory.freeBytes(), nowMillis);

    Quotas charged = quotas;
    if (charged != null) {
      resized.get().forEach(uid -> update(engine, charged, uid));
    }

    StateSize size = engine.stats().size();
    heldBytes = size.bytes();
    peakBytes = Math.max(peakBytes, heldBytes);
    if (standby) {
      standbyBytes = size.bytes();
      memory.holdStandby(this, standbyBytes);
    } else {
      memory.hold(this, size);
    }
  }

  private void update(RangeEngine engine, Quotas charged, long uid) {
    NamespaceSize after = engine.stats().size(uid);
    NamespaceSize before = accounts.getOrDefault(uid, NamespaceSize.NONE);
    accounts.put(uid, after);
    accounts.remove(uid, NamespaceSize.NONE);
    if (!after.equals(before)) {
      memory.namespaces.replace(uid, before, after);
    }
    if (before.quotaBytes() + after.quotaBytes() > 0) {
      charged.of(uid).holdMemory(engine, after.quotaBytes());
    }
  }

  /** Measures the state of a new snapshot, and returns its size. */
  public synchronized long snapshotted(RangeEngine engine, long nowMillis) {
    peakBytes = 0;
    measure(engine, nowMillis);
    return ended ? engine.stats().size().bytes() : heldBytes;
  }

  /** Whether a replay needs memory that deletions or expiry have since left to other ranges. */
  public synchronized boolean isReplayTooLarge() {
    return peakBytes - heldBytes > Math.max(memory.allowance(), peakBytes / SHRINK_DIVISOR);
  }

  /** Releases the reservation permanently. */
  public synchronized void end() {
    ended = true;
    if (quotas != null) {
      accounts.forEach((uid, size) -> memory.namespaces.replace(uid, size, NamespaceSize.NONE));
    }
    accounts.clear();
    memory.release(this);
  }
}
