package org.tallyring.benchmarks.overload;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.overload.StubCalls.Load;
import org.tallyring.benchmarks.overload.StubCalls.Outcome;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures useful work against offered load. */
@Command(
    name = "benchmarks/run overload",
    showDefaultValues = true,
    description = "Prints the useful work of three nodes at multiples of their capacity.")
public final class OverloadRun implements Callable<Integer> {
  private static final int CALLERS = 48;
  private static final int INTERVAL_SECONDS = 10;
  private static final int OTHER_PER_SECOND = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  @Option(
      names = "--load",
      paramLabel = "KIND",
      description = "The calls: mixed (single writes, counts and ranks), batches or scans.")
  private Load load = Load.MIXED;

  @Option(
      names = "--times",
      split = ",",
      paramLabel = "N",
      description = "The offered loads, as multiples of the capacity.")
  private List<Double> times = List.of(0.5, 0.8, 1.0, 1.5, 2.0, 3.0, 5.0, 10.0);

  @Option(names = "--seconds", paramLabel = "S", description = "The length of each step.")
  private int seconds = 20;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "The time under load before the capacity is measured.")
  private int warmUp = 180;

  @Option(names = "--secure", description = "Use TLS and tokens.")
  private boolean secure;

  @Option(names = "--kill", description = "Kill one node at the start of the last step.")
  private boolean kill;

  @Option(names = "--svg", paramLabel = "FILE", description = "Draw the curve into this file.")
  private @Nullable Path svg;

  @Option(
      names = "--tally",
      paramLabel = "FILE",
      description = "The launcher of the build to measure.")
  private Path tally = Path.of("deploy/bin/tally");

  @Option(
      names = "--port",
      paramLabel = "P",
      description = "The base port; ports up to P+402 are used.")
  private int port = 17_600;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  private boolean missedRate;

  private OverloadRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(
        new CommandLine(new OverloadRun())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setOverwrittenOptionsAllowed(true)
            .execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = ServerProcess.directory(null);
    try (GeneratedCluster cluster = GeneratedCluster.ofNodes(tally, directory, port)) {
      cluster.start(secure ? new String[] {"--secure"} : new String[0]);
      cluster.awaitBalanced();
      Endpoint first = cluster.endpoint();
      try (TallyringClient client = first.client().build();
          StubCalls calls = new StubCalls("default", cluster.aggregators(1), first.credentials());
          StubCalls other = new StubCalls("other", cluster.aggregators(1), first.credentials())) {
        client.namespaces().create("other", List.of(StubCalls.METRIC));
        StubCalls.fill(client);
        measure(cluster, calls, other);
      }
      cluster.requireAlive();
    }
    MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    return missedRate ? 1 : 0;
  }

  private void measure(GeneratedCluster cluster, StubCalls calls, StubCalls other)
      throws IOException, InterruptedException {
    double capacity = 0;
    for (int second = 0; second <= warmUp; second += INTERVAL_SECONDS) {
      capacity = calls.waitingCallers(load, CALLERS, INTERVAL_SECONDS);
      System.err.printf(Locale.ROOT, "after %d s: %,.0f/s%n", second + INTERVAL_SECONDS, capacity);
    }
    System.out.printf(Locale.ROOT, "Capacity: %,.0f/s%n%n", capacity);
    System.out.println(
        "| Offered / capacity | Useful / capacity | Rejected | Failed or late | Useful in a second namespace |");
    System.out.println("|--:|--:|--:|--:|--:|");
    List<OverloadChart.Point> points = new ArrayList<>();
    for (double multiple : times) {
      if (kill && points.size() == times.size() - 1) {
        calls.avoidLastNode();
        other.avoidLastNode();
        cluster.kill(List.of("node-3"));
      }
      points.add(offer(calls, other, multiple, capacity));
    }
    if (svg != null) {
      Files.writeString(svg, OverloadChart.svg(points));
    }
  }

  private OverloadChart.Point offer(
      StubCalls calls, StubCalls other, double multiple, double capacity)
      throws InterruptedException {
    Multiset<Outcome> outcomes = ConcurrentHashMultiset.create();
    Multiset<Outcome> others = ConcurrentHashMultiset.create();
    int sent = 0;
    int otherSent = 0;
    long start = System.nanoTime();
    for (double now = 0; now < seconds; now = (System.nanoTime() - start) / 1e9) {
      for (int burst = 0; sent < now * multiple * capacity && burst < 200; burst++, sent++) {
        calls.start(load, TIMEOUT, outcomes::add);
      }
      for (; otherSent < now * OTHER_PER_SECOND; otherSent++) {
        other.start(Load.MIXED, TIMEOUT, others::add);
      }
      Thread.sleep(5);
    }
    while (outcomes.size() < sent || others.size() < otherSent) {
      Thread.sleep(50);
    }
    var point =
        new OverloadChart.Point(
            sent / capacity / seconds, outcomes.count(Outcome.USEFUL) / capacity / seconds);
    missedRate |= !FixedRate.isReached(point.offered(), multiple);
    System.out.printf(
        Locale.ROOT,
        "| %.1f | %.2f | %.0f%% | %.0f%% | %.0f%% |%n",
        point.offered(),
        point.useful(),
        100.0 * outcomes.count(Outcome.REJECTED) / sent,
        100.0 * outcomes.count(Outcome.FAILED) / sent,
        100.0 * others.count(Outcome.USEFUL) / otherSent);
    return point;
  }
}
