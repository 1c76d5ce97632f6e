package org.tallyring.shardserver.ownership.meter;

import java.util.EnumSet;
import java.util.Set;

/** The lifecycle state of a range on a shard. A term starts as following or recovering. */
public enum RangeState {
  /** Another shard serves the range, and its journal is replayed here without disturbing it. */
  FOLLOWING,
  /** The journal is being fenced and replayed; the range is not serving yet. */
  RECOVERING,
  /** The range accepts increments and serves reads. */
  SERVING,
  /** The range rejects new writes and finishes those in flight before it moves. */
  HANDING_OFF,
  /**
   * The journal was fenced, usually by a newer owner. Writes in flight are in doubt, and the next
   * view determines the owner.
   */
  FENCED,
  /** An append, the opening of the journal or the engine failed. Writes in flight are in doubt. */
  LOST,
  /** The term has ended. Owning the range again requires a new term. */
  RELEASED;

  /** The states that may follow this one. */
  public Set<RangeState> next() {
    return switch (this) {
      case FOLLOWING -> EnumSet.of(RECOVERING, LOST, RELEASED);
      case RECOVERING -> EnumSet.of(SERVING, FENCED, LOST, RELEASED);
      case SERVING -> EnumSet.of(HANDING_OFF, FENCED, LOST);
      case HANDING_OFF -> EnumSet.of(RELEASED, FENCED, LOST);
      case FENCED, LOST -> EnumSet.of(RELEASED);
      case RELEASED -> EnumSet.noneOf(RangeState.class);
    };
  }

  /**
   * Validates a transition and returns its target.
   *
   * @throws IllegalStateException if the transition is illegal
   */
  public RangeState to(RangeState target) {
    if (!next().contains(target)) {
      throw new IllegalStateException(
          "range state: " + this + " to " + target + " (expected: one of " + next() + ")");
    }
    return target;
  }
}
