package org.tallyring.node.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.tallyring.transport.file.DurableFiles;

/**
 * Runs a single ZooKeeper server in this JVM, for one machine or for evaluation. A cluster that
 * must survive the loss of a machine needs three: see {@link EnsembleZooKeeper}.
 */
public final class LocalZooKeeper implements AutoCloseable {

  static final int MAX_CONNECTIONS_PER_CLIENT = 200;
  private static final int SYSTEM_BACKLOG = -1;

  /** ZooKeeper's default maximum is 20 ticks, which is too low if ticks are short. */
  private static final int MAX_SESSION_TIMEOUT_MILLIS = 60_000;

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
   * Starts a server, and returns when it accepts connections.
   *
   * @param dataDir holds the snapshots and the transaction log
   * @param host the listen address
   * @param port the port to listen on; 0 for any
   * @param tickMillis ZooKeeper's tickTime: session timeouts range from 2 ticks to a minute, and
   *     expiry is detected up to a tick late
   * @throws IOException if the directory is unusable or the port cannot be bound
   */
  public static LocalZooKeeper start(Path dataDir, String host, int port, int tickMillis)
      throws IOException {
    return start(dataDir, host, port, tickMillis, ZooKeeperPort.PLAIN);
  }

  /** Starts a server whose client port has the given TLS mode. */
  public static LocalZooKeeper start(
      Path dataDir, String host, int port, int tickMillis, ZooKeeperPort clientTls)
      throws IOException {
    limitLogPreallocation();
    clientTls.prepare();
    DurableFiles.createDirectories(dataDir);
    Server server = new Server(dataDir, tickMillis);
    server.setMaxSessionTimeout(maxSessionTimeoutMillis(tickMillis));
    ServerCnxnFactory connections = ServerCnxnFactory.createFactory();
    connections.configure(
        new InetSocketAddress(host, port),
        MAX_CONNECTIONS_PER_CLIENT,
        SYSTEM_BACKLOG,
        clientTls == ZooKeeperPort.ENCRYPTED);
    try {
      server.startdata();
      ZooKeeperFiles.persistSnapshot(server.getTxnLogFactory());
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
   * Preallocates the transaction log in steps of 4 MiB (the property is in KiB). The default of 64
   * MiB can exceed all the data of a small single-machine cluster.
   */
  static void limitLogPreallocation() {
    if (System.getProperty("zookeeper.preAllocSize") == null) {
      System.setProperty("zookeeper.preAllocSize", "4096");
    }
  }

  static int maxSessionTimeoutMillis(int tickMillis) {
    return Math.max(MAX_SESSION_TIMEOUT_MILLIS, 2 * tickMillis);
  }

  /** Whether it processes requests. */
  public boolean isServing() {
    return server.isRunning();
  }

  /** Completes exceptionally when the server fails, for example because its disk is full. */
  public CompletableFuture<Void> failure() {
    return server.failure.copy();
  }

  /** Returns the bound port. */
  public int port() {
    return connections.getLocalPort();
  }

  /**
   * Closes the sessions restored from disk, which releases the locks and registrations of a killed
   * process without waiting for expiry. Call it only if no client can resume a session.
   */
  public void endSessions() {
    server.getZKDatabase().getSessions().forEach(server::closeSession);
  }

  /** Closes all connections and stops the server. Acknowledged writes are on disk. */
  @Override
  public void close() {
    files.close();
    connections.shutdown();
    server.shutdown();
  }
}
