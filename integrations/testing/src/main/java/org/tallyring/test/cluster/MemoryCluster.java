package org.tallyring.test.cluster;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.node.ProcessMetrics;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;

/**
 * A real shard and aggregator on in-memory coordination and journals. ZooKeeper and a bookie would
 * take longer to start than both servers.
 */
final class MemoryCluster implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(MemoryCluster.class);

  /** Explicitly IPv4, because Java's loopback address may be IPv6. */
  static final String HOST = "127.0.0.1";

  /** Each range adds a few milliseconds to startup, and tests have few keys. */
  private static final int RANGES = 4;

  private static final int READY_TIMEOUT_SECONDS = 120;

  private final int port;
  private final PrometheusMeterRegistry metrics = ProcessMetrics.registry();

  /** The started components, newest first, which is the order in which they are stopped. */
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  private MemoryCluster(int port) {
    this.port = port;
  }

  /** Starts a cluster, and returns when it accepts writes and serves reads. */
  static MemoryCluster start(
      int port, InMemoryCluster cluster, RangeJournals journals, SnapshotArchive snapshots) {
    MemoryCluster started = new MemoryCluster(port);
    try {
      started.startAll(cluster, journals, snapshots);
      return started;
    } catch (IOException e) {
      started.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      started.close();
      throw e;
    }
  }

  private void startAll(InMemoryCluster cluster, RangeJournals journals, SnapshotArchive snapshots)
      throws IOException {
    Coordination coordination = cluster.connect(RANGES);
    parts.push(coordination);
    parts.push(
        ShardServer.start(
            shardSettings(),
            coordination,
            journals,
            snapshots,
            ShardClock.trusting(InstantSource.system()),
            metrics));
    AggregatorServer aggregator =
        AggregatorServer.start(aggregatorConfig(), StateMemory.ofProcess()::warning);
    parts.push(aggregator);
    aggregator.complete().copy().orTimeout(READY_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  private AggregatorConfig aggregatorConfig() {
    return new AggregatorConfig(
        HOST, port, List.of(HOST + ":" + (port + 1)), InstantSource.system(), metrics);
  }

  private ShardServerSettings shardSettings() {
    return new ShardServerSettings(
        "test",
        "shard-1",
        HOST,
        port + 1,
        1,
        "",
        Runtime.getRuntime().availableProcessors(),
        RangeSettings.DEFAULT,
        1,
        Duration.ZERO,
        ControllerSettings.DEFAULT_MOVES_AT_ONCE);
  }

  @Override
  public void close() {
    while (!parts.isEmpty()) {
      stop(parts.pop());
    }
  }

  private static void stop(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      log.error("A part of the cluster did not stop cleanly", e);
    }
  }
}
