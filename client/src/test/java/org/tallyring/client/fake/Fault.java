package org.tallyring.client.fake;

/** A fault that a {@link FakeCluster} injects for one batch. */
public enum Fault {
  /** No fault. */
  NONE,
  /** Rejected with OVERLOADED, which is retryable. */
  OVERLOADED,
  /** Rejected because of the namespace's load. */
  SHED,
  /** Rejected because the range is being handed off. */
  IN_HANDOFF,
  /** Applied, but reported as in doubt. */
  IN_DOUBT_APPLIED,
  /** Not applied, and reported as in doubt. */
  IN_DOUBT_LOST,
  /** The stream breaks before the batch is processed. */
  CUT_BEFORE,
  /** The stream breaks after the batch was applied. */
  CUT_AFTER,
  /** The stream breaks now, and the batch is still applied later. */
  CUT_AND_LATE,
  /** The batch is applied, but its response is lost. */
  ANSWER_LOST
}
