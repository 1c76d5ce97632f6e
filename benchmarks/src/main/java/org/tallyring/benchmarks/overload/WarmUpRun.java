package org.tallyring.benchmarks.overload;

import com.google.common.util.concurrent.AtomicDouble;
import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.tallyring.benchmarks.overload.StubCalls.Load;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.benchmarks.rankings.SteadyWrites;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures what three nodes can do while they are cold, and how long their restarts take. */
@Command(
    name = "benchmarks/run warm-up",
    showDefaultValues = true,
    description = "Prints the warm-up and the restart times of three nodes.")
public final class WarmUpRun implements Callable<Integer> {
  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final int CALLERS = 64;
  private static final int INTERVAL_SECONDS = 10;

  /** The parts of a run, in their order. */
  private enum Part {
    CALLS,
    ROLLING_RESTART,
    RESTART
  }

  private interface Measurement {
    double run() throws IOException, InterruptedException;
  }

  @Option(
      names = "--parts",
      split = ",",
      paramLabel = "PART",
      description = "What to measure: calls, rolling_restart and restart.")
  private Set<Part> parts = EnumSet.allOf(Part.class);

  @Option(names = "--minutes", paramLabel = "N", description = "The length of the warm-up.")
  private int minutes = 5;

  @Option(names = "--ranges", paramLabel = "N", description = "The number of ranges.")
  private int ranges = 64;

  @Option(names = "--keep", description = "Keep the directory with the logs.")
  private boolean keep;

  @Mixin private ServerOptions options = new ServerOptions();

  private final AtomicLong longestWriteNanos = new AtomicLong();

  private WarmUpRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new WarmUpRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = Runs.cleanUpAtExit(options.directory(), keep);
    System.out.println("| Figure | Result |\n|---|--:|");
    try (GeneratedCluster cluster = options.nodes(directory, NODES.size())) {
      cluster.start("--ranges=" + ranges);
      List<String> nodes = cluster.aggregators(1);
      try (TallyringClient client =
              TallyringClient.builder().servers(String.join(",", nodes)).build();
          StubCalls calls = new StubCalls("default", nodes, cluster.endpoint().credentials())) {
        StubCalls.fill(client);
        if (parts.contains(Part.CALLS)) {
          measureCalls(calls);
        }
        if (parts.contains(Part.ROLLING_RESTART)) {
          print(
              "longest write in a rolling restart at 1,000/s | %.1f s",
              duringWrites(client, () -> restartInTurn(cluster)));
        }
        if (parts.contains(Part.RESTART)) {
          measureRestart(cluster, calls);
        }
      }
      cluster.requireAlive();
    }
    return 0;
  }

  private void measureCalls(StubCalls calls) throws InterruptedException {
    List<Long> rates = new ArrayList<>();
    while (rates.size() * INTERVAL_SECONDS < Math.max(1, minutes) * 60) {
      rates.add(Math.round(calls.waitingCallers(Load.MIXED, CALLERS, INTERVAL_SECONDS)));
      System.err.printf(
          Locale.ROOT,
          "after %d s: %d/s%n",
          rates.size() * INTERVAL_SECONDS,
          rates.get(rates.size() - 1));
    }
    double warm =
        rates.stream().skip(rates.size() - 3L).mapToLong(Long::longValue).average().orElseThrow();
    print(
        "calls/s in each 10 s of the first minute | %s",
        rates.subList(0, 6).toString().replaceAll("[\\[\\]]", ""));
    print("calls/s in the last 30 s of %d minutes | %,.0f", minutes, warm);
    print("first 10 s against that | %.2f", rates.get(0) / warm);
    print("end of the first minute against that | %.2f", rates.get(5) / warm);
  }

  /** Returns the longest write, in seconds. */
  private double restartInTurn(GeneratedCluster cluster) throws IOException, InterruptedException {
    longestWriteNanos.set(0);
    for (String node : NODES) {
      cluster.restart(node);
      cluster.awaitBalanced();
      System.err.printf(Locale.ROOT, "after %s: %.1f s%n", node, longestWriteNanos.get() / 1e9);
    }
    return longestWriteNanos.get() / 1e9;
  }

  private static void measureRestart(GeneratedCluster cluster, StubCalls calls)
      throws IOException, InterruptedException {
    double rate = calls.waitingCallers(Load.BATCHES, CALLERS, 120);
    cluster.kill(NODES);
    long start = System.nanoTime();
    cluster.start(NODES);
    print(
        "restart of all nodes after 2 minutes of %.0f requests/s with 100 increments | %.0f s",
        rate, (System.nanoTime() - start) / 1e9);
  }

  private double duringWrites(TallyringClient client, Measurement measurement) {
    AtomicDouble result = new AtomicDouble();
    SteadyWrites.during(
        count -> write(client, count),
        () -> {
          try {
            result.set(measurement.run());
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
    client.flush();
    return result.get();
  }

  private void write(TallyringClient client, int count) {
    long start = System.nanoTime();
    for (int i = 0; i < count; i++) {
      String key = StubCalls.key(ThreadLocalRandom.current().nextInt(StubCalls.KEYS));
      var _ =
          client
              .recordAsync(Increment.builder(StubCalls.METRIC, key).build())
              .whenComplete((result, failure) ->
                  longestWriteNanos.accumulateAndGet(System.nanoTime() - start, Math::max));
    }
  }

  @FormatMethod
  private static void print(String row, Object... values) {
    System.out.println("| " + String.format(Locale.ROOT, row, values) + " |");
  }
}
