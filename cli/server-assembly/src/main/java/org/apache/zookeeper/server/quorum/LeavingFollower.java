package org.apache.zookeeper.server.quorum;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import org.apache.zookeeper.common.X509Exception;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A follower that another thread can make leave its leader, even during the TLS handshake. It is in
 * ZooKeeper's package because the constructors that it calls are package-private.
 */
@NullMarked
public final class LeavingFollower extends Follower {

  /** How much later than this server the winner of an election may learn its result. */
  private static final Duration LATE_LEADER = Duration.ofMillis(1_500);

  private @Nullable Socket latest;
  private boolean left;

  public LeavingFollower(QuorumPeer peer, FileTxnSnapLog log) throws IOException {
    super(peer, new FollowerZooKeeperServer(log, peer, peer.getZkDb()));
  }

  /**
   * ZooKeeper makes only five attempts. A leader that listens later would then wait for this
   * follower, which has begun the next election.
   */
  @Override
  protected void connectToLeader(MultipleAddresses address, String host) throws IOException {
    long deadline = System.nanoTime() + LATE_LEADER.toNanos();
    while (true) {
      try {
        super.connectToLeader(address, host);
        return;
      } catch (IOException notListening) {
        if (hasLeft() || !self.isRunning() || System.nanoTime() - deadline >= 0) {
          throw notListening;
        }
      }
    }
  }

  private synchronized boolean hasLeft() {
    return left;
  }

  @Override
  protected synchronized Socket createSocket() throws X509Exception, IOException {
    if (left) {
      throw new IOException("this node cannot work with the leader's node");
    }
    latest = super.createSocket();
    return latest;
  }

  /** Closes the connection to the leader, so that an election begins. May block. */
  public void leave() {
    Socket socket;
    synchronized (this) {
      left = true;
      socket = latest;
    }
    if (socket != null) {
      try (socket) {
        // A reset waits for no data, and also passes a link that drops large packets.
        socket.setSoLinger(true, 0);
      } catch (IOException alreadyClosed) {
        LOG.debug("The connection to the leader has ended", alreadyClosed);
      }
    }
  }
}
