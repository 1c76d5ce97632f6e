package org.tallyring.benchmarks.redis;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.FreePorts;
import org.tallyring.load.process.ServerProcess;

/**
 * A fresh {@code redis-server} with an append-only file, on loopback, in a directory of its own.
 */
public final class RedisServer implements AutoCloseable {

  /** When the append-only file is fsynced. */
  public enum Fsync {
    /** Once per second, so the last second of acknowledged writes can be lost. */
    EVERYSEC,
    /** Before each acknowledgement. */
    ALWAYS
  }

  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final int MEMBERS_PER_CALL = 1_000;

  private final ServerProcess process;
  private final int port;
  private final List<RedisServer> replicas = new ArrayList<>();

  private RedisServer(ServerProcess process, int port) {
    this.process = process;
    this.port = port;
  }

  /**
   * Starts a server and its replicas, preloads every member into every set, then sets the fsync
   * policy.
   *
   * @param program the path or name of {@code redis-server}
   * @param parent the parent of its data directory; null for the system's temporary directory
   */
  public static RedisServer start(
      String program, Fsync fsync, int members, int replicas, @Nullable Path parent)
      throws IOException, InterruptedException {
    int port = FreePorts.find(0);
    Path directory = ServerProcess.directory(parent);
    List<String> command =
        List.of(
            program,
            "--port",
            Integer.toString(port),
            "--bind",
            "127.0.0.1",
            "--dir",
            directory.toString(),
            "--save",
            "",
            "--appendonly",
            "yes",
            "--appendfsync",
            "no",
            "--repl-diskless-sync-delay",
            "0",
            "--auto-aof-rewrite-percentage",
            "0");
    RedisServer server =
        new RedisServer(
            ServerProcess.start(command, directory, "Ready to accept connections", START_TIMEOUT),
            port);
    try (RespConnection connection = server.connect()) {
      for (int i = 0; i < replicas; i++) {
        server.replicas.add(start(program, fsync, 0, 0, parent));
        try (RespConnection replica = server.replicas.get(i).connect()) {
          replica.call("REPLICAOF", "127.0.0.1", Integer.toString(port));
        }
      }
      fill(connection, members);
      String all = Integer.toString(replicas);
      if (!connection.call("WAIT", all, Long.toString(START_TIMEOUT.toMillis())).equals(all)) {
        throw new IOException("Redis's replicas did not catch up within " + START_TIMEOUT);
      }
      connection.call("CONFIG", "SET", "appendfsync", fsync.name().toLowerCase(Locale.ROOT));
    } catch (IOException | InterruptedException | RuntimeException failure) {
      server.close();
      throw failure;
    }
    return server;
  }

  private static void fill(RespConnection connection, int members) throws IOException {
    for (int from = 0; from < members; from += MEMBERS_PER_CALL) {
      int count = Math.min(MEMBERS_PER_CALL, members - from);
      for (String set : Recipe.SETS) {
        String[] words = new String[2 + 2 * count];
        words[0] = "ZADD";
        words[1] = set;
        for (int i = 0; i < count; i++) {
          words[2 + 2 * i] = "1";
          words[3 + 2 * i] = ZipfKeys.key(from + i);
        }
        connection.call(words);
      }
    }
  }

  /** The sorted sets in which an increment counts. The last one has the counts of all time. */
  public static List<String> sets() {
    return Recipe.SETS;
  }

  /** Opens a connection, which the caller closes. */
  public RespConnection connect() throws IOException {
    return RespConnection.to(port);
  }

  boolean isReplicated() {
    return !replicas.isEmpty();
  }

  ServerProcess process() {
    return process;
  }

  /** The CPU time that the server and its replicas have used, in nanoseconds. */
  public double cpuNanos() {
    return process.cpuNanos() + replicas.stream().mapToDouble(RedisServer::cpuNanos).sum();
  }

  @Override
  public void close() {
    process.close();
    replicas.forEach(RedisServer::close);
  }
}
