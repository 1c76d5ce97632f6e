package org.tallyring.shardserver.history;

/** A history file could not be read or written. A retry may succeed. */
public final class HistoryException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** A failure without a cause. */
  public HistoryException(String message) {
    super(message);
  }

  /** A failure of the underlying storage. */
  public HistoryException(String message, Throwable cause) {
    super(message + ": " + cause, cause);
  }
}
