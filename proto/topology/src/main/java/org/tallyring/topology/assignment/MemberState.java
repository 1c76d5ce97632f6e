package org.tallyring.topology.assignment;

import java.util.EnumSet;
import java.util.Set;

/** A shard's membership state. */
public enum MemberState {
  /** Registered, but not yet serving its share of the ranges. */
  JOINING,
  /** Serving its share of the ranges. */
  ACTIVE,
  /** Handing off its ranges before it is stopped. It is assigned no new ones. */
  DRAINING,
  /** Left after draining; the cluster does not wait for it. */
  LEFT,
  /** Lost while it still owned ranges, which are reassigned. */
  DEAD;

  /** Returns the states that may follow this one. */
  public Set<MemberState> next() {
    return switch (this) {
      case JOINING -> EnumSet.of(ACTIVE, DRAINING, LEFT, DEAD);
      case ACTIVE -> EnumSet.of(DRAINING, LEFT, DEAD);
      case DRAINING -> EnumSet.of(JOINING, LEFT, DEAD);
      case LEFT, DEAD -> EnumSet.of(JOINING);
    };
  }

  /**
   * Validates a transition and returns the target state.
   *
   * @throws IllegalStateException if the transition is not allowed
   */
  public MemberState to(MemberState target) {
    if (!next().contains(target)) {
      throw new IllegalStateException(
          "member state: " + this + " to " + target + " (expected: one of " + next() + ")");
    }
    return target;
  }
}
