package org.tallyring.node;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.node.zookeeper.LocalZooKeeper;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.HistoryCacheSettings;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;

/**
 * Runs a whole cluster in one JVM: ZooKeeper, one bookie, shards and an aggregator. The code is the
 * same as in a multi-process cluster.
 *
 * <p>There is one replica. Acknowledged increments are fsynced, so they survive a process or
 * operating system crash, but not the loss of the disk.
 */
public final class StandaloneCluster implements AutoCloseable {

  /** The cluster name under which the data is stored. */
  public static final String CLUSTER = "standalone";

  /**
   * All sessions end together with ZooKeeper, so nothing waits for this timeout. It is long because
   * each client pings three times per timeout, which is much of an idle cluster's work.
   */
  private static final int SESSION_TIMEOUT_MILLIS = 30_000;

  private static final int TICK_MILLIS = 2_000;
  private static final Duration REJOIN_GRACE = Duration.ofSeconds(5);
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(10);

  /**
   * A standalone has no configuration file. Tests set this to get history files from small data.
   */
  private static final long HEAD_BYTES = Long.getLong("tally.history.head-bytes", 0);

  private final StandaloneSettings settings;
  private final ServerGroup servers;
  private int ranges;

  private StandaloneCluster(StandaloneSettings settings) {
    this.settings = settings;
    servers = new ServerGroup(() -> ProcessMetrics.registry(settings.data()));
  }

  /**
   * Starts a cluster; returns when every range is served and the aggregator has collected all of
   * them.
   *
   * @throws IOException if the data directory or a port cannot be used, or the cluster does not
   *     become ready; what was started is stopped again
   */
  public static StandaloneCluster start(StandaloneSettings settings) throws IOException {
    StandaloneCluster cluster = new StandaloneCluster(settings);
    try {
      cluster.startAll();
      return cluster;
    } catch (IOException | RuntimeException e) {
      cluster.servers.closeQuietly();
      throw e;
    }
  }

  private void startAll() throws IOException {
    DataDirectory data = servers.closeOnStop(DataDirectory.lock(settings.data()));
    servers.startAggregator(this::aggregatorConfig, () -> true);
    LocalZooKeeper zooKeeper =
        LocalZooKeeper.start(
            data.zooKeeper(),
            StandaloneAddress.LOOPBACK_HOST,
            settings.port() + StandaloneSettings.ZOOKEEPER_PORT_OFFSET,
            TICK_MILLIS);
    servers.add(zooKeeper);
    zooKeeper.endSessions();
    String connect = StandaloneAddress.LOOPBACK.local(zooKeeper.port());
    List<CompletableFuture<Coordination>> coordinations = new ArrayList<>();
    for (int i = 1; i <= settings.shards(); i++) {
      // Each shard has its own session for membership and the controller election.
      coordinations.add(servers.async(() -> join(connect)));
    }
    JournalBookie bookie;
    try {
      bookie =
          servers.startBookie(
              BookieSettings.embedded(data.bookie(), connect, settings.reserveBytes()));
    } finally {
      // The sessions must also be closed if the bookie rejects ZooKeeper's data.
      coordinations.forEach(coordination -> servers.closeOnStop(coordination.join()));
    }
    BookKeeperJournals journals =
        BookKeeperJournals.connect(
            JournalSettings.defaults(CLUSTER, connect)
                .withSingleMachine(true)
                .withHistoryCache(
                    new HistoryCacheSettings(
                        settings.data(), HistoryCacheSettings.DEFAULT.maxBytes()))
                .withRetention(settings.journalRetention())
                .withZooKeeperSessionTimeout(Duration.ofMillis(SESSION_TIMEOUT_MILLIS)),
            coordinations.get(0).join().ranges(),
            servers.clock(),
            bookie);
    servers.closeOnStop(journals);
    ranges = coordinations.get(0).join().watch().view().config().getRangeCount();
    List<ShardServer> shards = new ArrayList<>();
    for (int i = 1; i <= settings.shards(); i++) {
      shards.add(servers.startShard(shardSettings(i), coordinations.get(i - 1).join(), journals));
    }
    ShardServer.connectColocated(shards);
    journals.register(servers.metrics());
    awaitReady();
  }

  /**
   * Completes exceptionally when the bookie or ZooKeeper has failed. The cluster cannot accept
   * writes after that, so the process must end. The exception's message says what to do.
   */
  public CompletableFuture<Void> failure() {
    return servers.failure();
  }

  private Coordination join(String zooKeeper) {
    return CuratorCoordination.connect(
        new CoordinationSettings(zooKeeper, CLUSTER, SESSION_TIMEOUT_MILLIS, settings.ranges()));
  }

  private AggregatorConfig aggregatorConfig(PrometheusMeterRegistry metrics) {
    List<String> seeds = new ArrayList<>();
    for (int i = 1; i <= settings.shards(); i++) {
      seeds.add(settings.address().advertised() + ":" + (settings.port() + i));
    }
    return new AggregatorConfig(
        settings.address().listen(),
        settings.port(),
        seeds,
        servers.clock(),
        metrics,
        settings.sites(),
        settings.security(),
        ServerLimits.DEFAULT);
  }

  private ShardServerSettings shardSettings(int number) {
    return new ShardServerSettings(
        CLUSTER,
        "shard-" + number,
        settings.address().advertised(),
        settings.address().listen(),
        settings.port() + number,
        1,
        "",
        eventLoopsPerShard(),
        new RangeSettings(
            RangeSettings.DEFAULT.snapshotBytes(),
            RangeSettings.DEFAULT.snapshotEntries(),
            RangeSettings.DEFAULT.inFlightBytes(),
            HEAD_BYTES),
        settings.shards(),
        REJOIN_GRACE,
        ControllerSettings.DEFAULT_MOVES_AT_ONCE,
        ShardServerSettings.DEFAULT_COPY_BYTES_PER_SECOND,
        /* failureTimeout= */ Duration.ZERO,
        settings.security(),
        ServerLimits.DEFAULT,
        settings.maxExportedMetrics(),
        StorageFormat.LATEST,
        ReplicaSetting.DEFAULT,
        ShardServerSettings.NodeRoles.NONE);
  }

  /** The shards share the cores, so together they have about one event loop per core. */
  private int eventLoopsPerShard() {
    int cores = Runtime.getRuntime().availableProcessors();
    return (cores + settings.shards() - 1) / settings.shards();
  }

  private void awaitReady() throws IOException {
    try {
      CompletableFuture.anyOf(servers.connectAggregator(), failure())
          .get(READY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      // Without the cause, which has no message and would be shown instead of this one.
      throw new IOException(
          "the cluster is not ready after "
              + READY_TIMEOUT.toMinutes()
              + " minutes; see the log above");
    } catch (ExecutionException e) {
      throw new IOException("the cluster failed to start", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the cluster was interrupted while starting", e);
    }
  }

  /** Returns the number of ranges, which was fixed when the cluster was created. */
  public int ranges() {
    return ranges;
  }

  /** Returns the aggregator's address as {@code host:port}. */
  public String server() {
    return settings.address().local(settings.port());
  }

  /** Lets the calls in flight finish, unless the storage has failed. */
  @Override
  public void close() {
    if (!failure().isDone()) {
      servers.aggregator().drain();
    }
    servers.closeQuietly();
  }
}
