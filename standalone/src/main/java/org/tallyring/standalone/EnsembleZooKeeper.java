package org.tallyring.standalone;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig.ConfigException;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.apache.zookeeper.util.ServiceUtils;

/**
 * One server of a ZooKeeper ensemble in this JVM. It answers clients while more than half of the
 * servers have each other. A JVM can have one.
 */
public final class EnsembleZooKeeper implements AutoCloseable {

  /**
   * After how long without a word from its leader a server looks for another, and sends its clients
   * away. Less than a shard's session lasts by default, so that the shard has time to reach another
   * server before it ends.
   */
  private static final int SILENCE_MILLIS = 4_000;

  /** For how long a leader and who follows it may take to agree on what there is. */
  private static final int AGREEMENT_MILLIS = 10_000;

  /** Whose data it is; ZooKeeper's own name for it. */
  private static final String ID_FILE = "myid";

  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> serving = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Main main = new Main();
  private final ZooKeeperFiles files;
  private volatile boolean closing;
  private volatile boolean inQuorum;

  /** ZooKeeper's own program, which tells how far it is. */
  private final class Main extends QuorumPeerMain {
    @Override
    protected QuorumPeer getQuorumPeer() throws SaslException {
      return new Peer();
    }
  }

  private final class Peer extends QuorumPeer {
    private Peer() throws SaslException {}

    @Override
    public synchronized void start() {
      super.start();
      started.complete(null);
    }

    @Override
    public void setZabState(ZabState state) {
      super.setZabState(state);
      inQuorum = state == ZabState.BROADCAST;
      if (state == ZabState.BROADCAST) {
        serving.complete(null);
      }
    }
  }

  private EnsembleZooKeeper(Path dataDir) {
    files = new ZooKeeperFiles(dataDir);
  }

  /**
   * Starts a server; returns when it looks for the others.
   *
   * @param dataDir where it keeps its snapshots and its log; may be the one of a single server
   * @param host the address to listen on for clients
   * @param port the port there
   * @param tickMillis its unit of time, as for a single server
   * @param id which of the peers it is
   * @param peers all servers, itself among them
   * @param kind whom the port for clients takes
   * @param between whether the servers encrypt among themselves; only with a port that does
   * @throws IOException if the directory cannot be used, or is another server's, or a port cannot
   *     be bound
   */
  public static EnsembleZooKeeper start(
      Path dataDir,
      String host,
      int port,
      int tickMillis,
      int id,
      List<ZooKeeperPeer> peers,
      ZooKeeperPort kind,
      QuorumTls between)
      throws IOException {
    LocalZooKeeper.keepLogStepsSmall();
    kind.prepare();
    // It would listen on a port of its own, on every address.
    System.setProperty("zookeeper.admin.enableServer", "false");
    for (ZooKeeperPeer peer : peers) {
      if (peer.id() == id) {
        requireFree(peer.host(), peer.quorumPort());
        requireFree(peer.host(), peer.electionPort());
      }
    }
    Files.createDirectories(dataDir);
    claim(dataDir, id);
    QuorumPeerConfig config = config(dataDir, host, port, tickMillis, peers, kind, between);
    EnsembleZooKeeper server = new EnsembleZooKeeper(dataDir);
    ServiceUtils.setSystemExitProcedure(
        code -> server.end(new IOException("ZooKeeper exited with code " + code)));
    Thread thread = new Thread(() -> server.run(config), "zookeeper-" + id);
    thread.setDaemon(true);
    thread.start();
    try {
      CompletableFuture.anyOf(server.started, server.stopped).join();
    } catch (CompletionException e) {
      throw new IOException(e.getCause());
    }
    server.files.start();
    return server;
  }

  /** ZooKeeper would try for seconds, and then end the process. */
  private static void requireFree(String host, int port) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw new IOException(host + ":" + port + ": " + e.getMessage());
    }
  }

  /** Two servers that went on from one directory would both say that they had voted. */
  private static void claim(Path dataDir, int id) throws IOException {
    Path file = dataDir.resolve(ID_FILE);
    if (!Files.exists(file)) {
      Files.writeString(file, id + "\n");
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

  private static QuorumPeerConfig config(
      Path dataDir,
      String host,
      int port,
      int tickMillis,
      List<ZooKeeperPeer> peers,
      ZooKeeperPort kind,
      QuorumTls between)
      throws IOException {
    Properties properties = new Properties();
    properties.setProperty("dataDir", dataDir.toString());
    kind.describe(properties, host, port);
    between.describe(properties, kind != ZooKeeperPort.PLAIN);
    properties.setProperty("tickTime", Integer.toString(tickMillis));
    properties.setProperty("initLimit", ticks(AGREEMENT_MILLIS, tickMillis));
    properties.setProperty("syncLimit", ticks(SILENCE_MILLIS, tickMillis));
    properties.setProperty(
        "maxSessionTimeout", Integer.toString(LocalZooKeeper.longestSessionMillis(tickMillis)));
    properties.setProperty(
        "maxClientCnxns", Integer.toString(LocalZooKeeper.MAX_CONNECTIONS_PER_CLIENT));
    peers.forEach(peer -> properties.setProperty("server." + peer.id(), peer.address()));
    QuorumPeerConfig config = new QuorumPeerConfig();
    try {
      config.parseProperties(properties);
    } catch (ConfigException e) {
      throw new IOException(e);
    }
    return config;
  }

  /** At least two: with one, a server that is late by a tick is given up. */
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
      stopped.completeExceptionally(failure);
    }
  }

  /** Completes when it answers clients for the first time. */
  public CompletableFuture<Void> serving() {
    return serving.copy();
  }

  /** Whether it currently leads or follows a quorum, and so serves clients. */
  public boolean isInQuorum() {
    return inQuorum && !closing && !stopped.isDone();
  }

  /** Completes when it has stopped, exceptionally if nobody asked it to. */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Leaves the ensemble; what was acknowledged is on disk. */
  @Override
  public void close() {
    closing = true;
    files.close();
    main.close();
  }
}
