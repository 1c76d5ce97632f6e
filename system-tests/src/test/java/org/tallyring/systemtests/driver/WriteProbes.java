package org.tallyring.systemtests.driver;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.Topology;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Measures write stalls by incrementing one key in each range of a shard every 50 ms, through the
 * client library. Each key has at most one write in flight, so the longest interval between its
 * acknowledgements is its range's stall, overestimated by up to 50 ms.
 */
public final class WriteProbes implements AutoCloseable {

  private static final String METRIC = "clicks";
  private static final Duration PERIOD = Duration.ofMillis(50);

  private final TallyringClient client;
  private final List<Probe> probes = new ArrayList<>();
  private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

  /**
   * Starts writing.
   *
   * @param servers the bootstrap servers
   * @param namespace must have the metric {@code clicks}
   * @param owner the shard whose ranges in {@code topology} are probed
   */
  public WriteProbes(List<String> servers, String namespace, Topology topology, String owner) {
    client = TallyringClient.builder().servers(servers).namespace(namespace).build();
    for (String key : keysOf(namespace, topology, owner)) {
      probes.add(new Probe(key));
    }
    ticks.scheduleAtFixedRate(
        () -> probes.forEach(Probe::write), 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static List<String> keysOf(String namespace, Topology topology, String owner) {
    Set<Integer> wanted = new HashSet<>();
    for (RangeOwnership range : topology.getRangesList()) {
      if (range.getOwner().equals(owner)) {
        wanted.add(range.getRangeId());
      }
    }
    RangeTable table = new RangeTable(topology.getRangeCount());
    KeyHash hash = new KeyHash(namespace);
    List<String> keys = new ArrayList<>();
    for (int i = 0; !wanted.isEmpty(); i++) {
      String key = "probe-" + i;
      if (wanted.remove(table.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))))) {
        keys.add(key);
      }
    }
    return keys;
  }

  /** The writes to one key. */
  private final class Probe {
    private final String key;
    private boolean inFlight;
    private long acknowledged;
    private long lastAt = System.nanoTime();
    private long longestGap;
    private @Nullable Throwable failure;

    Probe(String key) {
      this.key = key;
    }

    synchronized void write() {
      if (!inFlight && failure == null) {
        inFlight = true;
        client
            .recordAsync(Increment.of(METRIC, key))
            .whenComplete((result, failed) -> onComplete(failed));
      }
    }

    private synchronized void onComplete(@Nullable Throwable failed) {
      inFlight = false;
      if (failed == null) {
        acknowledged++;
        long now = System.nanoTime();
        longestGap = Math.max(longestGap, now - lastAt);
        lastAt = now;
      } else {
        failure = failed;
      }
    }

    private synchronized void resetGaps() {
      longestGap = 0;
    }

    private synchronized long longestGapMillis() {
      return longestGap / 1_000_000;
    }

    private synchronized boolean wasAcknowledgedAfter(long nanoTime) {
      return lastAt - nanoTime > 0;
    }
  }

  /** The number of probed ranges. */
  public int ranges() {
    return probes.size();
  }

  /** Resets the longest gaps. A gap in progress still counts from its start. */
  public void resetGaps() {
    probes.forEach(Probe::resetGaps);
  }

  /** The longest gap of each range, in ascending order. */
  public List<Long> gapsMillis() {
    return probes.stream().map(Probe::longestGapMillis).sorted().toList();
  }

  /** Whether every range has acknowledged a write after {@code nanoTime}. */
  public boolean allAcknowledgedAfter(long nanoTime) {
    return probes.stream().allMatch(probe -> probe.wasAcknowledgedAfter(nanoTime));
  }

  /** The number of acknowledged writes over all ranges. */
  public long acknowledged() {
    long sum = 0;
    for (Probe probe : probes) {
      synchronized (probe) {
        sum += probe.acknowledged;
      }
    }
    return sum;
  }

  /**
   * Stops writing, and describes failed writes and keys whose count differs from their number of
   * acknowledgements.
   */
  public List<String> finish() {
    stopTicks();
    client.flush();
    List<String> wrong = new ArrayList<>();
    for (Probe probe : probes) {
      synchronized (probe) {
        long counted = client.count(METRIC, probe.key);
        if (probe.failure != null || probe.inFlight || counted != probe.acknowledged) {
          wrong.add(
              String.format(
                  "%s: counted %d, acknowledged %d, failure %s",
                  probe.key, counted, probe.acknowledged, probe.failure));
        }
      }
    }
    return wrong;
  }

  private void stopTicks() {
    ticks.shutdown();
    try {
      if (!ticks.awaitTermination(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new AssertionError("probes: still writing after 10 s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  @Override
  public void close() {
    ticks.shutdownNow();
    client.close();
  }
}
