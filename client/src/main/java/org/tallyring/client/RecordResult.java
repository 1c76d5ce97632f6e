package org.tallyring.client;

/**
 * The outcome of an acknowledged increment. In both cases it is durable and counts exactly once.
 */
public enum RecordResult {
  /** This client's increment was counted, on the first attempt or on a retry. */
  APPLIED,
  /**
   * An increment with the same event id was already counted. This is also the result if the
   * response to the first attempt of an increment with an event id was lost, because the client
   * then cannot tell which increment counted first.
   */
  DUPLICATE
}
