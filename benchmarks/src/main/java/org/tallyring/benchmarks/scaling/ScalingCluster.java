package org.tallyring.benchmarks.scaling;

import static org.tallyring.benchmarks.process.GeneratedCluster.role;

import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.load.MetricsPages;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.transport.credential.Credentials;

/**
 * Prepares and observes a {@link GeneratedCluster} with any number of shards, in a temporary
 * directory.
 */
final class ScalingCluster implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final long CALL_SECONDS = 5;
  private static final int SHARD_METRICS_OFFSET = 300;
  private static final int LAST_PORT_OFFSET = 402;

  private final int ranges;
  private final Path directory;
  private final GeneratedCluster servers;

  /**
   * Starts nothing yet.
   *
   * @param environment the variables of each role, as {@code NAME=value}
   */
  ScalingCluster(ServerOptions options, int ranges, Function<String, List<String>> environment)
      throws IOException {
    this.ranges = ranges;
    directory = options.directory();
    servers = options.oneHost(directory, LAST_PORT_OFFSET, environment);
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
  }

  /** The names of the first shards. */
  static List<String> shards(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> "shard-" + number).toList();
  }

  /** Starts an empty cluster, in place of the current one. */
  void create(int shards) throws IOException, InterruptedException {
    servers.kill(List.copyOf(servers.pids().keySet()));
    delete("cluster");
    servers.init("--ranges=" + ranges, "--shards=" + shards);
    servers.start(List.of("zookeeper-1"));
    servers.start(List.of("bookie-1", "bookie-2", "bookie-3"));
    servers.start(Stream.concat(shards(shards).stream(), Stream.of("aggregator-1")).toList());
    awaitBalanced();
  }

  GeneratedCluster servers() {
    return servers;
  }

  /**
   * Waits until the running shards serve all ranges, and each has its share. Benchmarks time this
   * wait, so it ends at the first balanced sample.
   */
  void awaitBalanced() throws IOException, InterruptedException {
    servers.await("balanced", 1, this::isBalanced);
  }

  private boolean isBalanced() {
    List<String> shards = runningShards();
    try {
      List<String> owners =
          servers.topology(1, CALL_SECONDS).getRangesList().stream()
              .filter(range -> range.getServing() && range.getOwner().equals(range.getAssigned()))
              .map(RangeOwnership::getOwner)
              .filter(shards::contains)
              .toList();
      return owners.size() == ranges
          && shards.stream()
              .allMatch(shard -> Collections.frequency(owners, shard) >= ranges / shards.size());
    } catch (StatusRuntimeException unavailable) {
      return false;
    }
  }

  private List<String> runningShards() {
    return servers.pids().keySet().stream().filter(name -> role(name).equals("shard")).toList();
  }

  /** Scrapes the shards; see {@link MetricsPages#sums}. */
  ToDoubleFunction<String> shardMetrics() {
    List<URI> pages =
        runningShards().stream()
            .map(name -> servers.port() + SHARD_METRICS_OFFSET + GeneratedCluster.number(name))
            .map(port -> URI.create("http://127.0.0.1:" + port + "/metrics"))
            .toList();
    return new MetricsPages(pages, Credentials.NONE).sums();
  }

  /** The directory for a backup. */
  Path backup() {
    return directory.resolve("backup");
  }

  /** Deletes the data even after a failure, because it can fill a disk. */
  @Override
  public synchronized void close() {
    servers.close();
    delete("backup");
    if (delete("cluster")) {
      System.err.println("the logs are in " + directory);
    }
  }

  /** Returns whether the directory existed. */
  private boolean delete(String name) {
    boolean exists = Files.exists(directory.resolve(name));
    if (exists) {
      Runs.cleanUp(directory.resolve(name), /* keep= */ false);
    }
    return exists;
  }
}
