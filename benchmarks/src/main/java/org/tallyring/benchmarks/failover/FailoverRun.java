package org.tallyring.benchmarks.failover;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.math.Quantiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how long each fault interrupts writes and reads, and prints a table. */
@Command(
    name = "benchmarks/failover/run",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = {
      "Injects faults into a cluster with default settings, under 1,000 increments/s, and prints",
      "the longest wait of a write and the longest time without a complete read."
    })
public final class FailoverRun implements Callable<Integer> {

  @Option(names = "--tally", hidden = true)
  private Path tally = Path.of("deploy/bin/tally");

  @Option(
      names = "--rows",
      split = ",",
      paramLabel = "FAULT",
      description = "The faults to measure, comma-separated.")
  private List<Fault> rows = List.of(Fault.values());

  @Option(names = "--runs", paramLabel = "N", description = "The number of runs per row.")
  private int runs = 5;

  @Option(names = "--seconds", paramLabel = "N", description = "The duration of each fault.")
  private int seconds = 15;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      description = "Seconds of load before the first fault.")
  private int warmUp = 60;

  @Option(
      names = "--rest",
      paramLabel = "N",
      description =
          "Seconds between runs, after the cluster is balanced. Failure detection is slower for a shard that has just joined.")
  private int rest = 20;

  @Option(
      names = "--port",
      paramLabel = "P",
      description = "The base port; ports up to P+402 are used.")
  private int port = 17_600;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The parent of the temporary data directory.")
  private Path data = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private volatile boolean keep;

  private FailoverRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(
        new CommandLine(new FailoverRun()).setCaseInsensitiveEnumValuesAllowed(true).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (runs < 1 || seconds < 1 || warmUp < 0 || rest < 0) {
      System.err.println(
          "--runs and --seconds must be at least 1, and --warm-up and --rest at least 0");
      return 2;
    }
    Path directory = Files.createTempDirectory(data, "tallyring-failover.");
    GeneratedCluster cluster = new GeneratedCluster(tally, directory, port);
    // A hook, so that an interrupted run leaves no paused server behind.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(cluster, directory)));
    boolean exact = false;
    try {
      cluster.start();
      cluster.awaitBalanced();
      exact = measureAll(cluster);
    } finally {
      if (!exact) {
        keep = true;
      }
    }
    return exact ? 0 : 1;
  }

  private boolean measureAll(GeneratedCluster cluster) throws IOException, InterruptedException {
    try (Load load = new Load(cluster)) {
      Thread.sleep(Duration.ofSeconds(Math.max(0, warmUp - rest)).toMillis());
      System.out.println(
          "| Fault | Write wait, median | Write wait, maximum | Read gap, median | Read gap, maximum |\n|---|--:|--:|--:|--:|");
      for (Fault fault : rows) {
        List<Double> writes = new ArrayList<>();
        List<Double> reads = new ArrayList<>();
        for (int run = 0; run < runs; run++) {
          Load.Gaps gaps = measure(cluster, load, fault, run);
          writes.add(gaps.writeSeconds());
          reads.add(gaps.readSeconds());
        }
        System.out.println(
            "| " + fault.title + " | " + cells(writes) + " | " + cells(reads) + " |");
      }
      return load.verify();
    }
  }

  /** A run includes the recovery: the victim's return, and the hand-offs that follow. */
  private Load.Gaps measure(GeneratedCluster cluster, Load load, Fault fault, int run)
      throws IOException, InterruptedException {
    Duration duration = Duration.ofSeconds(seconds);
    Thread.sleep(Duration.ofSeconds(rest).toMillis());
    String controller = cluster.topology().getController();
    fault.prepare(cluster, run, duration);
    load.takeGaps();
    LocalTime started = LocalTime.now(ZoneId.systemDefault());
    fault.inject(cluster, run, duration);
    cluster.awaitBalanced();
    Load.Gaps gaps = load.takeGaps();
    System.err.printf(
        Locale.ROOT,
        "%tT.%<tL %s, %s%s: write wait %.2f s, read gap %.2f s%n",
        started,
        fault,
        fault.victim(run),
        fault.victim(run).equals(controller) ? " (controller)" : "",
        gaps.writeSeconds(),
        gaps.readSeconds());
    return gaps;
  }

  private static String cells(List<Double> values) {
    return String.format(
        Locale.ROOT,
        "%.1f s | %.1f s",
        Quantiles.median().compute(values),
        Collections.max(values));
  }

  private void cleanUp(GeneratedCluster cluster, Path directory) {
    cluster.close();
    if (keep) {
      System.err.println("The data and the logs are in " + directory);
      return;
    }
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      System.err.println(directory + " could not be deleted: " + e);
    }
  }
}
