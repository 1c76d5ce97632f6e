package org.tallyring.systemtests.chaos;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Figures;

/**
 * Injects faults one at a time under load, and checks the results with the {@link Oracle}. Not
 * thread-safe.
 *
 * <p>The seed determines the faults, their targets and durations, and the traffic. It does not
 * determine their interleaving, so reproducing a failure may take several runs with its seed.
 */
public final class ChaosRun implements AutoCloseable {

  /** The worst write gap of each injection of one fault. */
  private static final class FaultStats {
    private final List<Long> gapsMillis = new ArrayList<>();

    private int times() {
      return gapsMillis.size();
    }

    private long worstGapMillis() {
      return Collections.max(gapsMillis);
    }
  }

  /** A range without an acknowledgement for this long is unserved: normal waits are shorter. */
  private static final Duration UNSERVED_AFTER = Duration.ofMinutes(1);

  private static final Duration WARM_GAP = Duration.ofSeconds(2);
  private static final Duration WARM_PERIOD = Duration.ofSeconds(8);
  private static final Duration WARM_UP_TIMEOUT = Duration.ofMinutes(4);

  private final ProcessCluster cluster;
  private final Workload load;
  private final SentJournal journal;
  private final String namespace;
  private final long seed;
  private final Random random;
  private final Stage stage;
  private final AlertCheck alerts;
  private final OutageCheck health;
  private final RankingReads rankings;
  private final Map<Fault, FaultStats> faultStats = new EnumMap<>(Fault.class);
  private Duration quietPeriod = Duration.ZERO;

  /** The default allows for a machine that other tests saturate. */
  private Duration gapMargin = Duration.ofMinutes(1);

  private Duration restartGapMargin = gapMargin;
  private Consumer<Runnable> aroundFullDisks = Runnable::run;

  private final List<String> differences = new ArrayList<>();

  /** The maximum over all comparisons. */
  private long lost;

  private long doubled;
  private int checkedOutages;

  /**
   * Creates a run. The load must already be running.
   *
   * @param disks the bookie disks that faults can fill; may be empty
   */
  public ChaosRun(
      ProcessCluster cluster,
      Workload load,
      SentJournal journal,
      String namespace,
      List<SmallDisk> disks,
      long seed) {
    this.cluster = cluster;
    this.load = load;
    this.journal = journal;
    this.namespace = namespace;
    this.seed = seed;
    random = new Random(seed);
    stage = new Stage(cluster, load, disks, random);
    stage.recover();
    alerts = new AlertCheck(cluster);
    health = new OutageCheck(cluster.aggregators(), load::now);
    rankings = load.readRankings(seed);
    load.startCombinedReads(/* severalKeys= */ true);
    Figures.print(
        "before the first fault: worst write gap %d ms", load.gaps().takeWorst().millis());
  }

  /**
   * Sets the quiet period before each fault, counted from when the shards are balanced. Zero also
   * skips the wait for balance, so that faults can hit ranges during a hand-off.
   */
  public void quietPeriod(Duration time) {
    quietPeriod = time;
  }

  /**
   * Sets the longest write gap for a fault of one machine. Other faults add their duration.
   *
   * @param afterRestart applies instead if the fault restarts most machines
   */
  public void gapMargins(Duration margin, Duration afterRestart) {
    gapMargin = margin;
    restartGapMargin = afterRestart;
  }

  /** Sets what runs each fault that fills disks, for writers that must not be rejected. */
  public void aroundFullDisks(Consumer<Runnable> runner) {
    aroundFullDisks = runner;
  }

  /**
   * Waits until no write has been slow for a while. Until then, a write gap would measure the JIT
   * compilers of the new servers and of the test, and not the fault.
   */
  public void awaitWarm() {
    await("writes at a normal latency")
        .pollDelay(WARM_PERIOD)
        .pollInterval(WARM_PERIOD)
        .atMost(WARM_UP_TIMEOUT)
        .until(() -> load.gaps().takeWorst().millis() < WARM_GAP.toMillis());
  }

  /** Waits until the shards are balanced, and then for the quiet period. */
  public void awaitBalanced() {
    stage.awaitBalanced(quietPeriod);
  }

