package org.tallyring.benchmarks.overload;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.util.concurrent.AtomicDouble;
import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.tallyring.benchmarks.overload.StubCalls.Load;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.benchmarks.rankings.ServerCpu;
import org.tallyring.benchmarks.rankings.SteadyWrites;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what three nodes can do while they are cold, and what they cost while they do little.
 */
@Command(
    name = "benchmarks/run warm-up",
    showDefaultValues = true,
    description = "Prints the warm-up, the base load and the restart times of three nodes.")
public final class WarmUpRun implements Callable<Integer> {
  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final int CALLERS = 64;
  private static final int INTERVAL_SECONDS = 10;
  private static final int CPU_SECONDS = 15;

  /** The parts of a run, in their order. */
  private enum Part {
    CALLS,
    CPU,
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
      description = "What to measure: calls, cpu, rolling_restart and restart.")
  private Set<Part> parts = EnumSet.allOf(Part.class);

  @Option(names = "--minutes", paramLabel = "N", description = "The length of the warm-up.")
  private int minutes = 5;

  @Option(names = "--ranges", paramLabel = "N", description = "The number of ranges.")
  private int ranges = 64;

  @Option(
      names = "--tally",
      paramLabel = "FILE",
      description = "The launcher of the build to measure.")
  private Path tally = Path.of("deploy/bin/tally");

  @Option(
      names = "--port",
      paramLabel = "P",
      description = "The base port; ports up to P+520 are used.")
  private int port = 17_600;

  @Option(names = "--keep", description = "Keep the directory with the logs.")
  private boolean keep;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  private final AtomicLong longestWriteNanos = new AtomicLong();

  private WarmUpRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(
        new CommandLine(new WarmUpRun())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setOverwrittenOptionsAllowed(true)
            .execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = ServerProcess.directory(null);
    System.out.println("| Figure | Result |\n|---|--:|");
    try (GeneratedCluster cluster = GeneratedCluster.ofNodes(tally, directory, port)) {
      cluster.start("--ranges=" + ranges);
      List<String> nodes = cluster.aggregators(1);
      try (TallyringClient client =
              TallyringClient.builder().servers(String.join(",", nodes)).build();
          StubCalls calls = new StubCalls("default", nodes, cluster.endpoint().credentials())) {
        StubCalls.fill(client);
        if (parts.contains(Part.CALLS)) {
          measureCalls(calls);
        }
        if (parts.contains(Part.CPU)) {
          measureCpu(cluster, client, directory);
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
    if (keep) {
      System.err.println("The logs are in " + directory);
    } else {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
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

  private void measureCpu(GeneratedCluster cluster, TallyringClient client, Path directory)
      throws IOException, InterruptedException {
    double ofNodes = duringWrites(client, () -> cores(cluster.pids().values(), CPU_SECONDS));
    // The first seconds after the last write still have its snapshots and probes.
    print("CPU without traffic | %.2f cores", cores(cluster.pids().values(), CPU_SECONDS));
    print("CPU for 1,000 writes/s | %.2f cores", ofNodes);
    int other = port + 500;
    try (ServerProcesses servers = new ServerProcesses(tally, directory)) {
      long pid =
          servers
              .start(
                  "standalone",
                  List.of("--port=" + other, "--data=" + directory.resolve("standalone")))
              .pid();
      try (TallyringClient local =
          TallyringClient.builder().servers("127.0.0.1:" + other).build()) {
        print(
            "the same against a standalone | %.1f times",
            ofNodes / duringWrites(local, () -> cores(List.of(pid), 3 * CPU_SECONDS)));
      }
    }
  }

  /** The busy cores of processes after a delay, without JIT compilation. */
  private static double cores(Collection<Long> pids, int delaySeconds) throws InterruptedException {
    Thread.sleep(delaySeconds * 1_000L);
    ServerCpu start = ServerCpu.of(pids);
    Thread.sleep(CPU_SECONDS * 1_000L);
    return ServerCpu.of(pids).coresSince(start);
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
      var unused =
          client
              .recordAsync(Increment.builder(StubCalls.METRIC, key).build())
              .whenComplete(
                  (result, failure) ->
                      longestWriteNanos.accumulateAndGet(System.nanoTime() - start, Math::max));
    }
  }

  @FormatMethod
  private static void print(String row, Object... values) {
    System.out.println("| " + String.format(Locale.ROOT, row, values) + " |");
  }
}
