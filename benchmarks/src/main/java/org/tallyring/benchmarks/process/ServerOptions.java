package org.tallyring.benchmarks.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.process.FreePorts;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine.Option;

/** The options that say which build a benchmark starts, and where. */
public final class ServerOptions {

  /** The ports after the first that a standalone or a node uses. */
  private static final int NODE_PORTS = 30;

  @Option(
      names = "--tally",
      paramLabel = "FILE",
      description = "The launcher of the build to measure.")
  private Path tally = Path.of(System.getProperty("tally.command", "deploy/bin/tally"));

  @Option(
      names = "--port",
      paramLabel = "P",
      description = "The first of the servers' ports. Default: a free one.")
  private @Nullable Integer port;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Where to create the servers' temporary directories.")
  private Path data = Path.of(System.getProperty("java.io.tmpdir"));

  /** Creates an empty directory for the data and the logs of servers. */
  public Path directory() throws IOException {
    return ServerProcess.directory(data.toAbsolutePath());
  }

  /** Describes this many nodes, or a standalone in their place, without starting them. */
  public GeneratedCluster nodes(Path directory, int nodes) {
    return GeneratedCluster.ofNodes(tally, directory, port(NODE_PORTS), nodes);
  }

  /**
   * Describes servers on 127.0.0.1, without starting them.
   *
   * @param ports the ports after the first that they use
   * @param environment the variables of each role, as {@code NAME=value}
   */
  public GeneratedCluster oneHost(
      Path directory, int ports, Function<String, List<String>> environment) {
    return new GeneratedCluster(
        tally,
        directory,
        directory.resolve("cluster"),
        port(ports),
        Layout.ONE_HOST,
        name ->
            Stream.concat(Stream.of("env"), environment.apply(GeneratedCluster.role(name)).stream())
                .toList());
  }

  private int port(int following) {
    return port == null ? FreePorts.find(following) : port;
  }
}
