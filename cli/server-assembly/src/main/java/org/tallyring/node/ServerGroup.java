package org.tallyring.node;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.node.zookeeper.EnsembleZooKeeper;
import org.tallyring.node.zookeeper.LocalZooKeeper;
import org.tallyring.node.zookeeper.ZooKeeperSeed;
import org.tallyring.node.zookeeper.ZooKeeperSettings;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.curator.ChrootCreation;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;
import org.tallyring.shardserver.shard.Health;
import org.tallyring.shardserver.shard.ShardHealth;
import org.tallyring.topology.range.RangeTable;

/**
 * Composes the servers of one process: a standalone, a node or a single role. They share a meter
 * registry, a health report and a failure.
 *
 * <p>One thread starts the servers, dependencies first. Any thread may read their health.
 */
public final class ServerGroup implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ServerGroup.class);

  /**
   * Its threads inherit the starter's context class loader, through which the engines find their
   * components. The common pool uses the system class loader, which may have other versions.
   */
  private final ExecutorService executor =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setNameFormat("server-group").setDaemon(true).build());

  private final ShardClock clock = ShardClock.system();
  private final Deque<AutoCloseable> dependencies = new ArrayDeque<>();
  private final Map<String, ShardServer> shardsByAddress = new LinkedHashMap<>();
  private final List<Supplier<Health>> checks = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private final CompletableFuture<PrometheusMeterRegistry> metrics;
  private @Nullable CompletableFuture<AggregatorServer> aggregator;
  private @Nullable EnsembleZooKeeper voter;
  private volatile @Nullable RegisteredBookies bookies;
  private volatile @Nullable Exception closeFailure;
  private volatile BooleanSupplier repairing = () -> false;
  private volatile Supplier<Optional<String>> slowDisk = Optional::empty;

  /** Creates the registry in the background. */
  public ServerGroup(Supplier<PrometheusMeterRegistry> registry) {
    metrics = async(registry);
  }

  Executor executor() {
    return executor;
  }

  <T> CompletableFuture<T> async(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, executor);
  }

  /** Closes a dependency after the shards, and before the dependencies that were added earlier. */
  public <T extends AutoCloseable> T closeOnStop(T dependency) {
    dependencies.push(dependency);
    return dependency;
  }

  /** Starts a ZooKeeper server. The result completes when it first serves clients. */
  public CompletableFuture<Void> startZooKeeper(ZooKeeperSettings settings) throws IOException {
    Path data = settings.dataDir();
    // ZooKeeper takes no lock, although two servers would overwrite each other's log.
    closeOnStop(DirectoryLock.take("zookeeper.data-dir", data, "zookeeper.lock"));
    if (settings.seedDir().isPresent()) {
      ZooKeeperSeed.copyIfEmpty(settings.seedDir().get(), data);
    }
    if (settings.peers().size() < 2) {
      add(
          LocalZooKeeper.start(
              data, settings.host(), settings.port(), settings.tickMillis(), settings.clientTls()));
      return CompletableFuture.completedFuture(null);
    }
    EnsembleZooKeeper server = EnsembleZooKeeper.start(settings);
    voter = server;
    failWith(closeOnStop(server).stopped());
    checks.add(() -> StorageHealth.of(server));
    return server.serving();
  }

  void add(LocalZooKeeper server) {
    failWith(closeOnStop(server).failure());
    checks.add(() -> StorageHealth.of(server));
  }

  /** Starts a bookie, and returns when it accepts entries. */
  public JournalBookie startBookie(BookieSettings settings) {
    createChroot(settings.zooKeeper());
    JournalBookie bookie = closeOnStop(JournalBookie.start(settings));
    repairing = bookie::isRepairing;
    slowDisk = bookie::slowDisk;
    failWith(bookie.stopped());
    failWith(metrics.thenAccept(bookie::register));
    checks.add(() -> StorageHealth.of(bookie.status()));
    return bookie;
  }

  /** Opens a shard's ZooKeeper session, and creates the cluster if it does not exist. */
  public Coordination connect(CoordinationSettings settings) {
    createChroot(settings.connectString());
    CuratorCoordination coordination = closeOnStop(CuratorCoordination.connect(settings));
    failWith(coordination.failure());
    int stored = coordination.watch().view().config().getRangeCount();
    int wanted = settings.rangeCount();
    if (wanted != stored && wanted != RangeTable.DEFAULT_RANGE_COUNT) {
      log.warn("cluster.ranges = {} is ignored: the cluster was created with {}", wanted, stored);
    }
    return coordination;
  }

  BookKeeperJournals connectJournals(ShardSettings settings, Coordination coordination) {
    return closeOnStop(
        BookKeeperJournals.connect(settings.journal(), coordination.ranges(), clock));
  }

  /** Starts a shard that reaches all bookies over the network, and returns when it is a member. */
  public ShardServer startShard(ShardSettings settings, Coordination coordination)
      throws IOException {
    return startShard(settings, coordination, connectJournals(settings, coordination));
  }

  ShardServer startShard(
      ShardSettings settings, Coordination coordination, BookKeeperJournals journals)
      throws IOException {
    bookies = journals.bookies();
    journals.openConnections();
    journals.register(metrics());
    ShardServer shard = startShard(settings.server(), coordination, journals);
    checks.add(shard::health);
    if (voter != null) {
      shard.listenToVoterLinks(voter::followLinks);
    }
    return shard;
  }

  ShardServer startShard(
      ShardServerSettings settings, Coordination coordination, BookKeeperJournals journals)
      throws IOException {
    ShardServer shard =
        ShardServer.start(settings, coordination, journals, journals.archive(), clock, metrics());
    shard.reportDisk(() -> slowDisk.get());
    shardsByAddress.put(settings.host() + ":" + shard.port(), shard);
    return shard;
  }

  /** The bookies of the cluster, once its shard has started. */
  public RegisteredBookies bookies() {
    return requireNonNull(bookies);
  }

  private static void createChroot(String connectString) {
    int slash = connectString.indexOf('/');
    if (slash >= 0) {
      ChrootCreation.ensure(connectString.substring(0, slash), connectString.substring(slash));
    }
  }

  /**
   * Starts an aggregator that reports the health and metrics of the whole group. It starts in the
   * background, because loading its classes takes about as long as everything else.
   *
   * @param ready an additional condition of {@code /readyz}
   */
  public void startAggregator(
      Function<PrometheusMeterRegistry, AggregatorConfig> config, BooleanSupplier ready) {
    aggregator =
        async(() ->
            AggregatorServer.start(
                config.apply(metrics()),
                AdmissionControl.ofProcess(),
                this::warning,
                ready,
                this::outage));
    failWith(aggregator);
  }

  /** Waits until the aggregator listens. */
  public AggregatorServer aggregator() {
    return requireNonNull(aggregator).join();
  }

  /** Connects the aggregator to the started shards. Completes when it has collected every range. */
  public CompletableFuture<Void> connectAggregator() {
    AggregatorServer started = aggregator();
    started.retryDiscovery();
    // The first collection uses gRPC, to open the connections that streams need.
    return started
        .complete()
        .thenRun(() ->
            shardsByAddress.forEach(
                (address, shard) -> started.addInProcessShard(address, shard.local())));
  }

  /** The time of all its servers. */
  public ShardClock clock() {
    return clock;
  }

  public PrometheusMeterRegistry metrics() {
    return metrics.join();
  }

  /** See {@link JournalBookie#isRepairing}. */
  public boolean isRepairing() {
    return repairing.getAsBoolean();
  }

  /** Includes a check in the health report. */
  public void addCheck(Supplier<Health> check) {
    checks.add(check);
  }

  /** Returns the first problem in start order. */
  public Health health() {
    return problems().findFirst().orElse(ShardHealth.SERVING);
  }

  private Stream<Health> problems() {
    return checks.stream().map(Supplier::get).filter(health -> health != ShardHealth.SERVING);
  }

  private Optional<String> warning() {
    return Stream.concat(problems().map(Health::reason), StateMemory.ofProcess().warning().stream())
        .reduce((first, second) -> first + "; " + second);
  }

  /** Why clients should use another node; empty if this one can serve them. */
  private Optional<String> outage() {
    return problems()
        .filter(health -> health instanceof ShardHealth shard && shard.isCutOff())
        .map(Health::reason)
        .findFirst();
  }

  private void failWith(CompletableFuture<?> server) {
    var _ =
        server.whenComplete((done, cause) -> {
          if (cause != null) {
            failure.completeExceptionally(cause);
          }
        });
  }

  /** Completes exceptionally when a server has failed. The process must then end. */
  public CompletableFuture<Void> failure() {
    return failure.copy();
  }

  /** As {@link #closeQuietly}, and then throws if a server did not stop cleanly. */
  @Override
  public void close() {
    closeQuietly();
    if (closeFailure != null) {
      throw new IllegalStateException("a component did not stop cleanly", closeFailure);
    }
  }

  /**
   * Stops the aggregator and the shards concurrently, then their dependencies in reverse order. All
   * shards resign as controller first, or the remaining ones would take over the ranges of the
   * first to leave.
   */
  public void closeQuietly() {
    shardsByAddress.values().forEach(ShardServer::resign);
    List<CompletableFuture<Void>> stopping = new ArrayList<>();
    for (ShardServer shard : shardsByAddress.values()) {
      stopping.add(CompletableFuture.runAsync(() -> stop(shard), executor));
    }
    if (aggregator != null) {
      stopping.add(
          aggregator.thenAcceptAsync(this::stop, executor).exceptionally(notStarted -> null));
    }
    stopping.forEach(CompletableFuture::join);
    while (!dependencies.isEmpty()) {
      stop(dependencies.pop());
    }
  }

  private void stop(AutoCloseable component) {
    try {
      component.close();
    } catch (Exception e) {
      closeFailure = e;
      log.warn("{} did not stop cleanly", component.getClass().getSimpleName(), e);
    }
  }
}