  /** Injects a fault and waits until the cluster has recovered. */
  public void inject(Fault fault) {
    if (!stage.allows(fault)) {
      throw new IllegalArgumentException(
          "fault: " + fault.text() + " (expected: one that is possible here)");
    }
    if (!quietPeriod.isZero()) {
      stage.awaitBalanced(quietPeriod);
      load.gaps().takeWorst();
    }
    long startNanos = load.now();
    Instant at = Instant.now();
    long succeededBefore = load.successfulReads();
    long failedBefore = load.failedReads();
    long stale = load.staleReads();
    stage.takeFaultDuration();
    Figures.print("fault %d at %s: %s", faults() + 1, at, fault.text());
    try {
      Consumer<Runnable> surrounding = fault.fillsDisks() ? aroundFullDisks : Runnable::run;
      load.expectFullDisks(fault.fillsDisks());
      surrounding.accept(() -> {
        fault.inject(stage);
        stage.recover();
      });
      load.expectFullDisks(false);
    } catch (RuntimeException | AssertionError failed) {
      throw recoveryFailure(fault, startNanos, failed);
    }
    WriteGaps.Gap gap = load.gaps().takeWorst();
    faultStats.computeIfAbsent(fault, first -> new FaultStats()).gapsMillis.add(gap.millis());
    Duration margin = fault.restartsMostMachines() ? restartGapMargin : gapMargin;
    Duration excused = fault.sparesMostMachines() ? Duration.ZERO : stage.takeFaultDuration();
    long bound = excused.plus(margin).toMillis();
    if (gap.millis() > bound) {
      report(
          "%s at %s: write gap of %s (expected: at most %d ms)"
              .formatted(fault.text(), at, gap.since(startNanos), bound));
    }
    Figures.print(
        "%s at %s: %d ms, worst write gap %s, bound %d ms, reads: %d succeeded, %d failed, %d stale",
        fault.text(),
        at,
        (load.now() - startNanos) / 1_000_000,
        gap.since(startNanos),
        bound,
        load.successfulReads() - succeededBefore,
        load.failedReads() - failedBefore,
        load.staleReads() - stale);
    checkOutages();
  }

  private void checkOutages() {
    List<WriteGaps.Gap> outages = load.gaps().outages();
    health
        .unreported(outages.subList(checkedOutages, outages.size()))
        .forEach(gap -> report("health did not report a write gap of " + gap.since(0)));
    checkedOutages = outages.size();
  }

  /**
   * Reports a fault from which the cluster did not recover. Unserved ranges cannot be compared, so
   * all their acknowledged increments count as lost.
   */
  private AssertionError recoveryFailure(Fault fault, long startNanos, Throwable cause) {
    long now = load.now();
    int[] silent = load.gaps().silentSince(Math.max(startNanos, now - UNSERVED_AFTER.toNanos()));
    faultStats
        .computeIfAbsent(fault, first -> new FaultStats())
        .gapsMillis
        .add((now - startNanos) / 1_000_000);
    lost = Math.max(lost, load.acknowledgedIn(Arrays.stream(silent)));
    printSummary(faults(), load.acknowledged());
    return new AssertionError(
        "fault: %s, seed %d, ranges without a recent acknowledgement: %s"
            .formatted(fault.text(), seed, Arrays.toString(silent)),
        cause);
  }

  /** The number of faults injected so far. */
  public int faults() {
    return faultStats.values().stream().mapToInt(FaultStats::times).sum();
  }

  /** Injects each fault once, in random order. */
  public void injectEach(List<Fault> faults) {
    List<Fault> shuffled = new ArrayList<>(faults);
    Collections.shuffle(shuffled, random);
    shuffled.forEach(this::inject);
  }

  /** Those of the faults that are possible here, and have not been injected yet. */
  public List<Fault> missing(List<Fault> faults) {
    return faults.stream()
        .filter(fault -> stage.allows(fault) && !faultStats.containsKey(fault))
        .toList();
  }

