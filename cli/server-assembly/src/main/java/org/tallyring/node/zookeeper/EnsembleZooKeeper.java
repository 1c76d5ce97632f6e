package org.tallyring.node.zookeeper;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.Election;
import org.apache.zookeeper.server.quorum.FastLeaderElection;
import org.apache.zookeeper.server.quorum.Follower;
import org.apache.zookeeper.server.quorum.FollowerZooKeeperServer;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.LeavingFollower;
import org.apache.zookeeper.server.quorum.MultipleAddresses;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig.ConfigException;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.apache.zookeeper.util.ServiceUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.curator.ServerProbe;
import org.tallyring.transport.file.DurableFiles;

/**
 * Runs one server of a ZooKeeper ensemble in this JVM. It serves clients while it is part of a
 * quorum. At most one can run per JVM.
 */
public final class EnsembleZooKeeper implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(EnsembleZooKeeper.class);

  /**
   * ZooKeeper's syncLimit: how long a follower waits for a silent leader before it drops its
   * clients and starts an election. Shorter than a shard's default session timeout, so that the
   * shard can reach another server in time.
   */
  private static final int SYNC_LIMIT_MILLIS = 4_000;

  /**
   * Replaces the syncLimit for the leader's pings, which come twice per tick and wait for no disk.
   * No range can fail over during this time if the leader's machine has failed.
   */
  private static final int LEADER_TIMEOUT_MILLIS = 800;

  /**
   * A new leader gets the syncLimit for this long, so that an overloaded ensemble still makes
   * progress between elections.
   */
  private static final int NEW_LEADER_SECONDS = 10;

  /**
   * The same after this server's start, when the other servers may be starting too, and pause to
   * load classes.
   */
  private static final int START_SECONDS = 60;

  /**
   * A follower leaves its leader only if their link stays broken this long, because a node that
   * starts or is overloaded can miss heartbeats for a second. A dead leader times out sooner.
   */
  private static final Duration BROKEN_LINK_GRACE = Duration.ofSeconds(2);

  /** Gives each delayed task its own thread: they are rare, and leaving a leader can block. */
  private static final Executor DELAYED =
      task -> Thread.ofPlatform().name("zookeeper-follower").daemon().start(task);

  /** ZooKeeper's initLimit: how long a follower may take to connect and sync with the leader. */
  private static final int INIT_LIMIT_MILLIS = 10_000;

  /** How long a new leader without a quorum ignores that another server looks for a leader. */
  private static final int ABANDONED_LEADER_MILLIS = 3_000;

  /** The file in which ZooKeeper expects the server id. */
  private static final String ID_FILE = "myid";

  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> serving = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Main main = new Main();
  private final ZooKeeperFiles files;
  private final String quorumHost;
  private final int startSeconds;

  /** ZooKeeper's file for a server that is meant to be empty. It deletes the file at its start. */
  private final Path marker;

  private final boolean hadMarker;
  private volatile boolean closing;
  private volatile boolean inQuorum;

  /** Null before the start. */
  private volatile @Nullable Peer peer;

  /** Null while it serves no clients. */
  private volatile @Nullable ZooKeeperServer active;

  /** ZooKeeper's main class, with a peer that reports its state. */
  private final class Main extends QuorumPeerMain {
    @Override
    protected QuorumPeer getQuorumPeer() throws SaslException {
      return new Peer();
    }
  }

  private final class Peer extends QuorumPeer {
    private final long createdAt = System.nanoTime();

    /** Confined to the peer's thread. */
    private long leftQuorumAt = createdAt;

    private Peer() throws SaslException {}

    @Override
    public synchronized void start() {
      super.start();
      peer = this;
      started.complete(null);
    }

    @Override
    protected Follower makeFollower(FileTxnSnapLog transactions) throws IOException {
      return new LeavingFollower(this, transactions);
    }

    @Override
    public void setZooKeeperServer(@Nullable ZooKeeperServer server) {
      active = server;
      super.setZooKeeperServer(server);
    }

    private AvoidingElection election() {
      return (AvoidingElection) makeLEStrategy();
    }

    private Duration grace() {
      boolean starting = System.nanoTime() - createdAt < TimeUnit.SECONDS.toNanos(startSeconds);
      return starting || inQuorum ? BROKEN_LINK_GRACE : Duration.ZERO;
    }

    private void leaveAvoidedLeader() {
      Duration grace = grace();
      CompletableFuture.delayedExecutor(grace.toMillis(), TimeUnit.MILLISECONDS, DELAYED)
          .execute(() -> leaveIfAvoidedFor(grace));
    }

    private void leaveIfAvoidedFor(Duration grace) {
      if (follower instanceof LeavingFollower following) {
        long leaderId = getCurrentVote().getId();
        if (election().avoids(leaderId, grace)) {
          log.warn(
              "Leaving ZooKeeper's leader, voter {}: the link to its node is broken", leaderId);
          following.leave();
        }
      }
    }

    /** Only a leader reads this, to bind it. */
    @Override
    public MultipleAddresses getQuorumAddress() {
      return listenAddress(super.getQuorumAddress());
    }

    /**
     * The listener binds this address. Other threads send it to a server with a higher id, which
     * connects back to it, and so needs the advertised one.
     */
    @Override
    public MultipleAddresses getElectionAddress() {
      return Thread.currentThread() instanceof QuorumCnxManager.Listener
          ? listenAddress(super.getElectionAddress())
          : super.getElectionAddress();
    }

    private MultipleAddresses listenAddress(MultipleAddresses advertised) {
      return new MultipleAddresses(
          new InetSocketAddress(quorumHost, advertised.getOne().getPort()));
    }

    @Override
    protected Election createElectionAlgorithm(int type) {
      QuorumCnxManager connections = createCnxnManager();
      connections.listener.start();
      FirstElection election = new FirstElection(this, connections, marker, hadMarker);
      election.start();
      return election;
    }

    /**
     * Each start begins a new log. ZooKeeper would not notice that an earlier one is cut off, and
     * would replay around the gap. After a snapshot, it needs only the new one.
     */
    private void supersedeEarlierLogs() {
      try {
        getActiveServer().takeSnapshot(/* syncSnap= */ true);
      } catch (IOException e) {
        end(e);
      }
    }

    @Override
    public void setZabState(ZabState state) {
      super.setZabState(state);
      if (inQuorum && state != ZabState.BROADCAST) {
        leftQuorumAt = System.nanoTime();
      }
      inQuorum = state == ZabState.BROADCAST;
      if (state == ZabState.DISCOVERY) {
        // The link may have broken since the vote.
        leaveAvoidedLeader();
      } else if (state == ZabState.SYNCHRONIZATION) {
        try {
          ZooKeeperFiles.persistSnapshot(getTxnFactory());
        } catch (IOException e) {
          end(e);
        }
      } else if (state == ZabState.BROADCAST) {
        log.info(
            "ZooKeeper's leader is voter {}, after {} ms without a quorum",
            getCurrentVote().getId(),
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - leftQuorumAt));
        // A leader has just taken a snapshot.
        if (follower != null && !serving.isDone()) {
          supersedeEarlierLogs();
        }
        serving.complete(null);
        if (follower != null) {
          Socket leader = follower.getSocket();
          long age = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - createdAt);
          long seconds = Math.max(NEW_LEADER_SECONDS, startSeconds - age);
          CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS, DELAYED)
              .execute(() -> shortenTimeout(leader));
        }
      }
    }

    private void shortenTimeout(Socket leader) {
      try {
        leader.setSoTimeout(Math.max(LEADER_TIMEOUT_MILLIS, 2 * getTickTime()));
      } catch (SocketException closed) {
        // That leader has been replaced already.
      }
    }
  }

  private EnsembleZooKeeper(Path dataDir, String quorumHost, int startSeconds) {
    files = new ZooKeeperFiles(dataDir);
    this.quorumHost = quorumHost;
    this.startSeconds = startSeconds;
    marker = dataDir.resolve("initialize");
    hadMarker = Files.exists(marker);
  }

  /**
   * Starts a server, and returns once leader election has begun.
   *
   * @throws IOException if the directory is unusable or belongs to another server, or a port cannot
   *     be bound
   */
  public static EnsembleZooKeeper start(ZooKeeperSettings settings) throws IOException {
    return start(settings, START_SECONDS);
  }

  static EnsembleZooKeeper start(ZooKeeperSettings settings, int startSeconds) throws IOException {
    int id = settings.id();
    String quorumHost = settings.quorumHost().orElseThrow();
    LocalZooKeeper.limitLogPreallocation();
    settings.clientTls().prepare();
    // The admin server would open another port, on all interfaces.
    System.setProperty("zookeeper.admin.enableServer", "false");
    // Closing a TLS connection to a silent peer can block the thread that elects or pings.
    System.setProperty("zookeeper.learner.closeSocketAsync", "true");
    System.setProperty("zookeeper.leader.closeSocketAsync", "true");
    // A server that starts an election late learns a better vote only when it is repeated. With the
    // default backoff, that took up to 10 s.
    System.setProperty(FastLeaderElection.MAX_NOTIFICATION_INTERVAL, "300");
    // A new leader whose voters have begun another election would wait for the whole initLimit.
    Leader.setMaxTimeToWaitForEpoch(ABANDONED_LEADER_MILLIS);
    for (ZooKeeperPeer peer : settings.peers()) {
      if (peer.id() == id) {
        requireFree(quorumHost, peer.quorumPort());
        requireFree(quorumHost, peer.electionPort());
      }
    }
    claim(settings.dataDir(), id);
    QuorumPeerConfig config = config(settings);
    EnsembleZooKeeper server = new EnsembleZooKeeper(settings.dataDir(), quorumHost, startSeconds);
    ServiceUtils.setSystemExitProcedure(
        code -> server.end(new IOException("ZooKeeper exited with code " + code)));
    new ThreadFactoryBuilder()
        .setNameFormat("zookeeper-" + id)
        .setDaemon(true)
        .build()
        .newThread(() -> server.run(config))
        .start();
    try {
      CompletableFuture.anyOf(server.started, server.stopped).join();
    } catch (CompletionException e) {
      throw new IOException(e.getCause());
    }
    server.files.start();
    settings.peers().stream()
        .filter(peer -> peer.id() == id)
        .forEach(self -> ServerProbe.addLocal(self.host(), settings.port(), server::status));
    return server;
  }

  /** Fails fast: ZooKeeper would retry for seconds, and then exit the process. */
  private static void requireFree(String host, int port) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw new IOException(host + ":" + port + ": " + e.getMessage());
    }
  }

  /** Binds the directory to one server id, so that two servers cannot vote with the same state. */
  private static void claim(Path dataDir, int id) throws IOException {
    Path file = dataDir.resolve(ID_FILE);
    if (!Files.exists(file)) {
      DurableFiles.write(file, id + "\n");
      return;
    }
    String owner = Files.readString(file).strip();
    if (!owner.equals(Integer.toString(id))) {
      throw new IOException(
          ("%s holds the data of server %s, not of server %d; check zookeeper.id and"
                  + " zookeeper.data-dir")
              .formatted(dataDir, owner, id));
    }
  }

  private static QuorumPeerConfig config(ZooKeeperSettings settings) throws IOException {
    int tickMillis = settings.tickMillis();
    Properties properties = new Properties();
    properties.setProperty("dataDir", settings.dataDir().toString());
    settings.clientTls().configure(properties, settings.host(), settings.port());
    settings.quorumTls().configure(properties, settings.clientTls() != ZooKeeperPort.PLAIN);
    properties.setProperty("tickTime", Integer.toString(tickMillis));
    properties.setProperty("initLimit", ticks(INIT_LIMIT_MILLIS, tickMillis));
    properties.setProperty("syncLimit", ticks(SYNC_LIMIT_MILLIS, tickMillis));
    properties.setProperty(
        "maxSessionTimeout", Integer.toString(LocalZooKeeper.maxSessionTimeoutMillis(tickMillis)));
    properties.setProperty(
        "maxClientCnxns", Integer.toString(LocalZooKeeper.MAX_CONNECTIONS_PER_CLIENT));
    settings.peers().forEach(peer -> properties.setProperty("server." + peer.id(), peer.address()));
    QuorumPeerConfig config = new QuorumPeerConfig();
    try {
      config.parseProperties(properties);
    } catch (ConfigException e) {
      throw new IOException(e);
    }
    return config;
  }

  /** At least two ticks: with one, a server that is a tick late would be dropped. */
  private static String ticks(int millis, int tickMillis) {
    return Integer.toString(Math.max(2, millis / tickMillis));
  }

  private void run(QuorumPeerConfig config) {
    try {
      main.runFromConfig(config);
      end(new IOException("ZooKeeper stopped unexpectedly"));
    } catch (Exception e) {
      end(e);
    }
  }

  private void end(Exception failure) {
    if (closing) {
      stopped.complete(null);
    } else {
      stopped.completeExceptionally(
          new IOException(
              "ZooKeeper has stopped after a failure: "
                  + failure
                  + ". Check the log, then start it again. If its files are damaged, empty its data"
                  + " directory while the other servers have a quorum",
              failure));
    }
  }

  /** What the command {@code srvr} would report. */
  private ServerProbe.Status status() {
    ZooKeeperServer server = active;
    if (server == null || !server.isRunning()) {
      return ServerProbe.Status.UNAVAILABLE;
    }
    return server instanceof FollowerZooKeeperServer
        ? ServerProbe.Status.FOLLOWING
        : ServerProbe.Status.SERVING;
  }

  /**
   * Makes this server avoid the leaders that its node cannot work with; see {@link
   * AvoidingElection}. It avoids none unless the sound links connect it to a majority.
   *
   * @param sound whether the link to the node of each other server works, by server id. It omits
   *     the servers whose nodes are not known to run
   */
  public void followLinks(Map<Integer, Boolean> sound) {
    Peer running = requireNonNull(peer);
    running.election().followLinks(sound);
    running.leaveAvoidedLeader();
  }

  /** Completes when the server first serves clients. */
  public CompletableFuture<Void> serving() {
    return serving.copy();
  }

  /** Whether it currently leads or follows a quorum, and so serves clients. */
  public boolean isInQuorum() {
    return inQuorum && !closing && !stopped.isDone();
  }

  /** Completes when the server stops; exceptionally unless it was closed. */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Leaves the ensemble. Acknowledged writes are on disk. */
  @Override
  public void close() {
    closing = true;
    files.close();
    main.close();
  }
}
