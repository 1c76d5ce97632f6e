package org.tallyring.cli.console;

/**
 * Ends a command with an exit code. The message is printed as one line after {@code tally: }, and
 * says what failed and what to do.
 */
public final class CliException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;

  private CliException(int exitCode, String message, Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  private CliException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /** Reports that a valid command failed. */
  public static CliException failed(String message) {
    return new CliException(ExitCode.FAILED, message);
  }

  /** Reports that a valid command failed, with a cause. */
  public static CliException failed(String message, Throwable cause) {
    return new CliException(ExitCode.FAILED, message, cause);
  }

  /**
   * Reports an invalid value.
   *
   * @param name the option, parameter or configuration key
   * @param expected the rule that the value violates
   */
  public static CliException usage(String name, Object value, String expected) {
    return usage(name + ": " + value + " (expected: " + expected + ")");
  }

  /** Reports a usage error. The message must say what is invalid and what is expected. */
  public static CliException usage(String message) {
    return new CliException(ExitCode.WRONG_USAGE, message);
  }

  /** Returns an {@link ExitCode} constant. */
  public int exitCode() {
    return exitCode;
  }
}
