package org.tallyring.shardserver.coordination;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** Runs a ZooKeeper server that can come back at the same address with other data. */
public final class ReplaceableZooKeeper implements AutoCloseable {

  private static final int TICK_MILLIS = 500;
  private static final int MAX_CLIENTS = 60;

  private final Path directory;
  private NIOServerCnxnFactory connections;
  private Path data;
  private final int port;

  /** Starts on the empty data directory {@code newest}. */
  public ReplaceableZooKeeper(Path directory) throws Exception {
    this.directory = directory;
    data = directory.resolve("newest");
    connections = start(data, 0, 0);
    port = connections.getLocalPort();
  }

  private static NIOServerCnxnFactory start(Path data, int port, long minimumZxid)
      throws Exception {
    Files.createDirectories(data);
    ZooKeeperServer server = new ZooKeeperServer(data.toFile(), data.toFile(), TICK_MILLIS);
    server.startdata();
    if (server.getZxid() < minimumZxid) {
      server.setZxid(minimumZxid);
      server.getZKDatabase().setlastProcessedZxid(minimumZxid);
    }
    NIOServerCnxnFactory connections = new NIOServerCnxnFactory();
    connections.configure(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), MAX_CLIENTS);
    connections.startup(server);
    return connections;
  }

  public String connectString() {
    return "127.0.0.1:" + port;
  }

  /** Copies the data of the running server. */
  public void copyTo(String name) throws IOException {
    try (Stream<Path> tree = Files.walk(data)) {
      for (Path path : tree.toList()) {
        Files.copy(path, directory.resolve(name).resolve(data.relativize(path)));
      }
    }
  }

  /** Restarts on a data directory, in a new epoch as an ensemble does, so that zxids still rise. */
  public void restartOn(String name) throws Exception {
    long epoch = connections.getZooKeeperServer().getZxid() >> 32;
    connections.shutdown();
    data = directory.resolve(name);
    connections = start(data, port, (epoch + 1) << 32);
  }

  @Override
  public void close() {
    connections.shutdown();
  }
}
