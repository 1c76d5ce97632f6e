package org.tallyring.shardserver.coordination;

/** An ambiguous or wrong outcome of a compare-and-set. */
public enum InjectedFault {
  /** The write is applied, but reported as a version conflict. */
  APPLIED_BUT_REPORTED_AS_CONFLICT,
  /** The write is applied, but the response is lost. */
  APPLIED_BUT_UNANSWERED,
  /** The write is not applied, and no response arrives. */
  NEITHER_APPLIED_NOR_ANSWERED
}
