package org.tallyring.node.zookeeper;

import static org.apache.zookeeper.server.quorum.QuorumPeer.ServerState.FOLLOWING;
import static org.apache.zookeeper.server.quorum.QuorumPeer.ServerState.LEADING;
import static org.apache.zookeeper.server.quorum.QuorumPeer.ServerState.LOOKING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Stopwatch;
import com.google.common.io.Closer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.zookeeper.metrics.Counter;
import org.apache.zookeeper.server.ServerMetrics;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Runs server 1 of an ensemble. The tests play the others, in ZooKeeper's election protocol. */
@Tag(Tier.EXTENDED)
final class EnsembleZooKeeperTest {

  private static final String HOST = "127.0.0.1";

  /** Server 1 advertises this address, and listens on {@link #HOST}. */
  private static final String ADVERTISED = "127.0.0.2";

  private static final int TIMEOUT_MILLIS = (int) Waits.TIMEOUT.toMillis();

  /** A server sends its vote again whenever none arrives, but only until it has decided. */
  private static final int RESENDS = 4;

  private final Closer closer = Closer.create();

  @TempDir Path data;

  @AfterEach
  void close() throws IOException {
    closer.close();
  }

  @Test
  void theFirstElectionWaitsForAllServers() throws IOException {
    Ensemble ensemble = new Ensemble(3);
    ensemble.second.send(LOOKING, 2, 0, 1);
    ensemble.second.awaitVote(2, 1);
    ensemble.second.assertUndecided(2);

    ensemble.third.send(LOOKING, 2, 0, 1);
    ensemble.secondsQuorumPort.accept().close();
  }

  /** Of three servers, one that has joined a quorum has already heard from all. */
  @Test
  void neitherJoiningAQuorumNorALaterElectionWaitsForTheFifthServer() throws IOException {
    Ensemble ensemble = new Ensemble(5);
    ensemble.second.send(LEADING, 2, 0, 1);
    ensemble.third.send(FOLLOWING, 2, 0, 1);
    ensemble.connect(4).send(FOLLOWING, 2, 0, 1);
    ensemble.secondsQuorumPort.accept().close();

    ensemble.second.awaitVote(1, 2);
    ensemble.second.send(LOOKING, 2, 0, 2);
    ensemble.third.send(LOOKING, 2, 0, 2);
    ensemble.secondsQuorumPort.accept().close();
  }

  @Test
  void aServerWithoutDataNeitherElectsNorLeadsServersThatHaveData() throws IOException {
    Ensemble ensemble = new Ensemble(3);

    ensemble.second.send(LOOKING, 2, 5, 1);
    ensemble.second.assertUndecided(1);

    ensemble.third.send(LOOKING, 1, 0, 1);
    ensemble.second.assertUndecided(1);
  }

  @Test
  void aServerJoinsTheQuorumOfAnAvoidedLeaderOnlyAfterTheLinksRepair() throws IOException {
    Ensemble ensemble = new Ensemble(3);
    ensemble.server.followLinks(Map.of(2, false, 3, true));

    ensemble.second.send(LEADING, 2, 0, 1);
    ensemble.third.send(FOLLOWING, 2, 0, 1);
    ensemble.second.assertUndecided(1);

    ensemble.server.followLinks(Map.of(2, true, 3, true));
    ensemble.second.send(LEADING, 2, 0, 1);
    ensemble.secondsQuorumPort.accept().close();
  }

