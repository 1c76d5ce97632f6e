package org.tallyring.cli.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.config.OriginText;
import org.tallyring.cli.console.CliException;
import org.tallyring.node.StandaloneSettings;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "standalone",
    description = {"Runs a whole cluster in one process, by default on loopback, until Ctrl-C."},
    footer = {
      "",
      "Examples:",
      "  tally standalone --data /var/lib/tallyring --shards 4",
      "  tally standalone --demo"
    })
public final class StandaloneCommand extends ServerCommand {

  private static final int MAX_PORT = 65_535 - StandaloneSettings.ZOOKEEPER_PORT_OFFSET;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "The data directory; created if it is missing. Default: ~/.tallyring/standalone, or"
              + " ~/.tallyring/demo with --demo.")
  private @Nullable Path data;

  @Option(
      names = "--shards",
      paramLabel = "N",
      defaultValue = "3",
      description = "The number of shard servers, 1 to 16. Default: ${DEFAULT-VALUE}.")
  private int shards = 3;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      description =
          "The number of ranges of a new cluster: a power of two, 1 to 4096. Existing"
              + " data keeps its number. Default: the number of cores, rounded up to a power"
              + " of two, and at least 8.")
  private @Nullable Integer ranges;

  @Option(
      names = "--host",
      paramLabel = "ADDRESS",
      description =
          "The address on which the aggregator and the shards listen, or 0.0.0.0 for all. Without"
              + " --secure, every client that reaches it has full access. Default: 127.0.0.1, or"
              + " 0.0.0.0 with --secure in a container.")
  private @Nullable String host;

  @Option(
      names = "--port",
      paramLabel = "P",
      defaultValue = "7070",
      description = {
        "The aggregator's port for REST, gRPC and the web UI. Default: ${DEFAULT-VALUE}.",
        "Shard i listens on P+i, ZooKeeper on P+20."
      })
  private int port = 7070;

  @Option(
      names = "--journal-retention",
      paramLabel = "TIME",
      defaultValue = "0s",
      description =
          "The minimum time to retain journal entries after a snapshot covers them, for"
              + " example 7d. Default: ${DEFAULT-VALUE}.")
  private String journalRetention = "0s";

  @Option(
      names = "--reserve-bytes",
      paramLabel = "N",
      description =
          "The free disk space at which increments stop, so that data can still be deleted."
              + " Default: 0, which derives it from the size of the stored data.")
  private long reserveBytes;

  @Option(
      names = "--sites",
      paramLabel = "ORIGINS",
      defaultValue = "",
      description =
          "Allowed CORS origins, comma-separated, for example http://localhost:3000."
              + " Default: none.")
  private String sites = "";

  @Option(
      names = "--metrics-max-metrics",
      paramLabel = "N",
      description =
          "The number of metrics with their own Prometheus series, for example 200. Newer namespaces are summed. Default: 0 (no cap).")
  private int maxExportedMetrics;

  @Option(
      names = "--secure",
      description =
          "Use TLS and require tokens. Certificates and an admin token are created in"
              + " the subdirectory security of --data.")
  private boolean secure;

  @Option(
      names = "--demo",
      description =
          "Generate the traffic of a small shop, and show a live top 10. The demo and other"
              + " standalones cannot use each other's data directories.")
  private boolean demo;

  @Override
  public void run() {
    if (port < 1 || port > MAX_PORT) {
      throw CliException.usage("--port", port, "1-" + MAX_PORT);
    }
    if (host != null && (!host.matches("[^:]+|::") || ListenAddresses.resolve(host).isEmpty())) {
      throw CliException.usage(
          "--host", host, "a name or an IPv4 address of this machine, or 0.0.0.0 or :: for all");
    }
    if (maxExportedMetrics < 0) {
      throw CliException.usage("--metrics-max-metrics", maxExportedMetrics, "0 or more");
    }
    if (reserveBytes < 0) {
      throw CliException.usage("--reserve-bytes", reserveBytes, "0 or more");
    }
    roles.standalone(
        new StandaloneOptions(
            usableData(),
            ClusterSize.shards(shards),
            ranges == null ? null : ClusterSize.ranges(ranges),
            host,
            port,
            DurationOption.parse("--journal-retention", journalRetention),
            reserveBytes,
            OriginText.parse("--sites", sites),
            maxExportedMetrics,
            secure,
            demo));
  }

  /** Falls back to a temporary directory for the demo, so that it runs without a writable home. */
  private Path usableData() {
    Path chosen =
        data == null
            ? Path.of(System.getProperty("user.home"), ".tallyring", demo ? "demo" : "standalone")
            : data;
    if (canBeWritten(chosen)) {
      return chosen;
    }
    if (data != null || !demo) {
      throw CliException.usage("--data", chosen, "a directory that can be created and written to");
    }
    try {
      return Files.createTempDirectory("tallyring-demo-");
    } catch (IOException e) {
      throw CliException.failed(
          "cannot create a temporary directory for the demo; choose a directory with --data", e);
    }
  }

  private static boolean canBeWritten(Path directory) {
    Path ancestor = directory.toAbsolutePath().normalize();
    while (!Files.exists(ancestor) && ancestor.getParent() != null) {
      ancestor = ancestor.getParent();
    }
    return Files.isDirectory(ancestor) && Files.isWritable(ancestor);
  }
}
