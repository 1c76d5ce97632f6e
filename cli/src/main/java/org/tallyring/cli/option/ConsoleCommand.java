package org.tallyring.cli.option;

import java.util.concurrent.Callable;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.output.Console;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that prints to a console. It succeeds unless it throws or sets an exit code. */
public abstract class ConsoleCommand implements Callable<Integer> {

  /** Set after parsing, because picocli creates the subcommands. */
  @SuppressWarnings("NullAway.Init")
  public Console console;

  @Spec protected CommandSpec spec = CommandSpec.create();

  protected int exitCode = ExitCode.DONE;

  /** Runs the command and prints its result. */
  public abstract void run();

  @Override
  public Integer call() {
    run();
    return exitCode;
  }

  /** Whether the command line has an option, as opposed to its default. */
  protected final boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }
}
