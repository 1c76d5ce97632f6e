package org.tallyring.cli.console;

/** Process exit codes. Scripts rely on these numbers. */
public final class ExitCode {

  /** Success. */
  public static final int DONE = 0;

  /** The command failed. Any partial progress is reported on stderr. */
  public static final int FAILED = 1;

  /** The command line or a configuration file is invalid; nothing was done. */
  public static final int WRONG_USAGE = 2;

  /** The command finished, but some input was rejected. */
  public static final int INPUT_REJECTED = 3;

  private ExitCode() {}
}
