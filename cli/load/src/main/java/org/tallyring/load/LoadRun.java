package org.tallyring.load;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.keys.RankStream;

/** Runs and measures one load against one target. An instance runs once. */
public final class LoadRun {

  private static final long SEED = 20_260_101;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final double NANOS = 1e9;

  private final LoadPlan plan;
  private final Target target;
  private final Outcomes outcomes;
  private final Clock clock;
  private final LoadWatcher watcher;
  private final SentCounts sent;
  private final List<Worker> extraWorkers = new ArrayList<>();
  private final List<Sender> senders = new ArrayList<>();
  private final OperatingSystemMXBean process =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
  private @Nullable CountReader reader;

  /** A sample of the cumulative counters. */
  private record Sample(
      long nanos, long acknowledged, long driverCpuNanos, ServerFigures servers) {}

  /**
   * Creates a run.
   *
   * @param outcomes the outcomes that the target reports to
   */
  public LoadRun(
      LoadPlan plan, Target target, Outcomes outcomes, Clock clock, LoadWatcher watcher) {
    this.plan = plan;
    this.target = target;
    this.outcomes = outcomes;
    this.clock = clock;
    this.watcher = watcher;
    sent = new SentCounts(plan);
  }

  /** Enables a final comparison of every key's count with the sent increments. */
  public LoadRun verifyingWith(CountReader counts) {
    reader = counts;
    return this;
  }

  /** Adds a worker that runs concurrently with the senders. */
  LoadRun addWorker(Worker worker) {
    extraWorkers.add(worker);
    return this;
  }

  /**
   * Fills, warms up, measures, waits for the calls in flight, and verifies.
   *
   * @throws InterruptedException if interrupted; calls in flight are then abandoned
   */
  public LoadReport run() throws InterruptedException {
    CountTable before = reader == null ? null : read(reader, "counts before");
    makeSenders();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      if (plan.fill()) {
        fill(threads);
      }
      // The first sample is slow enough to distort the measurement, so take one in advance.
      sample();
      long start = clock.nanoTime();
      long from = start + plan.warmUp().toNanos();
      Window window = new Window(start, from, from + plan.length().toNanos());
      outcomes.measure(window);
      List<Future<?>> working = new ArrayList<>();
      senders.forEach(sender -> working.add(start(threads, sender, window)));
      extraWorkers.forEach(worker -> working.add(start(threads, worker, window)));
      awaitPhase("warm-up", start, from, working);
      Sample begin = sample();
      awaitPhase("load", from, window.untilNanos(), working);
      Sample end = sample();
      watcher.phase("last responses", Duration.ZERO);
      for (Future<?> worker : working) {
        get(worker);
      }
      CountTable after = reader == null ? null : read(reader, "counts after");
      return report(
          begin,
          end,
          before == null || after == null ? null : Verification.of(before, after, sent, outcomes));
    } finally {
      threads.shutdownNow();
    }
  }

  /**
   * Runs only the fill phase, regardless of the plan, and measures nothing.
   *
   * @throws InterruptedException if interrupted; calls in flight are then abandoned
   */
  void fill() throws InterruptedException {
    makeSenders();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      fill(threads);
    } finally {
      threads.shutdownNow();
    }
  }

  private void makeSenders() {
    RankStream ranks = new RankStream(plan.keys(), plan.skew(), SEED);
    for (int i = 0; i < plan.threads(); i++) {
      senders.add(new Sender(plan, ranks, i, target.producer(i, plan.threads()), sent));
    }
  }

  private CountTable read(CountReader from, String phase) {
    watcher.phase(phase, Duration.ZERO);
    return CountTable.read(from, plan.metrics(), plan.keys());
  }

  /** Counts every key once in every metric, so that all keys exist before the measurement. */
  private void fill(ExecutorService threads) throws InterruptedException {
    watcher.phase("fill", Duration.ZERO);
    long start = clock.nanoTime();
    List<Future<?>> filling = new ArrayList<>();
    for (Sender sender : senders) {
      filling.add(threads.submit(() -> sender.fill(clock)));
    }
    while (!filling.stream().allMatch(Future::isDone)) {
      long now = clock.nanoTime();
      watcher.at(Duration.ofNanos(now - start), target.acknowledged());
      clock.parkUntil(now + POLL_NANOS);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
    for (Future<?> filler : filling) {
      get(filler);
    }
  }

  private Future<?> start(ExecutorService threads, Worker worker, Window window) {
    return threads.submit(() -> {
      worker.work(window, clock);
      return null;
    });
  }

  /** Waits for the end of a phase, and fails immediately if a worker fails. */
  private void awaitPhase(String phase, long from, long until, List<Future<?>> working)
      throws InterruptedException {
    watcher.phase(phase, Duration.ofNanos(until - from));
    long now = clock.nanoTime();
    while (now - until < 0) {
      clock.parkUntil(Math.min(until, now + POLL_NANOS));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      for (Future<?> worker : working) {
        if (worker.isDone()) {
          get(worker);
        }
      }
      now = clock.nanoTime();
      watcher.at(Duration.ofNanos(now - from), target.acknowledged());
    }
  }

  private static void get(Future<?> worker) throws InterruptedException {
    try {
      worker.get();
    } catch (ExecutionException failure) {
      throw new IllegalStateException("load: " + failure.getCause(), failure.getCause());
    }
  }

  private Sample sample() {
    ServerFigures servers = target.figures();
    return new Sample(
        clock.nanoTime(), target.acknowledged(), process.getProcessCpuTime(), servers);
  }

  private LoadReport report(Sample begin, Sample end, @Nullable Verification verification) {
    long acknowledged = end.acknowledged() - begin.acknowledged();
    return new LoadReport(
        (end.nanos() - begin.nanos()) / NANOS,
        acknowledged,
        senders.stream().mapToLong(Sender::unsent).sum(),
        outcomes.acknowledgements().millis(50),
        outcomes.acknowledgements().millis(99),
        outcomes.acknowledgements().millis(99.9),
        perIncrement(begin.servers().cpuNanos(), end.servers().cpuNanos(), acknowledged),
        perIncrement((double) begin.driverCpuNanos(), (double) end.driverCpuNanos(), acknowledged),
        perIncrement(begin.servers().receivedBytes(), end.servers().receivedBytes(), acknowledged),
        perIncrement(begin.servers().journalBytes(), end.servers().journalBytes(), acknowledged),
        outcomes.reads().count(),
        outcomes.reads().millis(50),
        outcomes.reads().millis(99),
        outcomes.visibilities().millis(50),
        outcomes.visibilities().millis(99),
        outcomes.errors(),
        verification);
  }

  private static @Nullable Double perIncrement(
      @Nullable Double before, @Nullable Double after, long increments) {
    return before == null || after == null || increments == 0
        ? null
        : (after - before) / increments;
  }
}
