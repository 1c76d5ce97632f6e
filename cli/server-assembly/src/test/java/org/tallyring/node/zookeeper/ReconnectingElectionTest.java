package org.tallyring.node.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

@Tag(Tier.EXTENDED)
final class ReconnectingElectionTest {

  private static final String HOST = "127.0.0.1";

  /** Of two servers, the one with the higher id keeps the connection that it has opened. */
  private static final int ID = 2;

  @Test
  void aServerWhoseVotesGetNoResponseConnectsAgain(@TempDir Path data) throws IOException {
    try (ServerSocket silent = listen();
        EnsembleZooKeeper server = start(data, silent.getLocalPort());
        Socket first = silent.accept();
        Socket second = silent.accept()) {
      assertThat(sender(first)).isEqualTo(ID);
      assertThat(sender(second)).isEqualTo(ID);
      assertThat(server.stopped()).isNotDone();
    }
  }

  private static EnsembleZooKeeper start(Path data, int silentPort) throws IOException {
    List<ZooKeeperPeer> peers;
    int clientPort;
    try (ServerSocket client = listen();
        ServerSocket quorum = listen();
        ServerSocket otherQuorum = listen();
        ServerSocket election = listen()) {
      clientPort = client.getLocalPort();
      peers =
          List.of(
              new ZooKeeperPeer(1, HOST, otherQuorum.getLocalPort(), silentPort),
              new ZooKeeperPeer(ID, HOST, quorum.getLocalPort(), election.getLocalPort()));
    }
    return EnsembleZooKeeper.start(
        new ZooKeeperSettings(
            data,
            Optional.empty(),
            HOST,
            Optional.of(HOST),
            clientPort,
            200,
            ID,
            peers,
            ZooKeeperPort.PLAIN,
            QuorumTls.PLAIN));
  }

  private static ServerSocket listen() throws IOException {
    ServerSocket socket = new ServerSocket(0, 2, InetAddress.getLoopbackAddress());
    socket.setSoTimeout((int) Waits.TIMEOUT.toMillis());
    return socket;
  }

  /** A connection starts with the protocol version and the sender's id. */
  private static long sender(Socket connection) throws IOException {
    DataInputStream input = new DataInputStream(connection.getInputStream());
    input.skipNBytes(Long.BYTES);
    return input.readLong();
  }
}
