package org.tallyring.benchmarks.redis;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.process.FreePorts;
import org.tallyring.load.process.ServerProcess;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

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

  private final String program;
  private final ServerProcess process;
  private final int port;

  private RedisServer(String program, ServerProcess process, int port) {
    this.program = program;
    this.process = process;
    this.port = port;
  }

  /**
   * Starts a server.
   *
   * @param program the path or name of {@code redis-server}
   * @param parent the parent of its data directory; null for the system's temporary directory
   */
  public static RedisServer start(String program, Fsync fsync, @Nullable Path parent)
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
            fsync.name().toLowerCase(Locale.ROOT),
            "--auto-aof-rewrite-percentage",
            "0");
    return new RedisServer(
        program,
        ServerProcess.start(command, directory, "Ready to accept connections", START_TIMEOUT),
        port);
  }

  /** Adds each member once with its count, which is much faster than an increment per event. */
  public static void load(Jedis connection, String set, Multiset<String> members) {
    for (List<String> some : Iterables.partition(members.elementSet(), MEMBERS_PER_CALL)) {
      connection.zadd(set, Maps.toMap(some, member -> (double) members.count(member)));
    }
  }

  /** Sends a number of increments, each to all of the sets, in one round trip. */
  public static void increment(
      Jedis connection, List<String> sets, Supplier<String> members, int count) {
    var pipeline = connection.pipelined();
    for (int i = 0; i < count; i++) {
      String member = members.get();
      sets.forEach(set -> pipeline.zincrby(set, 1, member));
    }
    for (Object reply : pipeline.syncAndReturnAll()) {
      if (reply instanceof JedisDataException e) {
        throw e;
      }
    }
  }

  /** Opens a connection, which the caller closes. */
  public Jedis connect() {
    Connection connection = new Connection("127.0.0.1", port);
    connection.connect();
    // A union of large sets outlasts the default of 2 s.
    connection.setSoTimeout(0);
    return new Jedis(connection);
  }

  /**
   * Runs {@code redis-benchmark}, which is next to the server's program, and returns its report.
   */
  public String benchmark(List<String> arguments) throws IOException, InterruptedException {
    String sibling = Path.of(program).resolveSibling("redis-benchmark").toString();
    List<String> command = Lists.newArrayList(sibling, "--csv", "-p", Integer.toString(port));
    command.addAll(arguments);
    return ServerProcesses.run(command);
  }

  /** The CPU time that the server has used, in nanoseconds. */
  public double cpuNanos() {
    return process.cpuNanos();
  }

  @Override
  public void close() {
    process.close();
  }
}
