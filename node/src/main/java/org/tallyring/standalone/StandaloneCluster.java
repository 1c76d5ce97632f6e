package org.tallyring.standalone;

import static java.util.Objects.requireNonNull;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.ServerLimits;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.CoordinationSettings;
import org.tallyring.shardserver.coordination.CuratorCoordination;
import org.tallyring.shardserver.journal.HistoryCacheSettings;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.RangeSettings;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;

/**
 * Runs a whole cluster in one JVM, on loopback ports: ZooKeeper, one bookie, shards and an
 * aggregator. The code is the same as in a multi-process cluster.
 *
 * <p>There is one replica. Acknowledged increments are fsynced, so they survive a process or
 * operating system crash, but not the loss of the disk.
 *
 * <p>The aggregator starts concurrently with the rest, because loading its classes takes about as
 * long as everything else. It connects to the shards once they listen.
 */
public final class StandaloneCluster implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(StandaloneCluster.class);

  private static final String HOST = "127.0.0.1";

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

  /** What has been started, in order; stopped in reverse. */
  private final List<AutoCloseable> components = new ArrayList<>();

  private final List<ShardServer> shards = new ArrayList<>();

  /**
   * Its threads inherit the starter's context class loader, through which the engines find their
   * components. The common pool uses the system class loader, which may have other versions.
   */
  private final ExecutorService executor =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "standalone-cluster");
            thread.setDaemon(true);
            return thread;
          });

  private final StandaloneSettings settings;
  private CompletableFuture<@Nullable AggregatorServer> aggregator =
      CompletableFuture.completedFuture(null);

  private final CompletableFuture<Void> failure = new CompletableFuture<>();

  /** Null until it has started; the aggregator starts earlier. */
  private volatile @Nullable JournalBookie startedBookie;

  private int ranges;

  private StandaloneCluster(StandaloneSettings settings) {
    this.settings = settings;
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
      cluster.close();
      throw e;
    }
  }

  private void startAll() throws IOException {
    DataDirectory data = DataDirectory.lock(settings.data());
    components.add(data);
    CompletableFuture<PrometheusMeterRegistry> metrics =
        CompletableFuture.supplyAsync(() -> ProcessMetrics.registry(settings.data()), executor);
    aggregator = metrics.thenApplyAsync(this::startAggregator, executor);
    LocalZooKeeper zooKeeper =
        LocalZooKeeper.start(
            data.zooKeeper(),
            HOST,
            settings.port() + StandaloneSettings.ZOOKEEPER_PORT_OFFSET,
            TICK_MILLIS);
    components.add(zooKeeper);
    failWith(zooKeeper.failure());
    zooKeeper.endSessions();
    String connect = HOST + ":" + zooKeeper.port();
    List<CompletableFuture<Coordination>> coordinations = new ArrayList<>();
    for (int i = 1; i <= settings.shards(); i++) {
      // Each shard has its own session for membership and the controller election.
      coordinations.add(CompletableFuture.supplyAsync(() -> join(connect), executor));
    }
    JournalBookie bookie;
    try {
      bookie = JournalBookie.start(BookieSettings.embedded(data.bookie(), connect));
      components.add(bookie);
    } finally {
      // The sessions must also be closed if the bookie rejects ZooKeeper's data.
      coordinations.forEach(coordination -> components.add(coordination.join()));
    }
    startedBookie = bookie;
    failWith(bookie.stopped());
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
            bookie);
    components.add(journals);
    ranges = coordinations.get(0).join().watch().view().config().getRangeCount();
    for (int i = 1; i <= settings.shards(); i++) {
      shards.add(
          ShardServer.start(
              shardSettings(i),
              coordinations.get(i - 1).join(),
              journals,
              journals.archive(),
              InstantSource.system(),
              metrics.join()));
    }
    ShardServer.connectColocated(shards);
    journals.register(metrics.join());
    AggregatorServer started = requireNonNull(aggregator.join());
    awaitReady(started);
    // Only now, because the first collection opens the connections that all other queries need.
    shards.forEach(
        shard -> started.addInProcessShard(HOST + ":" + shard.port(), shard::collectTopK));
  }

  private void failWith(CompletableFuture<Void> component) {
    var unused =
        component.whenComplete(
            (done, cause) -> {
              if (cause != null) {
                failure.completeExceptionally(cause);
              }
            });
  }

  /**
   * Completes exceptionally when the bookie or ZooKeeper has failed. The cluster cannot accept
   * writes after that, so the process must end. The exception's message says what to do.
   */
  public CompletableFuture<Void> failure() {
    return failure.copy();
  }

  private Optional<String> warning() {
    Optional<String> storage =
        Optional.ofNullable(startedBookie).flatMap(bookie -> bookie.status().problem());
    return Stream.concat(storage.stream(), StateMemory.ofProcess().warning().stream())
        .reduce((first, second) -> first + "; " + second);
  }

  private Coordination join(String zooKeeper) {
    return CuratorCoordination.connect(
        new CoordinationSettings(zooKeeper, CLUSTER, SESSION_TIMEOUT_MILLIS, settings.ranges()));
  }

  /** Its {@code /metrics} shows the shards' meters too. */
  private AggregatorServer startAggregator(PrometheusMeterRegistry metrics) {
    List<String> seeds = new ArrayList<>();
    for (int i = 1; i <= settings.shards(); i++) {
      seeds.add(HOST + ":" + (settings.port() + i));
    }
    return AggregatorServer.start(
        new AggregatorConfig(
            HOST,
            settings.port(),
            seeds,
            InstantSource.system(),
            metrics,
            settings.sites(),
            settings.security(),
            ServerLimits.DEFAULT),
        this::warning);
  }

  private ShardServerSettings shardSettings(int number) {
    return new ShardServerSettings(
        CLUSTER,
        "shard-" + number,
        HOST,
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
        ServerLimits.DEFAULT);
  }

  /** The shards share the cores, so together they have about one event loop per core. */
  private int eventLoopsPerShard() {
    int cores = Runtime.getRuntime().availableProcessors();
    return (cores + settings.shards() - 1) / settings.shards();
  }

  private void awaitReady(AggregatorServer aggregator) throws IOException {
    aggregator.retryDiscovery();
    try {
      CompletableFuture.anyOf(aggregator.complete(), failure)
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
    return HOST + ":" + settings.port();
  }

  /**
   * Stops the aggregator and the shards concurrently, then their dependencies in reverse order. All
   * shards resign as controller first, or the remaining ones would take over the ranges of the
   * first to leave.
   */
  @Override
  public void close() {
    shards.forEach(ShardServer::resign);
    List<CompletableFuture<Void>> stopping = new ArrayList<>();
    shards.forEach(shard -> stopping.add(CompletableFuture.runAsync(() -> stop(shard), executor)));
    stopping.add(
        aggregator.handleAsync(
            (started, failure) -> {
              if (started != null) {
                stop(started);
              }
              return null;
            },
            executor));
    CompletableFuture.allOf(stopping.toArray(CompletableFuture[]::new)).join();
    Collections.reverse(components);
    components.forEach(StandaloneCluster::stop);
    components.clear();
  }

  private static void stop(AutoCloseable component) {
    try {
      component.close();
    } catch (Exception e) {
      log.warn("{} did not stop cleanly", component.getClass().getSimpleName(), e);
    }
  }
}
