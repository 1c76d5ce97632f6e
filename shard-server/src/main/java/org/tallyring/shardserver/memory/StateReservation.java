package org.tallyring.shardserver.memory;

import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.topology.window.Elapsed;

/**
 * Reports the size of one term's state to the process's memory budget. Thread-safe.
 *
 * <p>Measuring takes time proportional to the state's pages. So it happens when the keys have grown
 * by 1/32, and otherwise once a second while entries are applied.
 */
public final class StateReservation {

  private static final long MEASURE_EVERY_MILLIS = 1_000;

  /** Up to this many new keys do not trigger a measurement. */
  private static final int FEW_KEYS = 1_024;

  private final StateMemory memory;
  private final String shardId;
  private final int rangeId;
  private long keys;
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

  /** Measures after an applied entry, if that is due. */
  public void applied(RangeEngine engine, long nowMillis) {
    if (isDue(engine, nowMillis)) {
      measure(engine, nowMillis);
    }
  }

  /**
   * Measures after a replayed entry, if that is due.
   *
   * @throws IllegalStateException if the state no longer fits
   */
  public void replayed(RangeEngine engine, long nowMillis) {
    if (isDue(engine, nowMillis)) {
      measure(engine, nowMillis);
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

  private boolean isDue(RangeEngine engine, long nowMillis) {
    return engine.stats().keys() - keys > Math.max(FEW_KEYS, keys / 32)
        || Elapsed.atLeast(MEASURE_EVERY_MILLIS, measuredAtMillis, nowMillis);
  }

  /** Measures the state now. */
  public synchronized void measure(RangeEngine engine, long nowMillis) {
    keys = engine.stats().keys();
    measuredAtMillis = nowMillis;
    if (standby) {
      standbyBytes = engine.stats().size().bytes();
      memory.holdStandby(this, standbyBytes);
    } else if (!ended) {
      memory.hold(this, engine.stats().size());
    }
  }

  /** Releases the reservation permanently. */
  public synchronized void end() {
    ended = true;
    memory.release(this);
  }
}
