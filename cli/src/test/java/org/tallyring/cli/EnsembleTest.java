package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.node.zookeeper.EnsembleZooKeeper;
import org.tallyring.node.zookeeper.LocalZooKeeper;
import org.tallyring.node.zookeeper.QuorumTls;
import org.tallyring.node.zookeeper.ZooKeeperPeer;
import org.tallyring.node.zookeeper.ZooKeeperPort;
import org.tallyring.node.zookeeper.ZooKeeperSettings;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Waits;

/**
 * Tests the start and the elections of a ZooKeeper ensemble, and the migration from a single
 * server.
 */
final class EnsembleTest {

  private static final String HOST = "127.0.0.1";
  private static final int TICK_MILLIS = 200;
  private static final byte[] VALUE = "kept".getBytes(StandardCharsets.UTF_8);

  @TempDir Path directory;

  @Test
  void followersReplaceALeaderWhoseLinksAreBrokenUnlessTheyNeedIt() throws Exception {
    List<Integer> ports = freePorts(9);
    List<ZooKeeperPeer> peers = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      peers.add(new ZooKeeperPeer(id, HOST, ports.get(2 + id), ports.get(5 + id)));
    }
    List<EnsembleZooKeeper> servers = new ArrayList<>();
    try {
      for (int id = 1; id <= 3; id++) {
        servers.add(
            EnsembleZooKeeper.start(
                new ZooKeeperSettings(
                    directory.resolve("server-" + id),
                    Optional.empty(),
                    HOST,
                    Optional.of(HOST),
                    ports.get(id - 1),
                    TICK_MILLIS,
                    id,
                    peers,
                    ZooKeeperPort.PLAIN,
                    QuorumTls.PLAIN)));
      }
      // With equal logs, the highest id wins every election.
      awaitModes(ports, "follower", "follower", "leader");

      servers.get(0).followLinks(Map.of(2, true, 3, false));
      servers.get(1).followLinks(Map.of(1, true, 3, false));
      // Which of the two wins depends on the epochs that they have seen.
      int leader =
          Awaitility.await()
              .until(
                  () -> ports.stream().limit(3).map(EnsembleTest::mode).toList(),
                  modes ->
                      modes.get(2).equals("follower")
                          && modes.contains("leader")
                          && !modes.contains(""))
              .indexOf("leader");

      // The other server still believes that it can do without the third.
      servers.get(leader).close();
      Awaitility.await()
          .untilAsserted(() ->
              assertThat(List.of(mode(ports.get(1 - leader)), mode(ports.get(2))))
                  .containsExactlyInAnyOrder("follower", "leader"));
    } finally {
      servers.forEach(EnsembleZooKeeper::close);
    }
  }

  private static void awaitModes(List<Integer> ports, String... modes) {
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(ports.stream().limit(modes.length).map(EnsembleTest::mode))
                .containsExactly(modes));
  }

  /** Empty if the server is not in a quorum. */
  private static String mode(int port) {
    try {
      String status = FourLetterWordMain.send4LetterWord(HOST, port, "srvr");
      return status
          .lines()
          .filter(line -> line.startsWith("Mode: "))
          .map(line -> line.substring("Mode: ".length()))
          .findAny()
          .orElse("");
    } catch (IOException | SSLContextException stopped) {
      return "";
    }
  }

  @Test
  void ensembleStartsFromCopiesOfASingleServersData() throws Exception {
    Path single = directory.resolve("single");
    try (LocalZooKeeper server = LocalZooKeeper.start(single, HOST, 0, TICK_MILLIS);
        CuratorFramework client = client(server.port())) {
      client.create().forPath("/node", VALUE);
    }
    List<Integer> ports = freePorts(9);
    List<ZooKeeperPeer> peers = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      peers.add(new ZooKeeperPeer(id, HOST, ports.get(2 + id), ports.get(5 + id)));
    }
    List<EnsembleZooKeeper> servers = new ArrayList<>();
    try {
      for (int id = 1; id <= 3; id++) {
        Path data = directory.resolve("copy-" + id);
        copy(single, data);
        servers.add(
            EnsembleZooKeeper.start(
                new ZooKeeperSettings(
                    data,
                    Optional.empty(),
                    HOST,
                    Optional.of(HOST),
                    ports.get(id - 1),
                    TICK_MILLIS,
                    id,
                    peers,
                    ZooKeeperPort.PLAIN,
                    QuorumTls.PLAIN)));
      }
      for (int i = 0; i < servers.size(); i++) {
        servers.get(i).serving().get(1, TimeUnit.MINUTES);
        try (CuratorFramework client = client(ports.get(i))) {
          assertThat(client.getData().forPath("/node")).isEqualTo(VALUE);
        }
      }
      EnsembleZooKeeper last = servers.get(2);
      Awaitility.await().until(last::isInQuorum);
      servers.get(0).close();
      servers.get(1).close();
      Awaitility.await("the last server to leave the quorum").until(() -> !last.isInQuorum());
    } finally {
      servers.forEach(EnsembleZooKeeper::close);
    }
  }

  @Test
  void rejectsTheDataDirectoryOfAnotherServer() throws IOException {
    Files.writeString(directory.resolve("myid"), "2\n");
    List<Integer> ports = freePorts(3);
    List<ZooKeeperPeer> peers = List.of(new ZooKeeperPeer(1, HOST, ports.get(1), ports.get(2)));

    assertThatThrownBy(() ->
            EnsembleZooKeeper.start(
                new ZooKeeperSettings(
                    directory,
                    Optional.empty(),
                    HOST,
                    Optional.of(HOST),
                    ports.get(0),
                    TICK_MILLIS,
                    1,
                    peers,
                    ZooKeeperPort.PLAIN,
                    QuorumTls.PLAIN)))
        .hasMessage(
            directory
                + " holds the data of server 2, not of server 1; check zookeeper.id and zookeeper.data-dir");
  }

  @Test
  void bindFailureNamesThePort() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = taken.getLocalPort();
      List<ZooKeeperPeer> peers = List.of(new ZooKeeperPeer(1, HOST, port, port + 1));

      assertThatThrownBy(() ->
              EnsembleZooKeeper.start(
                  new ZooKeeperSettings(
                      directory,
                      Optional.empty(),
                      HOST,
                      Optional.of(HOST),
                      port,
                      TICK_MILLIS,
                      1,
                      peers,
                      ZooKeeperPort.PLAIN,
                      QuorumTls.PLAIN)))
          .hasMessageStartingWith(HOST + ":" + port + ": ");
    }
  }

  @Test
  void aServerTellsItsPeersItsAdvertisedAddressAndListensOnAnother() throws IOException {
    Prerequisites.loopbackNetwork();
    List<Integer> ports = freePorts(4);
    try (ServerSocket second = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      second.setSoTimeout((int) Waits.TIMEOUT.toMillis());
      List<ZooKeeperPeer> peers =
          List.of(
              new ZooKeeperPeer(1, "localhost", ports.get(1), ports.get(2)),
              new ZooKeeperPeer(2, HOST, ports.get(3), second.getLocalPort()));
      EnsembleZooKeeper first =
          EnsembleZooKeeper.start(
              new ZooKeeperSettings(
                  directory,
                  Optional.empty(),
                  HOST,
                  Optional.of("127.0.0.2"),
                  ports.get(0),
                  TICK_MILLIS,
                  1,
                  peers,
                  ZooKeeperPort.PLAIN,
                  QuorumTls.PLAIN));

      // The first server closes the connection, and waits for the second to connect back.
      try (first;
          Socket election = second.accept()) {
        assertThat(new String(election.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
            .endsWith("localhost:" + ports.get(2));
        Awaitility.await()
            .ignoreExceptions()
            .untilAsserted(() -> new Socket("127.0.0.2", ports.get(2)).close());
      }
    }
  }

  private static CuratorFramework client(int port) {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(HOST + ":" + port, new RetryOneTime(100));
    client.start();
    return client;
  }

  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return sockets.stream().map(ServerSocket::getLocalPort).toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> tree = Files.walk(from)) {
      for (Path path : tree.toList()) {
        Files.copy(path, to.resolve(from.relativize(path).toString()));
      }
    }
  }
}
