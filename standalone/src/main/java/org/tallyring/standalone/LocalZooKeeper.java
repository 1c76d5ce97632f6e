package org.tallyring.standalone;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * One ZooKeeper server in this JVM: the coordination of a single machine and of trials. A cluster
 * that must survive the loss of a machine needs three: {@link EnsembleZooKeeper}.
 */
public final class LocalZooKeeper implements AutoCloseable {

  static final int MAX_CONNECTIONS_PER_CLIENT = 200;
  private static final int SYSTEM_BACKLOG = -1;

  /** ZooKeeper's own bound is 20 ticks, which would rule out short ones. */
  private static final int LONGEST_SESSION_MILLIS = 60_000;

  private final ServerCnxnFactory connections;
  private final Server server;
  private final ZooKeeperFiles files;

  /** After a failed write ZooKeeper only changes its state, and keeps its port open. */
  private static final class Server extends ZooKeeperServer {
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private final Path dataDir;

    private Server(Path dataDir, int tickMillis) throws IOException {
      super(dataDir.toFile(), dataDir.toFile(), tickMillis);
      this.dataDir = dataDir;
    }

    @Override
    protected void setState(State state) {
      super.setState(state);
      if (state == State.ERROR) {
        failure.completeExceptionally(
            new IOException(
                "ZooKeeper has stopped after a failure. Check the log and the free space of "
                    + dataDir
                    + ", then start it again"));
      }
    }
  }

  private LocalZooKeeper(ServerCnxnFactory connections, Server server, ZooKeeperFiles files) {
    this.connections = connections;
    this.server = server;
    this.files = files;
  }

  /**
   * Starts a server; returns when it takes connections.
   *
   * @param dataDir where it keeps its snapshots and its log
   * @param host the address to listen on
   * @param port the port to listen on; 0 for any
   * @param tickMillis its unit of time: sessions last at least 2 ticks and at most a minute without
   *     contact, and their end is noticed up to a tick late
   * @throws IOException if the directory cannot be used or the port not be bound
   */
  public static LocalZooKeeper start(Path dataDir, String host, int port, int tickMillis)
      throws IOException {
    return start(dataDir, host, port, tickMillis, ZooKeeperPort.PLAIN);
  }

  /**
   * As above.
   *
   * @param kind whom the port takes
   */
  public static LocalZooKeeper start(
      Path dataDir, String host, int port, int tickMillis, ZooKeeperPort kind) throws IOException {
    keepLogStepsSmall();
    kind.prepare();
    Files.createDirectories(dataDir);
    Server server = new Server(dataDir, tickMillis);
    server.setMaxSessionTimeout(longestSessionMillis(tickMillis));
    ServerCnxnFactory connections = ServerCnxnFactory.createFactory();
    connections.configure(
        new InetSocketAddress(host, port),
        MAX_CONNECTIONS_PER_CLIENT,
        SYSTEM_BACKLOG,
        kind == ZooKeeperPort.ENCRYPTED);
    try {
      connections.startup(server);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("ZooKeeper: interrupted while starting", e);
    }
    ZooKeeperFiles files = new ZooKeeperFiles(dataDir);
    files.start();
    return new LocalZooKeeper(connections, server, files);
  }

  /**
   * The log file is filled with zeros ahead in steps of this many KiB; the default of 64 MiB costs
   * a small disk more than all the data of a single machine.
   */
  static void keepLogStepsSmall() {
    if (System.getProperty("zookeeper.preAllocSize") == null) {
      System.setProperty("zookeeper.preAllocSize", "4096");
    }
  }

  /** For how long a session may last without contact. */
  static int longestSessionMillis(int tickMillis) {
    return Math.max(LONGEST_SESSION_MILLIS, 2 * tickMillis);
  }

  /** Whether it processes requests. */
  public boolean isServing() {
    return server.isRunning();
  }

  /** Completes exceptionally when it has failed, for instance because its disk is full. */
  public CompletableFuture<Void> failure() {
    return server.failure.copy();
  }

  /** The port that is listened on. */
  public int port() {
    return connections.getLocalPort();
  }

  /**
   * Ends the sessions that are on disk, and with them the locks and registrations of a process that
   * was killed. For those who know that nobody can go on with one: the others would wait until each
   * has run out.
   */
  void endSessions() {
    server.getZKDatabase().getSessions().forEach(server::closeSession);
  }

  /** Ends all connections and the server; what was acknowledged is on disk. */
  @Override
  public void close() {
    files.close();
    connections.shutdown();
    server.shutdown();
  }
}
