package org.tallyring.shardserver.coordination;

/**
 * The coordination service was unreachable, or its response was lost. A write that fails this way
 * may or may not have been applied: read again to find out.
 */
public final class CoordinationException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public CoordinationException(String message) {
    super(message);
  }

  public CoordinationException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Wraps an exception from a blocking call, restoring the interrupt flag if necessary. */
  public static CoordinationException of(String message, Exception cause) {
    if (cause instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    return new CoordinationException(message, cause);
  }
}
