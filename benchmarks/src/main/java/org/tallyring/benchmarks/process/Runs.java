package org.tallyring.benchmarks.process;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Starts and ends the run of a benchmark. */
public final class Runs {

  private Runs() {}

  /** Runs a picocli command, to which it adds {@code --help}, and exits with its result. */
  public static void execute(Callable<Integer> benchmark, String[] args) {
    CommandLine command =
        new CommandLine(benchmark)
            .setCaseInsensitiveEnumValuesAllowed(true)
            // benchmarks/run passes --tally, which the user may override.
            .setOverwrittenOptionsAllowed(true);
    command
        .getCommandSpec()
        .addOption(
            OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Shows this help.")
                .build());
    System.exit(command.execute(args));
  }

  /** Deletes the directory of a run whose servers have ended, or prints where it is. */
  public static void cleanUp(Path directory, boolean keep) {
    if (keep) {
      System.err.println("The data and the logs are in " + directory);
      return;
    }
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      System.err.println("cannot delete " + directory + ": " + e);
    }
  }
}
