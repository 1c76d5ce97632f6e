package org.tallyring.shardserver.coordination;

import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks ZooKeeper again and again whether the session lives, for a {@link SessionLease}.
 *
 * <p>What answers must be the quorum. A follower that is cut off from its leader answers reads for
 * as long as it takes to notice (syncLimit, 10 s in many configurations), long after the leader has
 * ended the session. {@code sync} goes to the leader, but a leader that was cut off from its
 * followers answers it alone, for as long, while the others have elected another. So the question
 * is a write: the leader looks at the session before it proposes one, and the answer comes when a
 * majority has it. It writes nothing but a line of the servers' logs: a transaction that only
 * checks that a node exists.
 *
 * <p>A server that runs alone is leader and majority, and need not write at all. Only such a server
 * has an empty list of the ensemble's members, so that is asked for first.
 */
final class CuratorSessionProofs {

  private static final Logger log = LoggerFactory.getLogger(CuratorSessionProofs.class);

  /** How often within its time-out the session is proven alive. */
  private static final int PROOFS_PER_SESSION = 6;

  private static final int ANY_VERSION = -1;

  private final CuratorFramework client;
  private final SessionLease lease;
  private final ScheduledExecutorService executor;
  private final String existing;

  /**
   * Proofs of a client's session.
   *
   * @param existing a node that is never deleted
   */
  CuratorSessionProofs(
      CuratorFramework client,
      SessionLease lease,
      ScheduledExecutorService executor,
      String existing) {
    this.client = client;
    this.lease = lease;
    this.executor = executor;
    this.existing = existing;
  }

  /** Asks now, and from then on until the executor ends. To be called when connected. */
  void begin() {
    ask();
    // Looked up each time: the next server may grant another time-out.
    int timeoutMillis = client.getZookeeperClient().getLastNegotiatedSessionTimeoutMs();
    try {
      executor.schedule(this::begin, timeoutMillis / PROOFS_PER_SESSION, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Closed; skipping the ZooKeeper session check.");
    }
  }

  private void ask() {
    long sentAt = System.nanoTime();
    try {
      ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
      zooKeeper.getConfig(
          false,
          (code, path, context, members, stat) -> {
            if (Code.get(code) == Code.OK && members != null && members.length == 0) {
              lease.proven(sentAt);
            } else {
              write(zooKeeper);
            }
          },
          null);
    } catch (Exception e) {
      log.debug("The ZooKeeper session check failed", e);
    }
  }

  private void write(ZooKeeper zooKeeper) {
    long sentAt = System.nanoTime();
    zooKeeper.multi(
        List.of(Op.check(existing, ANY_VERSION)),
        (code, path, context, results) -> {
          if (Code.get(code) == Code.OK) {
            lease.provenThroughFollower(sentAt);
          }
        },
        null);
  }
}
