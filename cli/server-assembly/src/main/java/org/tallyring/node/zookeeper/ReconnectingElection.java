package org.tallyring.node.zookeeper;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.quorum.FastLeaderElection;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.Vote;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Closes the connections to the other ZooKeeper servers periodically while an election lasts. The
 * next vote opens new ones.
 *
 * <p>These connections have no timeout, and TCP doubles its retransmission delay while a link is
 * cut. A server would otherwise stay out of the quorum for up to 2 minutes after the link's repair.
 */
class ReconnectingElection extends FastLeaderElection {

  /** Far longer than an election on working links, and too short to fill a send buffer. */
  private static final long RECONNECT_SECONDS = 10;

  private final QuorumCnxManager connections;

  ReconnectingElection(QuorumPeer peer, QuorumCnxManager connections) {
    super(peer, connections);
    this.connections = connections;
  }

  @Override
  public Vote lookForLeader() throws InterruptedException {
    // Closing a TLS connection can block, so it gets its own thread.
    ScheduledExecutorService timer = LoggingScheduler.daemon("election-timer");
    try {
      var _ =
          timer.scheduleWithFixedDelay(
              connections::softHalt, RECONNECT_SECONDS, RECONNECT_SECONDS, TimeUnit.SECONDS);
      return super.lookForLeader();
    } finally {
      timer.shutdown();
    }
  }
}
