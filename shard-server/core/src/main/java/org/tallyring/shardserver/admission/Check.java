package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;

/**
 * One step of {@link Admission}. A check must still hold when the batch is applied, so it tracks
 * what it needs to know about the batches in flight.
 */
interface Check {

  /** Returns null if the batch passes. Otherwise the later checks do not run. */
  @Nullable Verdict check(Candidate batch);

  /** The batch passed this check, but not a later one. */
  default void withdrawn(Candidate batch) {}

  /** The batch passed every check and is in flight. */
  default void admitted(Candidate batch) {}

  /** The engine has applied the batch. Batches are applied in the order of their admission. */
  default void applied(Candidate batch) {}

  /** Nothing is queued or in flight. */
  default void idle() {}
}
