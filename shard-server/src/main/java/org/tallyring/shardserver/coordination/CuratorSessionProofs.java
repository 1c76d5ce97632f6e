package org.tallyring.shardserver.coordination;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a {@link SessionLease} by probing ZooKeeper periodically.
 *
 * <p>The response must come from a quorum. A follower that is partitioned from its leader serves
 * reads until it notices (syncLimit, often 10 s), long after the leader has expired the session.
 * {@code sync} reaches the leader, but a partitioned leader responds alone for just as long, while
 * the others elect a new one. So the probe is a write: the leader checks the session before
 * proposing it, and responds once a majority has it. The transaction only checks that a node
 * exists, so it adds nothing but a transaction log entry.
 *
 * <p>A standalone server is its own quorum and needs no write. Only such a server has an empty
 * ensemble configuration, so each probe reads that first.
 */
final class CuratorSessionProofs {

  private static final Logger log = LoggerFactory.getLogger(CuratorSessionProofs.class);

  /** Probes per session timeout. */
  private static final int PROBES_PER_TIMEOUT = 6;

  private static final int ANY_VERSION = -1;

  private final CuratorFramework client;
  private final SessionLease lease;
  private final ScheduledExecutorService executor;
  private final String permanentPath;

  /**
   * Does nothing before {@link #start}.
   *
   * @param permanentPath a node that is never deleted
   */
  CuratorSessionProofs(
      CuratorFramework client,
      SessionLease lease,
      ScheduledExecutorService executor,
      String permanentPath) {
    this.client = client;
    this.lease = lease;
    this.executor = executor;
    this.permanentPath = permanentPath;
  }

  /** Probes now, then periodically until the executor shuts down. Call when connected. */
  void start() {
    var unused = probe();
    // Read each time: another server may negotiate a different timeout.
    int timeoutMillis = client.getZookeeperClient().getLastNegotiatedSessionTimeoutMs();
    try {
      executor.schedule(this::start, timeoutMillis / PROBES_PER_TIMEOUT, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Closed; skipping the ZooKeeper session check.");
    }
  }

  /**
   * Probes once. Completes on ZooKeeper's event thread, after the watch notifications of all writes
   * that were committed before this call.
   */
  CompletableFuture<Void> probe() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long sentAt = System.nanoTime();
    try {
      ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
      zooKeeper.getConfig(
          false,
          (code, path, context, members, stat) -> {
            if (Code.get(code) == Code.OK && members != null && members.length == 0) {
              lease.proven(sentAt);
              done.complete(null);
            } else {
              write(zooKeeper, done);
            }
          },
          null);
    } catch (Exception e) {
      log.debug("The ZooKeeper session check failed", e);
      done.completeExceptionally(e);
    }
    return done;
  }

  private void write(ZooKeeper zooKeeper, CompletableFuture<Void> done) {
    long sentAt = System.nanoTime();
    zooKeeper.multi(
        List.of(Op.check(permanentPath, ANY_VERSION)),
        (code, path, context, results) -> {
          if (Code.get(code) == Code.OK) {
            lease.provenThroughFollower(sentAt);
            done.complete(null);
          } else {
            done.completeExceptionally(KeeperException.create(Code.get(code)));
          }
        },
        null);
  }
}
