package org.tallyring.benchmarks.failover;

import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Runs the processes that {@code tally init cluster} configures by default, on loopback. */
final class GeneratedCluster implements AutoCloseable {

  /** The number of shards, and of bookies. */
  static final int SERVERS = 3;

  private static final Duration BALANCE_LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 250;
  private static final long CALL_SECONDS = 2;

  /** Ranges move a few at a time, so one balanced sample could fall between two moves. */
  private static final int BALANCED_POLLS = 12;

  private final Path tally;
  private final Path configs;
  private final int port;
  private final ServerProcesses servers;
  private final ShardChannels channels = new ShardChannels();
  private final Map<String, Process> processes = new HashMap<>();

  GeneratedCluster(Path tally, Path directory, int port) {
    this.tally = tally;
    this.port = port;
    configs = directory.resolve("cluster");
    servers = new ServerProcesses(tally, directory);
  }

  /** Writes the configuration and starts all processes. */
  void start() throws IOException, InterruptedException {
    run(tally.toString(), "init", "cluster", configs.toString(), "--port=" + port);
    start("zookeeper-1");
    for (String kind : List.of("bookie-", "shard-")) {
      for (int number = 1; number <= SERVERS; number++) {
        start(kind + number);
      }
    }
    start("aggregator-1");
  }

  /** Starts a process, given its name, such as {@code shard-1}. */
  void start(String name) throws IOException, InterruptedException {
    String kind = name.substring(0, name.indexOf('-'));
    processes.put(
        name,
        servers.start(
            kind.equals("shard") ? "shard-server" : kind,
            List.of("--config=" + configs.resolve(name + ".conf"))));
  }

  void kill(String name) {
    process(name).destroyForcibly().onExit().join();
  }

  /** Sends a signal, such as {@code STOP}. */
  void signal(String name, String signal) throws IOException, InterruptedException {
    run("sh", "-c", "kill -" + signal + " " + process(name).pid());
  }

  private Process process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  private static void run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
  }

  String aggregator() {
    return "127.0.0.1:" + port;
  }

  List<String> shards() {
    return IntStream.rangeClosed(1, SERVERS).mapToObj(i -> "127.0.0.1:" + (port + i)).toList();
  }

  Topology topology() {
    return TopologyServiceGrpc.newBlockingStub(channels.channel(aggregator()))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
        .getTopology(GetTopologyRequest.getDefaultInstance())
        .getTopology();
  }

  /** Waits until all bookies are registered, all shards serve ranges, and no range moves. */
  void awaitBalanced() throws IOException, InterruptedException {
    long started = System.nanoTime();
    for (int polls = 0; polls < BALANCED_POLLS; polls = isBalanced() ? polls + 1 : 0) {
      for (Map.Entry<String, Process> process : processes.entrySet()) {
        if (!process.getValue().isAlive()) {
          throw new IOException(process.getKey() + " has exited");
        }
      }
      if (System.nanoTime() - started > BALANCE_LIMIT.toNanos()) {
        throw new IOException(
            "the cluster is not balanced after " + BALANCE_LIMIT.toMinutes() + " minutes");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private boolean isBalanced() {
    try {
      Topology topology = topology();
      List<RangeOwnership> ranges = topology.getRangesList();
      return !topology.getOutOfTouch()
          && ranges.stream().allMatch(GeneratedCluster::isSettled)
          && ranges.stream().map(RangeOwnership::getOwner).distinct().count() == SERVERS
          && writableBookies() == SERVERS;
    } catch (StatusRuntimeException unavailable) {
      return false;
    }
  }

  private static boolean isSettled(RangeOwnership range) {
    return range.getServing()
        && !range.getUnwritable()
        && range.getOwner().equals(range.getAssigned());
  }

  private long writableBookies() {
    return AdminServiceGrpc.newBlockingStub(channels.channel(aggregator()))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
        .listBookies(ListBookiesRequest.getDefaultInstance())
        .getBookiesList()
        .stream()
        .filter(bookie -> bookie.getState() == BookieState.BOOKIE_STATE_WRITABLE)
        .count();
  }

  @Override
  public void close() {
    channels.close();
    servers.close();
  }
}
