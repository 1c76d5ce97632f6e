package org.tallyring.shardserver.coordination;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import org.apache.curator.test.InstanceSpec;
import org.apache.zookeeper.server.ServerMetrics;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;

/** An in-process ensemble of three ZooKeeper servers, in which a follower can be partitioned. */
final class LocalEnsemble implements AutoCloseable {

  /** By default, the servers cap session timeouts at this. */
  static final int MAX_SESSION_MILLIS = 2_000;

  private static final int SERVERS = 3;
  private static final int TICK_MILLIS = 200;

  /** How long a follower takes to notice a silent leader: five session timeouts. */
  private static final int SYNC_LIMIT_TICKS = 50;

  private record Ports(int client, int quorum, int election) {}

  /** Reaches its peers through its own proxies, so it has its own list of addresses. */
  private static final class Server extends QuorumPeerMain {
    final int clientPort;
    final List<SilencedLink> links = new ArrayList<>();

    Server(Path directory, int id, List<Ports> ports, int maxSessionMillis) throws Exception {
      clientPort = ports.get(id).client();
      Path data = Files.createDirectories(directory.resolve("server-" + id));
      Files.writeString(data.resolve("myid"), Integer.toString(id));
      Properties settings = new Properties();
      settings.setProperty("dataDir", data.toString());
      settings.setProperty("clientPortAddress", "127.0.0.1");
      settings.setProperty("clientPort", Integer.toString(clientPort));
      settings.setProperty("tickTime", Integer.toString(TICK_MILLIS));
      settings.setProperty("initLimit", Integer.toString(SYNC_LIMIT_TICKS));
      settings.setProperty("syncLimit", Integer.toString(SYNC_LIMIT_TICKS));
      settings.setProperty("maxSessionTimeout", Integer.toString(maxSessionMillis));
      settings.setProperty("admin.enableServer", "false");
      // A busy disk must not delay responses beyond the session timeout.
      settings.setProperty("forceSync", "no");
      for (int other = 0; other < ports.size(); other++) {
        int quorum = ports.get(other).quorum();
        if (other != id) {
          SilencedLink link = new SilencedLink(quorum);
          links.add(link);
          quorum = link.port();
        }
        settings.setProperty(
            "server." + other, "127.0.0.1:" + quorum + ":" + ports.get(other).election());
      }
      QuorumPeerConfig config = new QuorumPeerConfig();
      config.parseProperties(settings);
      Thread thread = new Thread(() -> run(config), "zookeeper-" + id);
      thread.setDaemon(true);
      thread.start();
    }

    private void run(QuorumPeerConfig config) {
      try {
        runFromConfig(config);
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }

    long lastZxid() {
      return quorumPeer.getActiveServer().getZxid();
    }

    boolean is(QuorumPeer.ServerState state) {
      QuorumPeer peer = quorumPeer;
      return peer != null && peer.getPeerState() == state;
    }

    /** Whether the server is synchronized. One that is only elected may still fail to connect. */
    boolean serves() {
      QuorumPeer peer = quorumPeer;
      return peer != null && peer.getZabState() == QuorumPeer.ZabState.BROADCAST;
    }
  }

  private final List<Server> servers = new ArrayList<>();

  LocalEnsemble(Path directory) throws Exception {
    this(directory, MAX_SESSION_MILLIS);
  }

  LocalEnsemble(Path directory, int maxSessionMillis) throws Exception {
    List<Ports> ports = new ArrayList<>();
    for (int i = 0; i < SERVERS; i++) {
      ports.add(
          new Ports(
              InstanceSpec.getRandomPort(),
              InstanceSpec.getRandomPort(),
              InstanceSpec.getRandomPort()));
    }
    for (int i = 0; i < SERVERS; i++) {
      servers.add(new Server(directory, i, ports, maxSessionMillis));
    }
    CoordinationFixture.until(() -> servers.stream().allMatch(Server::serves));
  }

  private Server first(QuorumPeer.ServerState state) {
    return servers.stream().filter(server -> server.is(state)).findFirst().orElseThrow();
  }

  String leader() {
    return "127.0.0.1:" + first(QuorumPeer.ServerState.LEADING).clientPort;
  }

  String follower() {
    return "127.0.0.1:" + first(QuorumPeer.ServerState.FOLLOWING).clientPort;
  }

  String connectString() {
    return servers.stream().map(server -> "127.0.0.1:" + server.clientPort).collect(joining(","));
  }

  /** The number of transactions under the current leader. */
  long transactions() {
    return first(QuorumPeer.ServerState.LEADING).lastZxid() & 0xffff_ffffL;
  }

  /** The reads that the servers of this JVM have served, except for heartbeats. */
  static long reads() {
    LongAdder reads = new LongAdder();
    ServerMetrics.getMetrics()
        .getMetricsProvider()
        .dump((name, value) ->
            reads.add(name.matches("cnt_.*_read_per_namespace") ? (Long) value : 0));
    return reads.sum();
  }

  /** Partitions both followers, which leaves the leader without a quorum before it notices. */
  void cutOffFollowers() {
    servers.forEach(server -> server.links.forEach(SilencedLink::cut));
  }

  void healAll() {
    servers.forEach(server -> server.links.forEach(SilencedLink::heal));
  }

  /** Partitions a follower from its peers; its clients can still reach it. */
  void cutOff(String follower) {
    links(follower).forEach(SilencedLink::cut);
  }

  void heal(String follower) {
    links(follower).forEach(SilencedLink::heal);
  }

  private List<SilencedLink> links(String follower) {
    return servers.stream()
        .filter(server -> follower.endsWith(":" + server.clientPort))
        .findFirst()
        .orElseThrow()
        .links;
  }

  @Override
  public void close() throws IOException {
    for (Server server : servers) {
      server.close();
      for (SilencedLink link : server.links) {
        link.close();
      }
    }
  }
}
