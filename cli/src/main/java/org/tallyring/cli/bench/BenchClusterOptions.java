package org.tallyring.cli.bench;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.cli.server.ClusterSize;
import org.tallyring.console.connection.Login;
import org.tallyring.console.failure.CliException;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine.Option;

/** The cluster that a load starts for itself. */
final class BenchClusterOptions {

  private static final String DEFAULT_HEAP = "4g";
  private static final int DEFAULT_SHARDS = 3;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      description = "The heap of the fresh cluster. Default: " + DEFAULT_HEAP + ".")
  private @Nullable String heap;

  @Option(
      names = "--java-opts",
      paramLabel = "OPTIONS",
      description = "Further options of the fresh cluster's virtual machine, in one word.")
  private @Nullable String javaOptions;

  @Option(
      names = "--shards",
      paramLabel = "N",
      description = "How many shards the fresh cluster has. Default: " + DEFAULT_SHARDS + ".")
  private @Nullable Integer shards;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      description = {
        "Into how many ranges the fresh cluster's keys are cut, a power of two, 1 to 4096."
            + " Default: 8, or as many as there are processors."
      })
  private @Nullable Integer ranges;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = {
        "Where the fresh cluster's own directory is made, and deleted. Default: that for temporary"
            + " files.",
        "The disk that it is on decides the figures."
      })
  private @Nullable Path data;

  @Option(
      names = "--secure",
      description = {
        "Encrypt the fresh cluster's connections, and show it a token with each call.",
        "The same load with and without shows what that costs."
      })
  private boolean secure;

  /** How to start it. */
  StandaloneProcess.Settings settings() {
    int count = ClusterSize.shards(shards == null ? DEFAULT_SHARDS : shards);
    int parts = ClusterSize.ranges(ranges);
    try {
      return new StandaloneProcess.Settings(
          jar(),
          heap == null ? DEFAULT_HEAP : heap,
          javaOptions == null || javaOptions.isBlank()
              ? List.of()
              : Arrays.asList(javaOptions.strip().split("\\s+")),
          count,
          parts,
          secure,
          data == null ? null : data.toAbsolutePath());
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--" + e.getMessage());
    }
  }

  /** As whom it is loaded, once it has started. */
  Login login(StandaloneProcess cluster) {
    SecurityDirectory files = SecurityDirectory.ofStandalone(cluster.data());
    return secure ? Login.asAdmin(files.authority(), files.adminToken()) : Login.NONE;
  }

  /** For a cluster that runs already there is nothing to choose. */
  void refuse() {
    if (heap != null
        || javaOptions != null
        || shards != null
        || ranges != null
        || data != null
        || secure) {
      throw CliException.usage(
          "--heap, --java-opts, --shards, --ranges, --data and --secure: with --server (expected:"
              + " without, they are for a fresh cluster)");
    }
  }

  /** This program, to be started once more. */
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
        throw CliException.failed("this program is not run from its jar; name a --server");
      }
      return jar;
    } catch (URISyntaxException e) {
      throw CliException.failed("cannot find the jar of this program", e);
    }
  }
}
