package org.tallyring.shardserver.journal.ledger;

import java.util.EnumSet;
import java.util.Set;

/** The lifecycle of a journal under one owner. */
enum JournalState {
  /** Entries go to the current segment. */
  OPEN,
  /**
   * Entries queue until the last of the old segment is acknowledged; then they go to the new one.
   */
  SWITCHING,
  /** All accepted entries are acknowledged, new ones are rejected, and the segment is closing. */
  CLOSING,
  /** Closed by its owner. */
  CLOSED,
  /** Not writable any more: fenced, failed or taken. */
  LOST;

  private Set<JournalState> next() {
    return switch (this) {
      case OPEN -> EnumSet.of(SWITCHING, CLOSING, LOST);
      case SWITCHING -> EnumSet.of(OPEN, LOST);
      case CLOSING -> EnumSet.of(CLOSED, LOST);
      case CLOSED, LOST -> EnumSet.noneOf(JournalState.class);
    };
  }

  /** Whether the transition to {@code state} is legal. */
  boolean mayBecome(JournalState state) {
    return next().contains(state);
  }

  /** Whether this state is terminal. */
  boolean isFinal() {
    return next().isEmpty();
  }
}
