package org.tallyring.cli.option;

import java.util.concurrent.Callable;
import org.tallyring.cli.output.Console;
import org.tallyring.console.failure.ExitCode;

/** A command that prints to a console. It succeeds unless it throws or sets an exit code. */
public abstract class ConsoleCommand implements Callable<Integer> {

  /** Set after parsing, because picocli creates the subcommands. */
  @SuppressWarnings("NullAway.Init")
  public Console console;

  protected int exitCode = ExitCode.DONE;

  /** Runs the command and prints its result. */
  public abstract void run();

  @Override
  public Integer call() {
    run();
    return exitCode;
  }
}
