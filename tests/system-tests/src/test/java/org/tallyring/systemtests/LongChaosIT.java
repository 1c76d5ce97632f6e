package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.ChaosRun;
import org.tallyring.systemtests.chaos.DecidingWrites;
import org.tallyring.systemtests.chaos.Fault;
import org.tallyring.systemtests.chaos.GeneratedTraffic;
import org.tallyring.systemtests.chaos.IdleTenants;
import org.tallyring.systemtests.chaos.MixedTraffic;
import org.tallyring.systemtests.chaos.MovingProducts;
import org.tallyring.systemtests.chaos.PartialRequests;
import org.tallyring.systemtests.chaos.RecoveredRows;
import org.tallyring.systemtests.chaos.ReplayedTraffic;
import org.tallyring.systemtests.chaos.RestBatches;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.SingleCalls;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.chaos.Traffic;
import org.tallyring.systemtests.chaos.Workload;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Injects every fault once, and then random ones until a configurable time is over. Run by the
 * Maven profile {@code soak}, with the properties in {@code docs/internals/fault-testing.md}.
 */
@Tag(Tier.SOAK)
final class LongChaosIT {

  private static final String NAMESPACE = "shop";
  private static final Duration COMPARISON_INTERVAL = Duration.ofMinutes(5);
  private static final Duration GAP_MARGIN = Duration.ofSeconds(10);

  /**
   * The ranges of three machines recover instead of those of one. Before that, a new controller can
   * wait 5 s for missing shards, and a range that found too few bookies 5 s for its retry.
   */
  private static final Duration RESTART_GAP_MARGIN = GAP_MARGIN.multipliedBy(3).plusSeconds(5 + 5);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  @Timeout(value = 2, unit = TimeUnit.DAYS)
  void everyIncrementCountsOnceDespiteFaults() {
    long seed = Seed.get();
    Duration duration = Duration.parse(System.getProperty("chaos.duration", "PT1H"));
    List<Fault> faults = new ArrayList<>(Fault.parse(System.getProperty("chaos.faults", "")));
    String skipped = System.getProperty("chaos.skip", "");
    if (!skipped.isEmpty()) {
      faults.removeAll(Fault.parse(skipped));
    }
    int count = Integer.getInteger("chaos.count", Integer.MAX_VALUE);
    Duration quietPeriod = Duration.parse(System.getProperty("chaos.calm", "PT0S"));
    int rate = Integer.getInteger("chaos.rate", 1_000);
    Map<String, Path> directories = new LinkedHashMap<>();
    List<SmallDisk> disks = new ArrayList<>();
    if (faults.contains(Fault.DISK_FULL) || faults.contains(Fault.CACHE_DISK_FULL)) {
      for (int i = 1; i <= ProcessCluster.BOOKIES; i++) {
        String bookie = "bookie-" + i;
        SmallDisk.mount()
            .ifPresent(disk -> {
              disks.add(disk);
              directories.put(bookie, disk.directory().resolve("data"));
              directories.putIfAbsent(ProcessCluster.CACHES, disk.directory().resolve("caches"));
            });
      }
    }
    try (ProcessCluster cluster = start(directories);
        IdleTenants tenants = new IdleTenants(cluster.aggregators(), seed);
        SentJournal journal = new SentJournal(processes.directory().resolve("sent.tsv"));
        Workload load = Workload.on(cluster, NAMESPACE, journal, traffic(seed), seed, rate);
        PartialRequests partial = new PartialRequests(cluster.api(), seed);
        SingleCalls single = new SingleCalls(cluster.aggregators(), seed);
        RecoveredRows recovered = new RecoveredRows(cluster.api(), seed);
        RestBatches batches = new RestBatches(cluster.aggregators(), seed);
        DecidingWrites deciding = new DecidingWrites(cluster, seed);
        MovingProducts moving = new MovingProducts(cluster, seed);
        ChaosRun run = new ChaosRun(cluster, load, journal, NAMESPACE, disks, seed)) {
      run.quietPeriod(quietPeriod);
      run.gapMargins(GAP_MARGIN, RESTART_GAP_MARGIN);
      run.aroundFullDisks(fault -> deciding.suspendDuring(() -> moving.suspendDuring(fault)));
      run.awaitWarm();
      long end = System.nanoTime() + duration.toNanos();
      BooleanSupplier continues =
          () -> (System.nanoTime() < end || !run.missing(faults).isEmpty()) && run.faults() < count;
      String first = System.getProperty("chaos.first", "");
      if (!first.isEmpty()) {
        Fault.parse(first).stream()
            .takeWhile(next -> continues.getAsBoolean())
            .forEach(run::inject);
      }
      long comparedAt = System.nanoTime();
      while (continues.getAsBoolean()) {
        if (System.nanoTime() - comparedAt >= COMPARISON_INTERVAL.toNanos()) {
          run.compare("during the run");
          load.start();
          comparedAt = System.nanoTime();
        }
        run.injectAny(faults);
      }
      List<String> differences = run.finish();
      assertAll(
          () -> assertThat(differences).as("differences (seed %d)", seed).isEmpty(),
          partial::finish,
          single::finish,
          recovered::finish,
          batches::finish,
          deciding::finish,
          moving::finish,
          tenants::finish);
    } finally {
      disks.forEach(SmallDisk::close);
    }
  }

  private static ProcessCluster start(Map<String, Path> directories) {
    String layout = System.getProperty("chaos.layout", "nodes");
    int ranges = Integer.getInteger("chaos.ranges", ProcessCluster.RANGES);
    return switch (layout) {
      case "nodes" -> ProcessCluster.startNodes(processes, directories, ranges);
      case "five-nodes" -> ProcessCluster.startFiveNodes(processes, directories, ranges);
      case "roles" -> ProcessCluster.startWithEnsemble(processes, directories, ranges);
      default ->
          throw new IllegalArgumentException(
              "chaos.layout: " + layout + " (expected: nodes, five-nodes or roles)");
    };
  }

  private static Traffic traffic(long seed) {
    String name = System.getProperty("chaos.traffic", "generated");
    return switch (name) {
      case "generated" -> new GeneratedTraffic(seed);
      case "higgs" -> {
        PublicDataSet.assumePresent();
        yield new ReplayedTraffic();
      }
      case "both" -> {
        PublicDataSet.assumePresent();
        yield new MixedTraffic(new GeneratedTraffic(seed), ReplayedTraffic.upToNow());
      }
      default ->
          throw new IllegalArgumentException(
              "chaos.traffic: " + name + " (expected: generated, higgs or both)");
    };
  }
}
