package org.tallyring.benchmarks.scaling;

import static org.tallyring.benchmarks.process.GeneratedCluster.role;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Layout;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.MetricsPages;
import org.tallyring.load.process.ServerProcess;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.v1.RangeOwnership;
import picocli.CommandLine.Option;

/**
 * Prepares and observes a {@link GeneratedCluster} with any number of shards, in a temporary
 * directory.
 */
final class ScalingCluster implements AutoCloseable {

  /** The options that all scaling benchmarks have. */
  static final class Options {
    @Option(
        names = "--tally",
        paramLabel = "FILE",
        description = "The launcher of the build to measure.")
    Path tally = Path.of(System.getProperty("tally.command", "deploy/bin/tally"));

    @Option(names = "--ranges", paramLabel = "N", description = "The number of ranges.")
    int ranges = 64;

    @Option(
        names = "--port",
        paramLabel = "P",
        description = "The base port; ports up to P+402 are used.")
    int port = 17_600;

    @Option(
        names = "--data",
        paramLabel = "DIR",
        description = "The parent of the temporary directory.")
    Path data = Path.of(System.getProperty("java.io.tmpdir"));
  }

  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final long POLL_MILLIS = 250;
  private static final long CALL_SECONDS = 5;
  private static final int SHARD_METRICS_OFFSET = 300;

  private final Options options;
  private final Path directory;
  private final GeneratedCluster servers;

  /**
   * Starts nothing yet.
   *
   * @param environment the variables of each role, as {@code NAME=value}
   */
  ScalingCluster(Options options, Function<String, List<String>> environment) throws IOException {
    this.options = options;
    directory = ServerProcess.directory(options.data);
    servers =
        new GeneratedCluster(
            options.tally,
            directory,
            file("cluster"),
            options.port,
            Layout.ONE_HOST,
            name ->
                Stream.concat(Stream.of("env"), environment.apply(role(name)).stream()).toList());
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
  }

  /** The names of the first shards. */
  static List<String> shards(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> "shard-" + number).toList();
  }

  /** Starts an empty cluster, in place of the current one. */
  void create(int shards) throws IOException, InterruptedException {
    servers.kill(List.copyOf(servers.pids().keySet()));
    delete(file("cluster"));
    servers.init("--ranges=" + options.ranges, "--shards=" + shards);
    servers.start(List.of("zookeeper-1"));
    servers.start(List.of("bookie-1", "bookie-2", "bookie-3"));
    servers.start(Stream.concat(shards(shards).stream(), Stream.of("aggregator-1")).toList());
    awaitBalanced();
  }

  GeneratedCluster servers() {
    return servers;
  }

  /** Runs a client command that must succeed. */
  void tally(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(options.tally.toString()));
    Collections.addAll(command, arguments);
    command.add("--server=" + address());
    ServerProcesses.run(command);
  }

  /**
   * Waits until the running shards serve all ranges, and each has its share. Benchmarks time this
   * wait, so it ends at the first balanced sample.
   */
  void awaitBalanced() throws IOException, InterruptedException {
    long started = System.nanoTime();
    while (!isBalanced()) {
      servers.requireAlive();
      if (System.nanoTime() - started > TIMEOUT.toNanos()) {
        throw new IOException("the cluster did not become balanced: " + servers.pids());
      }
      Thread.sleep(POLL_MILLIS);
    }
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
      return owners.size() == options.ranges
          && shards.stream()
              .allMatch(
                  shard -> Collections.frequency(owners, shard) >= options.ranges / shards.size());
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
            .map(name -> options.port + SHARD_METRICS_OFFSET + GeneratedCluster.number(name))
            .map(port -> URI.create("http://127.0.0.1:" + port + "/metrics"))
            .toList();
    return new MetricsPages(pages, Credentials.NONE).sums();
  }

  /** The address of the aggregator. */
  String address() {
    return "127.0.0.1:" + options.port;
  }

  /** A path for data that is deleted even after a failure, because it can fill a disk. */
  Path file(String name) {
    return directory.resolve("files").resolve(name);
  }

  @Override
  public synchronized void close() {
    servers.close();
    if (delete(file(""))) {
      System.err.println("the logs are in " + directory);
    }
  }

  /** Returns whether the directory existed. */
  static boolean delete(Path tree) {
    if (!Files.exists(tree)) {
      return false;
    }
    try {
      MoreFiles.deleteRecursively(tree, RecursiveDeleteOption.ALLOW_INSECURE);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