  @Test
  void aFollowerThatHasJustStartedLeavesAnAvoidedLeaderAfterAGrace() throws IOException {
    Ensemble ensemble = new Ensemble(3);
    ensemble.elect(2);
    try (Socket follower = ensemble.secondsQuorumPort.accept()) {
      follower.setSoTimeout(TIMEOUT_MILLIS);
      Stopwatch broken = Stopwatch.createStarted();

      ensemble.server.followLinks(Map.of(2, false, 3, true));

      // After ZooKeeper's own timeout, the stream would end without a reset.
      assertThatThrownBy(follower.getInputStream()::readAllBytes)
          .isInstanceOf(SocketException.class);
      assertThat(broken.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
    }
  }

  @Test
  void anEstablishedFollowerLeavesAnAvoidedLeaderAfterAGrace() throws IOException {
    Iterator<Integer> ports = freePorts(9).iterator();
    List<ZooKeeperPeer> peers = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      peers.add(new ZooKeeperPeer(id, HOST, ports.next(), ports.next()));
    }
    List<EnsembleZooKeeper> servers = new ArrayList<>();
    // Of servers without data, the one with the highest id leads.
    for (int id = 3; id >= 1; id--) {
      servers.add(start(id, ports.next(), peers, /* startSeconds= */ 0));
    }
    await().until(() -> servers.stream().allMatch(EnsembleZooKeeper::isInQuorum));
    EnsembleZooKeeper follower = servers.get(2);
    Stopwatch broken = Stopwatch.createStarted();

    follower.followLinks(Map.of(2, true, 3, false));

    await("the follower to leave").until(() -> !follower.isInQuorum());
    assertThat(broken.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void aNewLeaderResignsWhenItsVoterHasBegunAnotherElection() throws IOException {
    Ensemble ensemble = new Ensemble(3);
    Counter resignations = ServerMetrics.getMetrics().QUIT_LEADING_DUE_TO_DISLOYAL_VOTER;
    long before = resignations.get();
    Stopwatch elected = Stopwatch.createStarted();
    ensemble.elect(1);
    await("the leader to listen")
        .ignoreExceptions()
        .untilAsserted(() ->
            new Socket(InetAddress.getLoopbackAddress(), ensemble.first.quorumPort()).close());

    await("the leader to resign")
        .until(() -> {
          ensemble.second.send(LOOKING, 2, 0, 2);
          return resignations.get() > before;
        });

    assertThat(elected.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(3));
    await("the next election").until(ensemble.second::receive, vote -> vote.round() == 2);
  }

  @Test
  void theServersOfThisProcessReportThatTheyServe() throws IOException {
    List<Integer> ports = freePorts(6);
    List<ZooKeeperPeer> peers =
        List.of(
            new ZooKeeperPeer(1, HOST, ports.get(2), ports.get(3)),
            new ZooKeeperPeer(2, HOST, ports.get(4), ports.get(5)));
    EnsembleZooKeeper first = start(1, ports.get(0), peers);
    EnsembleZooKeeper second = start(2, ports.get(1), peers);
    await().until(() -> first.isInQuorum() && second.isInQuorum());

    String server = HOST + ":" + ports.get(0);
    try (Coordination client =
        CuratorCoordination.connect(new CoordinationSettings(server, "local", TIMEOUT_MILLIS, 8))) {
      assertThat(client.probeServers(Set.of()).join()).isEqualTo(Map.of(server, true));
    }
  }

  private EnsembleZooKeeper start(int id, int port, List<ZooKeeperPeer> peers) throws IOException {
    return start(id, port, peers, /* startSeconds= */ 60);
  }

  private EnsembleZooKeeper start(int id, int port, List<ZooKeeperPeer> peers, int startSeconds)
      throws IOException {
    EnsembleZooKeeper server =
        EnsembleZooKeeper.start(
            new ZooKeeperSettings(
                data.resolve("server-" + id),
                Optional.empty(),
                HOST,
                Optional.of(HOST),
                port,
                200,
                id,
                peers,
                ZooKeeperPort.PLAIN,
                QuorumTls.PLAIN),
            startSeconds);
    closer.register(server::close);
    return server;
  }

  private static ServerSocket listen() throws IOException {
    ServerSocket socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    socket.setSoTimeout(TIMEOUT_MILLIS);
    return socket;
  }

  private static List<Integer> freePorts(int count) throws IOException {
    try (Closer sockets = Closer.create()) {
      List<Integer> ports = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        ports.add(sockets.register(listen()).getLocalPort());
      }
      return ports;
    }
  }

  /** Starts server 1 without data, and connects servers 2 and 3 to it. */
  private final class Ensemble {
    final ServerSocket secondsQuorumPort = closer.register(listen());
    final ZooKeeperPeer first;
    final EnsembleZooKeeper server;
    final Voter second;
    final Voter third;

    Ensemble(int size) throws IOException {
      Iterator<Integer> ports = freePorts(2 * size).iterator();
      first = new ZooKeeperPeer(1, ADVERTISED, ports.next(), ports.next());
      List<ZooKeeperPeer> peers = new ArrayList<>(List.of(first));
      for (int id = 2; id <= size; id++) {
        int quorumPort = id == 2 ? secondsQuorumPort.getLocalPort() : ports.next();
        peers.add(new ZooKeeperPeer(id, HOST, quorumPort, ports.next()));
      }
      server = start(1, ports.next(), peers);
      second = connect(2);
      third = connect(3);
    }

    Voter connect(long id) throws IOException {
      Socket socket =
          closer.register(
              await()
                  .ignoreExceptions()
                  .until(
                      () -> new Socket(InetAddress.getLoopbackAddress(), first.electionPort()),
                      Socket::isConnected));
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
      Voter voter = new Voter(socket);
      voter.awaitVote(1, 1);
      return voter;
    }

    void elect(long leader) throws IOException {
      second.send(LOOKING, leader, 0, 1);
      third.send(LOOKING, leader, 0, 1);
    }
  }

  private record Vote(boolean looking, long leader, long round) {}

  /** Another server's connection to the election port of server 1. */
  private record Voter(Socket socket) {
    private static final int VOTE_BYTES = 40;

    /** The vote ends with the leader's epoch and the format's version, which stay 0. */
    void send(ServerState state, long leader, long zxid, long round) throws IOException {
      ByteBuffer message = ByteBuffer.allocate(Integer.BYTES + VOTE_BYTES).putInt(VOTE_BYTES);
      message.putInt(List.of(LOOKING, FOLLOWING, LEADING).indexOf(state));
      socket.getOutputStream().write(message.putLong(leader).putLong(zxid).putLong(round).array());
    }

    Vote receive() throws IOException {
      DataInputStream input = new DataInputStream(socket.getInputStream());
      ByteBuffer message = ByteBuffer.wrap(input.readNBytes(input.readInt()));
      return new Vote(message.getInt(0) == 0, message.getLong(4), message.getLong(20));
    }

    void awaitVote(long leader, long round) {
      await().until(this::receive, new Vote(true, leader, round)::equals);
    }

    /** Checks that server 1 stays in its first election, with a vote for this leader. */
    void assertUndecided(long leader) throws IOException {
      for (int i = 0; i < RESENDS; i++) {
        assertThat(receive()).isEqualTo(new Vote(true, leader, 1));
      }
    }
  }
}
