package org.tallyring.load;

/** How a load sends its increments. */
public enum CallStyle {
  /** With the client library, without waiting for results. */
  PIPELINED,
  /** With the client library; each thread waits for one acknowledgement before it continues. */
  WAITING,
  /** With one {@code Record} call per increment, without the client library. */
  UNARY
}
