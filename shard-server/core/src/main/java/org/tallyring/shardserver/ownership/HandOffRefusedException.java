package org.tallyring.shardserver.ownership;

/**
 * The owner rejected a hand-off request and keeps serving the range. The request may be retried.
 */
public final class HandOffRefusedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public HandOffRefusedException(String message) {
    super(message);
  }
}
