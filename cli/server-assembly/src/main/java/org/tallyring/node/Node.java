package org.tallyring.node;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.zookeeper.client.ConnectStringParser;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.node.PeerProbe.Peer;
import org.tallyring.node.zookeeper.EmptyDirectory;
import org.tallyring.node.zookeeper.ZooKeeperSettings;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.MissingDataException;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.server.ShardServer;

/**
 * Runs a bookie, a shard, an aggregator and optionally a ZooKeeper voter. Nodes provide each
 * other's storage, so they wait for each other when they start or stop together.
 *
 * <p>The shard reaches even the local bookie over the network. A direct call could block on a
 * stalled disk, on the thread that must replace that bookie.
 */
public final class Node implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Node.class);

  private static final Duration POLL = Duration.ofMillis(50);

  /** How long the shard's start waits for missing bookies. */
  private static final Duration START_GRACE = Duration.ofSeconds(10);

  /** How long each step of a shutdown waits for other nodes; longer than a leader election. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(4);

  private final ServerGroup servers;
  private final Duration drainTimeout;
  private final StorageProbe storage;
  private final ShardServer shard;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private volatile boolean stopping;
  private volatile boolean clusterStopping;

  /**
   * Starts the servers, and returns when the shard is a member. Waits for ZooKeeper without limit.
   *
   * @param servers an empty group, which the caller closes if the start fails
   */
  public Node(
      ServerGroup servers,
      Optional<ZooKeeperSettings> voter,
      BookieSettings bookie,
      ShardSettings shardSettings,
      Function<PrometheusMeterRegistry, AggregatorConfig> aggregator,
      Duration drainTimeout)
      throws IOException {
    this.servers = servers;
    this.drainTimeout = drainTimeout;
    // During a repair, a rolling restart must not stop the node that has the other replica.
    servers.startAggregator(
        aggregator, () -> ready.isDone() && !stopping && !servers.isRepairing());
    log.info("Waiting for a ZooKeeper quorum at {}", bookie.zooKeeper());
    PeerProbe probe = servers.closeOnStop(new PeerProbe());
    servers.addCheck(probe::health);
    EmptyDirectory voterData = null;
    if (voter.isPresent()) {
      voterData = servers.closeOnStop(new EmptyDirectory(voter.get().dataDir()));
      CompletableFuture<Void> quorum = servers.startZooKeeper(voter.get());
      probe.watch(quorum, () -> electionPorts(voter.get()));
      awaitUnlessFailed(quorum::isDone);
    }
    storage = servers.closeOnStop(new StorageProbe(shardSettings.coordination()));
    CompletableFuture<Void> connected = new CompletableFuture<>();
    probe.watch(connected, () -> clientPorts(bookie.zooKeeper()));
    awaitUnlessFailed(storage::isConnected);
    connected.complete(null);
    servers.closeOnStop(this::awaitStoppingBookies);
    StartRetry retry =
        new StartRetry(storage::staysConnected, () -> awaitUnlessFailed(storage::isConnected));
    try {
      retry.run(() -> servers.startBookie(bookie));
    } catch (IllegalStateException failed) {
      if (voterData != null && failed.getCause() instanceof MissingDataException) {
        voterData.noteUnmounted();
      }
      throw failed;
    }
    await(storage::allBookiesRun, START_GRACE);
    Coordination coordination = retry.run(() -> servers.connect(shardSettings.coordination()));
    BookKeeperJournals journals =
        retry.run(() -> servers.connectJournals(shardSettings, coordination));
    shard = servers.startShard(shardSettings, coordination, journals);
    servers.closeOnStop(
        () -> awaitStoppingShards(coordination.watch(), shardSettings.server().shardId()));
    servers.aggregator().rejectWritesWhile(shard::isIsolated);
    probe.watch(ready, () -> shardsAndBookies(coordination.watch()));
    var unusedClose = ready.thenRun(probe::close);
    var _ = servers.connectAggregator().thenRun(this::checkReady);
  }

  private static List<Peer> electionPorts(ZooKeeperSettings voter) {
    return voter.peers().stream()
        .filter(peer -> peer.id() != voter.id())
        .map(peer -> new Peer("voter " + peer.id(), peer.host(), peer.electionPort()))
        .toList();
  }

  private static List<Peer> clientPorts(String connectString) {
    return new ConnectStringParser(connectString)
        .getServerAddresses().stream()
            .map(server -> new Peer("ZooKeeper", server.getHostString(), server.getPort()))
            .toList();
  }

  /** Includes this node's own, which it reaches at their advertised addresses too. */
  private List<Peer> shardsAndBookies(ClusterWatch cluster) {
    List<Peer> peers = new ArrayList<>();
    cluster
        .view()
        .registered()
        .forEach((id, member) -> peers.add(Peer.at("shard " + id, member.getAddress())));
    servers.bookies().list().exceptionally(disconnected -> List.of()).join().stream()
        .filter(bookie -> !bookie.getAddress().isEmpty())
        .forEach(bookie -> peers.add(Peer.at("bookie " + bookie.getId(), bookie.getAddress())));
    return peers;
  }

  private void checkReady() {
    // First, so that a failed check is repeated.
    if (!ready.isDone() && !stopping) {
      CompletableFuture.delayedExecutor(POLL.toMillis(), TimeUnit.MILLISECONDS, servers.executor())
          .execute(this::checkReady);
    }
    if (!ready.isDone() && shard.isReady()) {
      ready.complete(null);
    }
  }

  /** Completes when the shard serves its share, and the aggregator has collected every range. */
  public CompletableFuture<Void> ready() {
    return ready.copy();
  }

  /**
   * Drains the shard and stops the servers. The last nodes of a cluster have no quorum, without
   * which they cannot deregister. This method then returns early, and the process must end.
   */
  @Override
  public void close() {
    stopping = true;
    CompletableFuture<Void> stopped =
        CompletableFuture.runAsync(this::stop, task -> new Thread(task, "node-stop").start());
    while (!await(stopped::isDone, POLL)) {
      if (!await(() -> stopped.isDone() || storage.isConnected(), STOP_GRACE)) {
        log.info("Stopping without a ZooKeeper quorum; acknowledged increments are on disk");
        return;
      }
    }
    stopped.join();
  }

  private void stop() {
    if (!drainTimeout.isZero()) {
      shard.drain(drainTimeout);
    }
    servers.aggregator().drain();
    servers.close();
  }

  /** If only draining shards remain, they need this node's storage to close their journals. */
  private void awaitStoppingShards(ClusterWatch cluster, String shardId) {
    clusterStopping = stopping && cluster.view().otherEligibleShards(shardId).isEmpty();
    if (clusterStopping) {
      await(() -> cluster.view().members().isEmpty(), STOP_GRACE);
    }
  }

  /** Bookies need this node's vote to deregister. */
  private void awaitStoppingBookies() {
    if (clusterStopping) {
      await(storage::noBookieRuns, STOP_GRACE);
    }
  }

  private void awaitUnlessFailed(BooleanSupplier condition) {
    CompletableFuture<Void> failure = servers.failure();
    while (!await(condition, POLL)) {
      if (failure.isDone()) {
        failure.join();
      }
    }
  }

  private static boolean await(BooleanSupplier condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    return true;
  }
}
