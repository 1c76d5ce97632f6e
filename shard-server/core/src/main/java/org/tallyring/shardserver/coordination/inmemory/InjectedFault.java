package org.tallyring.shardserver.coordination.inmemory;

/** An ambiguous or wrong outcome of a compare-and-set. */
public enum InjectedFault {
  /** The write is applied, but reported as a version conflict. */
  APPLIED_BUT_REPORTED_AS_CONFLICT,
  /** The write is applied, but the response is lost. */
  RESPONSE_LOST,
  /** The write is not applied, and no response arrives. */
  REQUEST_LOST
}
