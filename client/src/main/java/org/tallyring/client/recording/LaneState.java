package org.tallyring.client.recording;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** The sending state of a {@link Lane}. */
enum LaneState {
  /** Batches are sent as they arrive, up to the in-flight limit. */
  FLOWING,
  /** A batch was rejected. Nothing is sent until every batch in flight has a response. */
  DRAINING,
  /** Nothing is in flight. Sending resumes after a delay or a topology change. */
  WAITING,
  /** Nothing is sent any more. */
  CLOSED;

  private static final Map<LaneState, Set<LaneState>> TRANSITIONS = new EnumMap<>(LaneState.class);

  static {
    TRANSITIONS.put(FLOWING, EnumSet.of(DRAINING, WAITING, CLOSED));
    TRANSITIONS.put(DRAINING, EnumSet.of(FLOWING, WAITING, CLOSED));
    TRANSITIONS.put(WAITING, EnumSet.of(FLOWING, CLOSED));
    TRANSITIONS.put(CLOSED, EnumSet.noneOf(LaneState.class));
  }

  boolean canBecome(LaneState next) {
    return TRANSITIONS.getOrDefault(this, Set.of()).contains(next);
  }

  /**
   * Validates a transition and returns {@code next}.
   *
   * @throws IllegalStateException if the transition is not allowed
   */
  LaneState become(LaneState next) {
    if (!canBecome(next)) {
      throw new IllegalStateException(
          "lane: " + this + " to " + next + " (expected: " + TRANSITIONS.get(this) + ")");
    }
    return next;
  }
}
