package org.tallyring.connection;

import org.jspecify.annotations.Nullable;

/**
 * Stops an import, an export or a call to a cluster. The message says what failed and what to do.
 */
public final class ConnectorException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final boolean invalidArgument;

  private ConnectorException(String message, @Nullable Throwable cause, boolean invalidArgument) {
    super(message, cause);
    this.invalidArgument = invalidArgument;
  }

  /** Reports that a valid operation failed. */
  public static ConnectorException failed(String message) {
    return new ConnectorException(message, null, false);
  }

  public static ConnectorException failed(String message, Throwable cause) {
    return new ConnectorException(message, cause, false);
  }

  /** Reports that the value of an option violates a rule. */
  public static ConnectorException invalid(String name, Object value, String expected) {
    return invalid(name + ": " + value + " (expected: " + expected + ")");
  }

  /** Reports invalid arguments. The message must say what is expected. */
  public static ConnectorException invalid(String message) {
    return new ConnectorException(message, null, true);
  }

  /** Whether the caller must change its arguments before it retries. */
  public boolean isInvalidArgument() {
    return invalidArgument;
  }
}
