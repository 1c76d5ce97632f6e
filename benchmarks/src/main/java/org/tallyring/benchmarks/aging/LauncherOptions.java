package org.tallyring.benchmarks.aging;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.process.FreePorts;
import picocli.CommandLine.Option;

/** The options that all aging benchmarks have. */
final class LauncherOptions {

  @Option(names = "--tally", hidden = true)
  private Path tally = Path.of("deploy/bin/tally");

  @Option(names = "--port", description = "The first of 21 free ports to use. Default: random.")
  private @Nullable Integer port;

  /** The launcher of the build under test. */
  Path tally() {
    return tally;
  }

  /** The first port for a standalone or a cluster. Only one of them runs at a time. */
  int port() {
    return port == null ? FreePorts.find(20) : port;
  }
}
