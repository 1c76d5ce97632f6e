package org.tallyring.benchmarks.overload;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.overload.StubCalls.Load;
import org.tallyring.benchmarks.overload.StubCalls.Outcome;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.client.TallyringClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures useful work against offered load. */
@Command(
    name = "benchmarks/run overload",
    showDefaultValues = true,
    description = "Prints the useful work of a cluster at multiples of its capacity.")
public final class OverloadRun implements Callable<Integer> {
  private static final int CALLERS = 64;
  private static final int INTERVAL_SECONDS = 5;
  private static final int OTHER_PER_SECOND = 20;
  private static final int MAX_BURST = 400;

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
  private List<Double> times = List.of(3.0);

  @Option(
      names = "--deadline",
      split = ",",
      paramLabel = "MS",
      description = "The deadlines of the calls, in milliseconds. Each gets all the steps.")
  private List<Integer> deadlines = List.of(2_000, 250, 100);

  @Option(names = "--seconds", paramLabel = "S", description = "The length of each step.")
  private int seconds = 20;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "The time under load before the capacity is measured.")
  private int warmUp = 180;

  @Option(names = "--secure", description = "Use TLS and tokens.")
  private boolean secure;

  @Option(names = "--pause", description = "Pause one node for 500 ms in steps below 1.")
  private boolean pause;

  @Option(names = "--standalone", description = "Run a standalone instead of three nodes.")
  private boolean standalone;

  @Mixin private ServerOptions options = new ServerOptions();

  private boolean missedRate;

  private OverloadRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new OverloadRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (standalone && (secure || pause)) {
      System.err.println("--standalone cannot be used with --secure or --pause");
      return 2;
    }
    Path directory = Runs.cleanUpAtExit(options.directory(), /* keep= */ false);
    try (GeneratedCluster cluster = options.nodes(directory, 3)) {
      if (standalone) {
        cluster.startStandalone();
      } else {
        cluster.start(secure ? new String[] {"--secure"} : new String[0]);
        cluster.awaitBalanced();
      }
      Endpoint first = cluster.endpoint();
      List<String> addresses = standalone ? List.of(first.address()) : cluster.aggregators(1);
      try (TallyringClient client = first.client().build();
          StubCalls calls = new StubCalls("default", addresses, first.credentials());
          StubCalls other = new StubCalls("other", addresses, first.credentials())) {
        client.namespaces().create("other", List.of(StubCalls.METRIC));
        StubCalls.fill(client);
        warmUp(calls, other);
        System.out.println(
            "| Deadline | Capacity | Offered | Useful | In the worst 5 s | Rejected | Failed or late | Second namespace | Back to normal |");
        System.out.println("|--:".repeat(9) + "|");
        for (int millis : deadlines) {
          measure(cluster, calls, other, Duration.ofMillis(millis));
        }
      }
      cluster.requireAlive();
    }
    return missedRate ? 1 : 0;
  }

  /** Alternates with overloads, so that the JIT compilers have also seen rejections. */
  private void warmUp(StubCalls calls, StubCalls other) throws InterruptedException {
    Duration deadline = Duration.ofMillis(Collections.min(deadlines));
    for (int second = 0; second < warmUp; second += 3 * INTERVAL_SECONDS) {
      double rate = calls.waitingCallers(load, CALLERS, 2 * INTERVAL_SECONDS);
      System.err.printf(Locale.ROOT, "after %d s: %,.0f/s%n", second + 2 * INTERVAL_SECONDS, rate);
      offer(calls, other, 3 * rate, deadline, INTERVAL_SECONDS).awaitEnd();
    }
  }

  private void measure(
      GeneratedCluster cluster, StubCalls calls, StubCalls other, Duration deadline)
      throws IOException, InterruptedException {
    // A server may still be reading the expired calls of the last step, and would seem slow.
    calls.waitingCallers(load, CALLERS, 1);
    double capacity = calls.waitingCallers(load, CALLERS, INTERVAL_SECONDS);
    for (double multiple : times) {
      if (pause && multiple < 1) {
        String script = "sleep 2; kill -STOP $0; sleep 0.5; kill -CONT $0";
        new ProcessBuilder("sh", "-c", script, String.valueOf(cluster.pids().get("node-3")))
            .start();
      }
      Step step = offer(calls, other, multiple * capacity, deadline, seconds);
      Step calm = offer(calls, other, capacity / 2, deadline, INTERVAL_SECONDS);
      step.awaitEnd();
      calm.awaitEnd();
      double offered = step.sent.size() / capacity / seconds;
      missedRate |= !FixedRate.isReached(offered, multiple);
      System.out.printf(
          Locale.ROOT,
          "| %,d ms | %,.0f/s | %.1f | %.2f | %.2f | %.1f%% | %.1f%% | %.1f%% | %s |%n",
          deadline.toMillis(),
          capacity,
          offered,
          step.useful.size() / capacity / seconds,
          step.lowestUsefulRate() / capacity,
          100.0 * step.outcomes.count(Outcome.REJECTED) / step.sent.size(),
          100.0 * step.outcomes.count(Outcome.FAILED) / step.sent.size(),
          100.0 * step.others.count(Outcome.USEFUL) / step.othersSent,
          calm.timeUntilNormal());
    }
  }

  /** Sends calls at a fixed rate, and returns without waiting for the last responses. */
  private Step offer(StubCalls calls, StubCalls other, double rate, Duration deadline, int length)
      throws InterruptedException {
    Step step = new Step(length);
    for (double now = 0; now < length; now = step.now()) {
      int second = (int) now;
      int due = Math.min(MAX_BURST, (int) (now * rate) - step.sent.size());
      for (int i = 0; i < due; i++) {
        step.sent.add(second);
        calls.start(load, deadline, outcome -> step.ended(second, outcome));
      }
      for (; step.othersSent < now * OTHER_PER_SECOND; step.othersSent++) {
        other.start(Load.MIXED, deadline, step::otherEnded);
      }
      // The pause between two bursts.
      Thread.sleep(5);
    }
    return step;
  }

  /** The outcomes of one load. The integers are its seconds. */
  private static final class Step {
    final int seconds;
    final long start = System.nanoTime();
    final Multiset<Integer> sent = HashMultiset.create();
    final Multiset<Integer> usefulBySending = ConcurrentHashMultiset.create();
    final Multiset<Integer> useful = ConcurrentHashMultiset.create();
    final Multiset<Outcome> outcomes = ConcurrentHashMultiset.create();
    final Multiset<Outcome> others = ConcurrentHashMultiset.create();
    final Semaphore ends = new Semaphore(0);
    int othersSent;

    Step(int seconds) {
      this.seconds = seconds;
    }

    double now() {
      return (System.nanoTime() - start) / 1e9;
    }

    void ended(int second, Outcome outcome) {
      if (outcome == Outcome.USEFUL) {
        usefulBySending.add(second);
        useful.add((int) now());
      }
      outcomes.add(outcome);
      ends.release();
    }

    void otherEnded(Outcome outcome) {
      others.add(outcome);
      ends.release();
    }

    void awaitEnd() throws InterruptedException {
      ends.acquire(sent.size() + othersSent);
    }

    /** The useful calls per second in the worst interval, wherever it starts. */
    double lowestUsefulRate() {
      int length = Math.min(INTERVAL_SECONDS, seconds);
      return IntStream.rangeClosed(0, seconds - length)
          .mapToDouble(first -> IntStream.range(first, first + length).map(useful::count).sum())
          .map(calls -> calls / length)
          .min()
          .orElseThrow();
    }

    /** The time from which at least 99% of the calls of every second were useful. */
    String timeUntilNormal() {
      int second = seconds;
      while (second > 0 && usefulBySending.count(second - 1) >= 0.99 * sent.count(second - 1)) {
        second--;
      }
      return second < seconds ? second + " s" : "no";
    }
  }
}
