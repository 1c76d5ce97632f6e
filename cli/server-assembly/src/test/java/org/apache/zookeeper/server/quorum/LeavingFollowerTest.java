package org.apache.zookeeper.server.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.auth.NullQuorumAuthLearner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeavingFollowerTest {

  @Test
  void connectsToALeaderThatListensOnlyAfterZooKeepersFiveAttempts(@TempDir File directory)
      throws IOException {
    try (ServerSocket listener = new ServerSocket();
        Socket reserved = new Socket()) {
      reserved.setReuseAddress(true);
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      InetSocketAddress address = (InetSocketAddress) reserved.getLocalSocketAddress();
      QuorumPeer peer =
          new QuorumPeer() {
            private int sockets;

            /** A follower calls this for each new socket. */
            @Override
            public boolean isSslQuorum() {
              if (++sockets == 6) {
                listen(listener, address);
              }
              return false;
            }
          };
      FileTxnSnapLog log = new FileTxnSnapLog(directory, directory);
      peer.setZKDatabase(new ZKDatabase(log));
      peer.setTickTime(1_000);
      peer.setInitLimit(10);
      peer.authLearner = new NullQuorumAuthLearner();
      LeavingFollower follower = new LeavingFollower(peer, log);

      follower.connectToLeader(new MultipleAddresses(address), "localhost");

      assertThat(follower.getSocket().getRemoteSocketAddress()).isEqualTo(address);
      follower.leave();
    }
  }

  private static void listen(ServerSocket socket, InetSocketAddress address) {
    try {
      socket.setReuseAddress(true);
      socket.bind(address);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
