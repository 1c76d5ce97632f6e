package org.apache.zookeeper.server.quorum;

import java.io.IOException;
import java.net.Socket;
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

  private @Nullable Socket latest;
  private boolean left;

  public LeavingFollower(QuorumPeer peer, FileTxnSnapLog log) throws IOException {
    super(peer, new FollowerZooKeeperServer(log, peer, peer.getZkDb()));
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
