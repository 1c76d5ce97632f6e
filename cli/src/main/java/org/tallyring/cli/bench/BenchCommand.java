package org.tallyring.cli.bench;

import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.LoginOptions;
import org.tallyring.client.TallyringException;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.load.LoadCredentials;
import org.tallyring.load.LoadProgress;
import org.tallyring.load.LoadReport;
import org.tallyring.load.MetricsPages;
import org.tallyring.load.ServerFigures;
import org.tallyring.load.TallyringLoad;
import org.tallyring.load.Verification;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "bench",
    sortOptions = false,
    description = {
      "Measures the throughput, latency and CPU cost of a cluster under load.",
      "Without --server, it starts a temporary standalone.",
      "Latency is measured from when an increment was due."
    },
    footer = {
      "",
      "Examples:",
      "  tally bench",
      "  tally bench --rate 500000 --readers 2 --read-rate 100 --visibility",
      "  tally bench --secure",
      "  tally bench --server 127.0.0.1:7070 --metrics-url http://127.0.0.1:7070/metrics"
    })
public final class BenchCommand extends ConsoleCommand {

  private static final Set<String> SCHEMES = Set.of("http", "https");

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description = "The aggregator of a running cluster. Default: a new standalone.")
  private @Nullable String server;

  @Option(
      names = "--metrics-url",
      paramLabel = "URL",
      description = {
        "The /metrics URL of a process of the running cluster; repeat it for each process.",
        "Server CPU and bytes are reported only with these."
      })
  private List<URI> metricsUrls = new ArrayList<>();

  @Mixin private LoginOptions login = new LoginOptions();
  @Mixin private BenchClusterOptions own = new BenchClusterOptions();
  @Mixin private BenchOptions options = new BenchOptions();

  @Option(
      names = "--output",
      paramLabel = "FORMAT",
      defaultValue = "text",
      description = "text, or json: one object on one line. Default: ${DEFAULT-VALUE}.")
  private BenchFormat format = BenchFormat.TEXT;

  @Override
  public void run() {
    LoadReport report;
    try {
      report = server == null ? runOnFreshCluster() : runOn(server);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted", e);
    } catch (TallyringException | IllegalStateException e) {
      throw CliException.failed(String.valueOf(e.getMessage()), e);
    }
    new BenchPrinter(console.out(), format).print(report, options.metrics());
    exitCode = exitCode(report);
  }

  private LoadReport runOnFreshCluster() throws InterruptedException {
    if (!metricsUrls.isEmpty()) {
      throw CliException.usage("--metrics-url requires --server");
    }
    for (String option : LoginOptions.NAMES) {
      if (isGiven(option)) {
        throw CliException.usage(option + " requires --server");
      }
    }
    // Validates the options first, so that a usage error does not wait for the cluster to start.
    options.load("127.0.0.1:0", LoadCredentials.NOBODY);
    try (StandaloneProcess cluster = StandaloneProcess.start(own.settings())) {
      Login admin = own.login(cluster);
      return run(
          HostPort.parse("cluster", cluster.address()),
          admin,
          cluster.accounts(admin.credentials()));
    } catch (IOException e) {
      throw CliException.failed(String.valueOf(e.getMessage()), e);
    }
  }

  private LoadReport runOn(String running) throws InterruptedException {
    HostPort address = HostPort.parse("--server", running);
    own.requireUnset();
    for (URI url : metricsUrls) {
      if (!url.isAbsolute() || !SCHEMES.contains(url.getScheme()) || url.getHost() == null) {
        throw CliException.usage("--metrics-url", url, "http://HOST:PORT/metrics, or https://");
      }
    }
    Login caller = login.login(running);
    return run(address, caller, new MetricsPages(metricsUrls, caller.credentials()));
  }

  private LoadReport run(HostPort address, Login caller, Supplier<ServerFigures> accounts)
      throws InterruptedException {
    TallyringLoad load =
        options.load(
            address.toString(), new LoadCredentials(caller.credentials(), caller::applyTo));
    try (ServerConnection connection = ServerConnection.to(address, Timeouts.DEFAULT, caller)) {
      BenchNamespace.ensure(
          connection, options.namespace(), options.allMetrics(), options.labels(), console::note);
    }
    try (LoadProgress progress = new LoadProgress(console.terminal().err(), System.err)) {
      return load.run(accounts, progress);
    } catch (StatusRuntimeException e) {
      // The calls of the load itself are counted in the report instead.
      throw CliException.failed(
          "cannot list the shards at "
              + address
              + ": "
              + e.getMessage()
              + "; check the server, and try again");
    }
  }

  private int exitCode(LoadReport report) {
    if (report.acknowledged() == 0) {
      console.note("nothing was acknowledged: " + report.errors());
      return ExitCode.FAILED;
    }
    Verification verification = report.verification();
    if (verification == null || verification.differing() == 0) {
      return ExitCode.DONE;
    }
    console.note(
        verification.differing() + " of " + verification.keys() + " counts differ, first:");
    for (Verification.Difference difference : verification.first()) {
      console.note(
          options.metrics().get(difference.metric())
              + "["
              + difference.key()
              + "]: "
              + difference.counted()
              + " (expected: "
              + difference.atLeast()
              + (difference.atMost() == difference.atLeast() ? "" : " to " + difference.atMost())
              + ")");
    }
    return ExitCode.FAILED;
  }
}
