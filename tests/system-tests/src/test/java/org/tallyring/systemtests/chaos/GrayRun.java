package org.tallyring.systemtests.chaos;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.tallyring.systemtests.chaos.ObserverProgram.Gaps;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.Processes;

/**
 * Injects gray faults one at a time, and requires progress during each. Afterwards it compares
 * every count. Not thread-safe.
 */
public final class GrayRun implements AutoCloseable {

  private static final long CALM_GAP_MILLIS = 2_000;
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  /** Auto-recovery may take minutes to restore the replicas, and the disk is not the cluster's. */
  private static final List<String> HARMLESS = List.of("UNDER_REPLICATED", "DISK_LOW");

  private final GrayCluster cluster;
  private final long seed;
  private final Random random;
  private final long maxGapMillis;

  /**
   * Starts the cluster and the load, or skips the test.
   *
   * @param maxGap the longest time without an acknowledged write or a complete top K
   */
  public GrayRun(Processes processes, long seed, Duration maxGap) throws IOException {
    cluster = new GrayCluster(processes, seed);
    this.seed = seed;
    random = new Random(seed);
    maxGapMillis = maxGap.toMillis();
    awaitBalanced();
  }

  /** Waits until no request has been slow for this long. */
  public void awaitCalm(Duration time) throws IOException {
    cluster.takeGaps();
    await("requests at a normal latency")
        .pollDelay(time)
        .pollInterval(time)
        .atMost(RECOVERY_TIMEOUT.plus(time))
        .until(() -> longest(cluster.takeGaps(), GrayCluster.NODES) < CALM_GAP_MILLIS);
  }

  /**
   * Injects a fault, repairs it, and checks the cluster.
   *
   * @param atLeader whether it hits the node of ZooKeeper's leader
   * @param time must exceed the allowed gap, so that waiting for the repair fails the test
   */
  public void survive(GrayFault fault, boolean atLeader, Duration time) throws IOException {
    assertThat(time.toMillis()).as("the length of a fault").isGreaterThan(maxGapMillis);
    String leader = cluster.leader();
    List<String> peers = new ArrayList<>(GrayCluster.NODES);
    peers.remove(leader);
    Collections.shuffle(peers, random);
    peers.add(leader);
    String node = peers.remove(atLeader ? 2 : 0);
    List<String> sound = fault.sound(peers);

    Figures.print("%s at %s, with the leader %s, at %s", fault, node, leader, Instant.now());
    Gaps during;
    JsonNode status;
    List<String> exited;
    try {
      fault.inject(cluster, node, peers, time);
      during = cluster.takeGaps();
      status = cluster.status(sound.get(0));
    } finally {
      cluster.repair();
      exited = cluster.restartExited();
    }
    awaitBalanced();
    assertThat(cluster.differences()).as("differences (seed %d)", seed).isEmpty();
    Gaps after = cluster.takeGaps();

    Figures.print(
        "%s: longest gap %d ms, and %d ms after the repair",
        fault, longest(during, sound), longest(after, sound));
    assertThat(longest(during, sound)).as("%s", during).isLessThan(maxGapMillis);
    assertThat(longest(after, sound)).as("after the repair: %s", after).isLessThan(maxGapMillis);
    assertThat(exited).as("the nodes that have exited").isEmpty();
    assertThat(sound)
        .as("a sound node passes its health check: %s", during)
        .allMatch(host -> requireNonNull(during.nodes().get(host)).health() < maxGapMillis);
    if (!fault.affectsClientLink()) {
      assertThat(during.nodes().values())
          .as("a node that cannot serve fails its health check")
          .allMatch(gaps -> gaps.whileHealthy() < maxGapMillis);
    }
    if (fault.isReported()) {
      assertThat(problems(status)).as("the problems in %s", status).isNotEmpty();
    }
  }

  /** The longest gap of the Java clients, or of the REST callers of these nodes. */
  private static long longest(Gaps gaps, List<String> nodes) {
    return nodes.stream()
        .map(node -> requireNonNull(gaps.nodes().get(node)))
        .mapToLong(node -> Math.max(node.write(), node.ranking()))
        .reduce(gaps.client(), Math::max);
  }

  private void awaitBalanced() {
    await("a balanced cluster")
        .pollInterval(Duration.ofSeconds(1))
        .atMost(RECOVERY_TIMEOUT)
        .untilAsserted(() -> {
          for (String node : GrayCluster.NODES) {
            JsonNode status = cluster.status(node);
            assertThat(status.path("nodes").findValuesAsText("state"))
                .containsExactly("up", "up", "up");
            assertThat(status.path("ranges_to_move").asInt()).isZero();
            assertThat(problems(status)).isEmpty();
          }
        });
  }

  private static List<String> problems(JsonNode status) {
    return Streams.stream(status.path("problems"))
        .filter(problem -> !problem.path("severity").asText().equals("notice"))
        .map(problem -> problem.path("code").asText())
        .filter(code -> !HARMLESS.contains(code))
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
