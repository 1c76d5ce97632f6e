package org.tallyring.shardserver.ownership.memory;

import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.StateSize;

/**
 * What the state of one tenure takes, told to the process's budget. Thread-safe.
 *
 * <p>To look at a state takes time in proportion to its pages. So it is done when its keys have
 * become a thirty-second more, and otherwise once a second while entries are applied.
 */
public final class StateReservation {

  private static final long LOOK_EVERY_MILLIS = 1_000;

  /** So many new keys are no reason to look. */
  private static final int FEW_KEYS = 1_024;

  private final StateMemory memory;
  private final String shardId;
  private final int rangeId;
  private long keys;
  private long lookedAtMillis = Long.MIN_VALUE;
  private boolean over;

  /** Nothing held yet. */
  public StateReservation(StateMemory memory, String shardId, int rangeId) {
    this.memory = memory;
    this.shardId = shardId;
    this.rangeId = rangeId;
  }

  /**
   * Takes room beforehand.
   *
   * @param bytes what the state needs, at least
   * @return whether there is so much
   */
  public boolean reserve(long bytes) {
    return memory.reserve(this, shardId, rangeId, bytes);
  }

  /** An entry was applied. */
  public void applied(RangeEngine engine, long nowMillis) {
    if (isDue(engine, nowMillis)) {
      look(engine, nowMillis);
    }
  }

  /**
   * An entry was replayed.
   *
   * @throws IllegalStateException if the state has outgrown the room that there is
   */
  public void replayed(RangeEngine engine, long nowMillis) {
    if (isDue(engine, nowMillis)) {
      look(engine, nowMillis);
      if (memory.isOver()) {
        StateSize size = engine.size();
        memory.outgrown(shardId, rangeId, size);
        throw new IllegalStateException("range " + rangeId + ": its counts do not fit in the heap");
      }
    }
  }

  private boolean isDue(RangeEngine engine, long nowMillis) {
    return engine.keys() - keys > Math.max(FEW_KEYS, keys / 32)
        || nowMillis - lookedAtMillis >= LOOK_EVERY_MILLIS
        || nowMillis < lookedAtMillis;
  }

  /** Looks at the state now. */
  public synchronized void look(RangeEngine engine, long nowMillis) {
    keys = engine.keys();
    lookedAtMillis = nowMillis;
    if (!over) {
      memory.hold(this, engine.size());
    }
  }

  /** The state is let go. */
  public synchronized void end() {
    over = true;
    memory.letGo(this);
  }
}
