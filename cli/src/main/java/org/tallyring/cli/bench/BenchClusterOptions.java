package org.tallyring.cli.bench;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.cli.server.ClusterSize;
import org.tallyring.connection.Login;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine.Option;

/** The options of the standalone cluster that {@code bench} starts when there is no --server. */
final class BenchClusterOptions {

  private static final String DEFAULT_HEAP = "4g";
  private static final int DEFAULT_SHARDS = 3;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      description = "The maximum heap of the new standalone. Default: " + DEFAULT_HEAP + ".")
  private @Nullable String heap;

  @Option(
      names = "--java-opts",
      paramLabel = "OPTIONS",
      description = "Additional JVM flags of the new standalone, as one argument.")
  private @Nullable String javaOptions;

  @Option(
      names = "--shards",
      paramLabel = "N",
      description = "The number of shards of the new standalone. Default: " + DEFAULT_SHARDS + ".")
  private @Nullable Integer shards;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      description = {
        "The number of its ranges: a power of two from 1 to 4096."
            + " Default: the smallest that is at least 8 and the number of cores."
      })
  private @Nullable Integer ranges;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = {
        "The parent of its temporary data directory, on the disk to measure.",
        "Default: the system's temporary directory."
      })
  private @Nullable Path data;

  @Option(
      names = "--secure",
      description = {"Use TLS, and send a token with each call."})
  private boolean secure;

  StandaloneProcess.Settings settings() {
    int shardCount = ClusterSize.shards(shards == null ? DEFAULT_SHARDS : shards);
    int rangeCount = ClusterSize.ranges(ranges);
    try {
      return new StandaloneProcess.Settings(
          jar(),
          heap == null ? DEFAULT_HEAP : heap,
          javaOptions == null || javaOptions.isBlank()
              ? List.of()
              : Arrays.asList(javaOptions.strip().split("\\s+")),
          shardCount,
          rangeCount,
          secure,
          data == null ? null : data.toAbsolutePath());
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--" + e.getMessage());
    }
  }

  /** Returns the credentials for the started cluster: its admin token with --secure, else none. */
  Login login(StandaloneProcess cluster) {
    SecurityDirectory files = SecurityDirectory.ofStandalone(cluster.data());
    return secure ? Login.asAdmin(files.authority(), files.adminToken()) : Login.NONE;
  }

  /** Fails if any of these options is given, because they do not apply to a running cluster. */
  void requireUnset() {
    if (heap != null
        || javaOptions != null
        || shards != null
        || ranges != null
        || data != null
        || secure) {
      throw CliException.usage(
          "--heap, --java-opts, --shards, --ranges, --data and --secure cannot be used with --server");
    }
  }

  /** Locates this program's jar, from which the standalone process is launched. */
  private static Path jar() {
    try {
      Path jar =
          Path.of(
              BenchClusterOptions.class
                  .getProtectionDomain()
                  .getCodeSource()
                  .getLocation()
                  .toURI());
      if (!Files.isRegularFile(jar)) {
        throw CliException.failed(
            "cannot start a standalone, because tally does not run from its jar; use --server");
      }
      return jar;
    } catch (URISyntaxException e) {
      throw CliException.failed("cannot find the jar of this program", e);
    }
  }
}
