package org.tallyring.shardserver.coordination.curator;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Election;
import org.tallyring.shardserver.coordination.Membership;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Implements coordination on ZooKeeper, using Curator.
 *
 * <p>Views, session changes, election results and store results are delivered on one thread, {@code
 * coordination-<cluster>}. Callbacks must not block or wait for a store. They never run on
 * Curator's own threads.
 */
public final class CuratorCoordination implements Coordination {

  /** How long to wait for ZooKeeper, which is often started together with the shards. */
  private static final int CONNECT_TIMEOUT_MILLIS = 30_000;

  private static final int INITIAL_BACKOFF_MILLIS = 20;
  private static final int MAX_BACKOFF_MILLIS = 500;
  private static final int RETRIES = 8;

  /** The default of 1 MB lists only 15,000 namespaces or 7,800 snapshots with the longest names. */
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private final CuratorFramework client;
  private final ScheduledExecutorService executor;
  private final CuratorSession session;
  private final ReconnectGuard guard;
  private final CuratorMembership membership;
  private final CuratorElection election;
  private final ProtoNodes nodes;
  private final Paths paths;
  private final CuratorClusterWatch watch;
  private final CuratorEpochs epochs;

  /** The latest session. Curator's own accessor can block. */
  private volatile @Nullable ZooKeeper handle;

  private CuratorCoordination(CoordinationSettings settings) throws Exception {
    paths = new Paths(settings.clusterName());
    executor = singleThread("coordination-" + settings.clusterName());
    TreeAccess access = new TreeAccess(settings.login());
    ZKClientConfig limits = new ZKClientConfig();
    limits.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(MAX_RESPONSE_BYTES));
    client =
        CuratorFrameworkFactory.builder()
            .authorization(access.logins())
            .aclProvider(access)
            .zookeeperFactory((servers, timeout, watcher, readOnly) ->
                handle = ServerSelector.connect(servers, timeout, watcher, limits))
            .connectString(settings.connectString())
            .sessionTimeoutMs(settings.sessionTimeoutMillis())
            .connectionTimeoutMs(settings.sessionTimeoutMillis())
            .retryPolicy(
                new BoundedExponentialBackoffRetry(
                    INITIAL_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, RETRIES))
            .dontUseContainerParents()
            // Use only the configured servers. The tracker would replace them with the ensemble's
            // internal addresses, which may be unreachable from here.
            .ensembleTracker(false)
            .build();
    session = new CuratorSession(executor);
    guard = new ReconnectGuard(session, singleThread("reconnect-" + settings.clusterName()));
    nodes = new ProtoNodes(client, access, executor);
    election = new CuratorElection(client, paths.controller(), executor);
    membership = new CuratorMembership(client, paths, access, this::onReplaced);
    try {
      client.getConnectionStateListenable().addListener(guard);
      client.start();
      if (!session.awaitConnected(CONNECT_TIMEOUT_MILLIS)) {
        throw new CoordinationException(
            "cannot connect to ZooKeeper at "
                + settings.connectString()
                + " within "
                + CONNECT_TIMEOUT_MILLIS
                + " ms. Check that it is running, and check zookeeper.connect");
      }
      ClusterConfig config = ClusterCreation.ensure(client, paths, settings.rangeCount());
      Stat created = new Stat();
      client.getData().storingStatIn(created).forPath(paths.config());
      guard.expect(new ClusterFingerprint(paths, created));
      watch =
          CuratorClusterWatch.start(client, paths, executor, guard, config, CONNECT_TIMEOUT_MILLIS);
      OutdatedShards.requireNone(watch, Duration.ofMillis(settings.sessionTimeoutMillis()));
      watch.listen(membership::onView);
      watch.listen(view -> access.follow(view, client, paths.root()));
      session.listen(membership::onSession);
      epochs = new CuratorEpochs(client, paths, executor);
    } catch (Exception e) {
      guard.close();
      session.close();
      membership.close();
      client.close();
      executor.shutdownNow();
      throw e;
    }
  }

  /**
   * Connects, and creates the cluster if it does not exist. Blocks until the first view is
   * complete.
   *
   * @throws CoordinationException if ZooKeeper does not respond
   * @throws IllegalStateException if the cluster uses a different key hash than this process, or
   *     has a live shard that is too old
   */
  public static CuratorCoordination connect(CoordinationSettings settings) {
    try {
      return new CuratorCoordination(settings);
    } catch (RuntimeException e) {
      throw e;
    } catch (KeeperException.NoAuthException e) {
      throw new CoordinationException(
          "ZooKeeper denied access: zookeeper.login is "
              + (settings.login() == null ? "not set" : "wrong")
              + ". Use the same credentials as the other shards");
    } catch (Exception e) {
      throw CoordinationException.of("cannot join cluster " + settings.clusterName(), e);
    }
  }

  @Override
  public ClusterWatch watch() {
    return watch;
  }

  @Override
  public Membership membership() {
    return membership;
  }

  @Override
  public Election election() {
    return election;
  }

  @Override
  public ValueStore<AssignmentTarget> assignment() {
    return new ProtoNode<>(nodes, paths.assignment(), AssignmentTarget.getDefaultInstance());
  }

  @Override
  public RangeStore ranges() {
    return new CuratorRangeStore(nodes, paths);
  }

  @Override
  public NamespaceStore namespaces() {
    return new CuratorNamespaceStore(nodes, paths);
  }

  @Override
  public SnapshotStore snapshots() {
    return new CuratorSnapshotStore(nodes, paths);
  }

  @Override
  public CompletableFuture<Map<String, Boolean>> probeServers(Set<String> serving) {
    return ServerProbe.checkAll(client.getZookeeperClient().getCurrentConnectionString(), serving);
  }

  @Override
  public Set<String> servingLocally() {
    return ServerProbe.servingLocally();
  }

  @Override
  public ValueStore<Maintenance> maintenance() {
    return new ProtoNode<>(nodes, paths.maintenance(), Maintenance.getDefaultInstance());
  }

  @Override
  public DeliveryStore deliveries() {
    return new CuratorDeliveryStore(nodes, paths);
  }

  @Override
  public SessionState sessionState() {
    return session.state();
  }

  @Override
  public boolean isResponsive() {
    ZooKeeper current = handle;
    return Coordination.super.isResponsive()
        && current != null
        && !ServerSelector.isSilent(current);
  }

  @Override
  public CompletableFuture<Epochs> currentEpochs() {
    return epochs.current();
  }

  @Override
  public void listenToSession(Consumer<SessionState> listener) {
    session.listen(listener);
  }

  /**
   * Completes exceptionally if ZooKeeper comes back empty, with another cluster, or with an older
   * copy of this one. The session then stays disconnected and the view stays as it was. The process
   * must end, because its BookKeeper client uses the same ZooKeeper.
   */
  public CompletableFuture<Void> failure() {
    return guard.rejected();
  }

  private void onReplaced() {
    session.terminate();
    election.close();
  }

  /**
   * Leaves the election and ends the session, and with it the registration. Pending store calls
   * fail.
   */
  @Override
  public void close() {
    guard.close();
    session.close();
    election.close();
    membership.close();
    watch.close();
    client.close();
    executor.shutdown();
    nodes.close();
  }

  /** For tests that break the session. */
  CuratorFramework client() {
    return client;
  }

  private static ScheduledExecutorService singleThread(String name) {
    ScheduledThreadPoolExecutor executor = LoggingScheduler.daemon(name);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return executor;
  }
}
