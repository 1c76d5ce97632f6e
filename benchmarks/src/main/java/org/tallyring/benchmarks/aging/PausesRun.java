package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ProgressBar;
import org.tallyring.client.TallyringClient;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Measures the pauses that writers see in hand-offs and in a failover, on aged data. */
@Command(
    name = "benchmarks/run pauses",
    description = {
      "Runs separate processes on aged data, restarts the shards in turn under 10,000",
      "increments per second, then kills one. No standalone can open the data afterwards."
    })
public final class PausesRun implements Callable<Integer> {

  private static final long PROBE_EVERY_MILLIS = 100;

  @Parameters(paramLabel = "DIR", description = "The directory of benchmarks/run aging --keep.")
  private Path directory = Path.of("");

  @Option(names = "--restarts", description = "The number of restarts. Default: ${DEFAULT-VALUE}.")
  private int restarts = 6;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private PausesRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new PausesRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (restarts < 1 || !Files.isDirectory(directory.resolve("data"))) {
      System.err.println("DIR must contain the directory data, and --restarts must be at least 1");
      return 2;
    }
    ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    try (AgedCluster cluster = new AgedCluster(launcher, directory);
        TallyringClient client = cluster.start()) {
      AgedCluster.writeToAllRanges(client, /* withEventIds= */ false);
      Future<?> writes =
          load.scheduleWithFixedDelay(
              () -> AgedCluster.writeToAllRanges(client, /* withEventIds= */ false),
              0,
              PROBE_EVERY_MILLIS,
              TimeUnit.MILLISECONDS);
      restartInTurn(cluster);
      List<Integer> pauses = cluster.handOffPauses().stream().sorted().toList();
      AgingRun.report(
          "%d hand-offs: p50 %d ms, p90 %d ms, longest %d ms",
          pauses.size(),
          pauses.get(pauses.size() / 2),
          pauses.get(pauses.size() * 9 / 10),
          pauses.get(pauses.size() - 1));
      AgingRun.report(
          "write gap of a failover: %.1f s", cluster.failOver(client, /* withEventIds= */ false));
      // A periodic task ends only by failing.
      boolean loadFailed = writes.isDone();
      load.shutdown();
      if (loadFailed) {
        System.err.println("the load stopped after a failed write, so these figures are invalid");
      }
      return loadFailed ? 1 : 0;
    }
  }

  private void restartInTurn(AgedCluster cluster) throws IOException, InterruptedException {
    try (ProgressBar progress = AgingRun.progress("restarts", restarts)) {
      cluster.awaitBalanced();
      for (int restart = 0; restart < restarts; restart++) {
        cluster.restart(restart % AgedCluster.SHARDS + 1);
        progress.step();
      }
    }
  }
}
