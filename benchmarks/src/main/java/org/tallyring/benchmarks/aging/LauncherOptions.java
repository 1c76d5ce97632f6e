package org.tallyring.benchmarks.aging;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The options that all aging benchmarks have. */
final class LauncherOptions {

  @Option(names = "--tally", hidden = true)
  private Path tally = Path.of("deploy/bin/tally");

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  /** The launcher of the build under test. */
  Path tally() {
    return tally;
  }
}
