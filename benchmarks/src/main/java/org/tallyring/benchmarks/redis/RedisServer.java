package org.tallyring.benchmarks.redis;

import static com.google.common.collect.ImmutableMultiset.toImmutableMultiset;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.keys.ZipfKeys;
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
  private final List<RedisServer> replicas = new ArrayList<>();

  private RedisServer(String program, ServerProcess process, int port) {
    this.program = program;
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
            program,
            ServerProcess.start(command, directory, "Ready to accept connections", START_TIMEOUT),
            port);
    try (Jedis connection = server.connect()) {
      for (int i = 0; i < replicas; i++) {
        server.replicas.add(start(program, fsync, 0, 0, parent));
        try (Jedis replica = server.replicas.get(i).connect()) {
          replica.replicaof("127.0.0.1", port);
        }
      }
      fill(connection, members);
      if (connection.waitReplicas(replicas, START_TIMEOUT.toMillis()) != replicas) {
        throw new IOException("Redis's replicas did not catch up within " + START_TIMEOUT);
      }
      connection.configSet("appendfsync", fsync.name().toLowerCase(Locale.ROOT));
    } catch (IOException | InterruptedException | RuntimeException failure) {
      server.close();
      throw failure;
    }
    return server;
  }

  private static void fill(Jedis connection, int members) {
    Multiset<String> once =
        IntStream.range(0, members).mapToObj(ZipfKeys::key).collect(toImmutableMultiset());
    Recipe.SETS.forEach(set -> load(connection, set, once));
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

  /** The sorted sets in which an increment counts. The last one has the counts of all time. */
  public static List<String> sets() {
    return Recipe.SETS;
  }

  /** Opens a connection, which the caller closes. */
  public Jedis connect() {
    Connection connection = new Connection("127.0.0.1", port);
    connection.connect();
    // A union of large sets, or the wait for a replica, outlasts the default of 2 s.
    connection.setSoTimeout(0);
    return new Jedis(connection);
  }

  /**
   * Runs {@code redis-benchmark}, which is next to the server's program, and returns its report.
   */
  public String benchmark(String... arguments) throws IOException, InterruptedException {
    String sibling = Path.of(program).resolveSibling("redis-benchmark").toString();
    List<String> command = Lists.newArrayList(sibling, "-q", "-p", Integer.toString(port));
    Collections.addAll(command, arguments);
    return ServerProcesses.run(command);
  }

  boolean isReplicated() {
    return !replicas.isEmpty();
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