  /** Injects a random fault, by weight. No fault is repeated while another one is missing. */
  public void injectAny(List<Fault> faults) {
    List<Fault> missing = missing(faults);
    List<Fault> possible =
        missing.isEmpty() ? faults.stream().filter(stage::allows).toList() : missing;
    if (possible.isEmpty()) {
      throw new IllegalArgumentException("faults: " + faults + " (expected: some possible here)");
    }
    int draw = random.nextInt(possible.stream().mapToInt(Fault::weight).sum());
    int next = 0;
    while (draw >= possible.get(next).weight()) {
      draw -= possible.get(next).weight();
      next++;
    }
    inject(possible.get(next));
  }

  /**
   * Pauses the load, then compares the counts and rankings with the sent increments and each
   * range's state with a journal replay. Records and prints the differences.
   */
  public Verdict compare(String when) {
    load.settle();
    Instant settledAt = Instant.now();
    long startNanos = load.now();
    long combinedBefore = load.successfulCombinedReads();
    Verdict verdict =
        Oracle.compare(journal, new ClusterCounts(load.client(), cluster.api(), namespace));
    verdict.differences().forEach(difference -> report(when + ": " + difference));
    Replays.differences(cluster.api()).forEach(difference -> report(when + ": " + difference));
    alerts.differences().forEach(difference -> report(when + ": " + difference));
    rankings.awaitFresh(settledAt);
    await("combined reads")
        .atMost(UNSERVED_AFTER)
        .until(() -> load.successfulCombinedReads() > combinedBefore);
    lost = Math.max(lost, verdict.lost());
    doubled = Math.max(doubled, verdict.doubled());
    load.takeUnexpectedRejections()
        .forEach((reason, count) -> report(when + ": " + count + " rejections with " + reason));
    Figures.print(
        "%s: compared %d increments in %d ms: in doubt %d, lost %d, doubled %d",
        when,
        verdict.increments(),
        (load.now() - startNanos) / 1_000_000,
        verdict.inDoubt(),
        verdict.lost(),
        verdict.doubled());
    return verdict;
  }

  private void report(String difference) {
    System.out.println("difference: " + difference);
    differences.add(difference);
  }

  /**
   * Compares, kills and restarts the whole cluster, compares again, and prints the summary.
   *
   * @return the differences found during the run
   */
  public List<String> finish() {
    compare("at the end");
    stage.killCluster();
    cluster.startAll();
    Verdict after = compare("after the restart");
    differences.addAll(load.wrongReads());
    differences.addAll(rankings.differences());
    faultStats.forEach((fault, stats) ->
        Figures.print(
            "%s: happened %d times, write gaps %s ms",
            fault.text(), stats.times(), stats.gapsMillis.stream().sorted().toList()));
    Figures.print(
        "not injected: %s",
        Arrays.stream(Fault.values())
            .filter(fault -> !faultStats.containsKey(fault))
            .map(Fault::text)
            .toList());
    Figures.print(
        "reads: %d succeeded, %d failed; %d combined reads, %d direct reads from shards and %d rankings succeeded",
        load.successfulReads(),
        load.failedReads(),
        load.successfulCombinedReads(),
        load.successfulShardReads(),
        rankings.responses());
    List<WriteGaps.Gap> outages = load.gaps().outages();
    List<WriteGaps.Gap> unreported = health.unreported(outages);
    checkOutages();
    Figures.print(
        "alerts: %d crossings; write outages of a range: %d, not reported by health: %d",
        alerts.crossings(), outages.size(), unreported.size());
    printSummary(faults() + 1, after.increments());
    return List.copyOf(differences);
  }

  @Override
  public void close() {
    rankings.close();
    health.close();
    alerts.close();
  }

  private void printSummary(int faults, long increments) {
    long gap = faultStats.values().stream().mapToLong(FaultStats::worstGapMillis).max().orElse(0);
    System.out.println(
        String.format(
            Locale.ROOT,
            "chaos: seed=%d faults=%d increments=%d lost=%d doubled=%d worst_write_gap_ms=%d"
                + " stale=%d",
            seed,
            faults,
            increments,
            lost,
            doubled,
            gap,
            load.staleReads()));
  }
}
