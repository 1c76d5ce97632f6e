package org.tallyring.benchmarks.failover;

import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Runs the processes that {@code tally init cluster} configures, on loopback. */
public final class GeneratedCluster implements AutoCloseable {

  enum ZooKeeperRole {
    LEADER,
    FOLLOWER
  }

  /** The number of shards, and of bookies. */
  static final int SERVERS = 3;

  private static final Duration BALANCE_LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 250;
  private static final long CALL_SECONDS = 2;

  /** Ranges move a few at a time, so one balanced sample could fall between two moves. */
  private static final int BALANCED_POLLS = 12;

  private static final int ZOOKEEPER_PORT_OFFSET = 20;

  final Layout layout;
  private final boolean partitionable;
  private final Path tally;
  private final Path configs;
  private final int port;
  private final ServerProcesses servers;
  private final ShardChannels channels = new ShardChannels();
  private final Map<String, Process> processes = new HashMap<>();

  GeneratedCluster(Path tally, Path directory, int port, Layout layout, boolean partitionable) {
    this.layout = layout;
    this.partitionable = partitionable;
    this.tally = tally;
    this.port = port;
    configs = directory.resolve("cluster");
    servers = new ServerProcesses(tally, directory);
  }

  /** Describes three nodes on 127.0.0.1 to 127.0.0.3, without starting them. */
  public static GeneratedCluster ofNodes(Path tally, Path directory, int port) {
    return new GeneratedCluster(tally, directory, port, Layout.NODES, false);
  }

  /** Writes the configuration, unless it exists, and starts all processes. */
  public void start() throws IOException, InterruptedException {
    List<String> init =
        new ArrayList<>(
            List.of(tally.toString(), "init", "cluster", configs.toString(), "--port=" + port));
    if (layout != Layout.ONE_HOST) {
      String hosts = layout.machines().stream().map(Layout::host).collect(Collectors.joining(","));
      Collections.addAll(
          init, layout == Layout.NODES ? "--nodes" : "--hosts", hosts, "--no-secure");
    }
    if (!Files.exists(configs)) {
      ServerProcesses.run(init);
    }
    for (String role : layout.roles()) {
      start(
          IntStream.rangeClosed(1, SERVERS)
              .mapToObj(number -> role + "-" + number)
              .filter(name -> Files.exists(configs.resolve(name + ".conf")))
              .toList());
    }
  }

  /** Starts processes concurrently, given their names, such as {@code shard-1}. */
  void start(List<String> names) throws IOException, InterruptedException {
    for (String name : names) {
      String[] roleAndNumber = name.split("-", 2);
      List<String> command = new ArrayList<>();
      if (partitionable) {
        command.addAll(Firewall.commandPrefix(Integer.parseInt(roleAndNumber[1])));
      }
      String role = roleAndNumber[0].replace("shard", "shard-server");
      Collections.addAll(
          command, tally.toString(), role, "--config=" + configs.resolve(name + ".conf"));
      processes.put(name, servers.launch(name, command));
    }
    for (String name : names) {
      servers.awaitReady(process(name));
    }
  }

  void kill(List<String> names) {
    names.forEach(name -> process(name).destroyForcibly());
    names.forEach(name -> process(name).onExit().join());
  }

  /** Sends a signal, such as {@code STOP}. */
  void signal(List<String> names, String signal) throws IOException, InterruptedException {
    String pids =
        names.stream().map(name -> " " + process(name).pid()).collect(Collectors.joining());
    ServerProcesses.run(List.of("sh", "-c", "kill -" + signal + pids));
  }

  /** The proportional set size of all processes, on Linux. */
  long pssMegabytes() throws IOException {
    long kilobytes = 0;
    for (Process process : processes.values()) {
      for (String line : Files.readAllLines(Path.of("/proc/" + process.pid(), "smaps_rollup"))) {
        kilobytes += line.startsWith("Pss:") ? Long.parseLong(line.replaceAll("\\D", "")) : 0;
      }
    }
    return kilobytes / 1024;
  }

  /** The machines whose ZooKeeper server has this role. */
  List<Integer> machines(ZooKeeperRole role) {
    return layout.machines().stream()
        .filter(
            machine ->
                zooKeeperStatus(machine).lines().anyMatch(("Mode: " + role)::equalsIgnoreCase))
        .toList();
  }

  private String zooKeeperStatus(int machine) {
    try (Socket socket = new Socket(Layout.host(machine), port + ZOOKEEPER_PORT_OFFSET)) {
      socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(CALL_SECONDS));
      socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    } catch (IOException unavailable) {
      return "";
    }
  }

  private Process process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  private String aggregator(int machine) {
    return Layout.host(machine) + ":" + port;
  }

  /** All aggregators, starting with that of this machine. */
  List<String> aggregators(int first) {
    List<Integer> machines = new ArrayList<>(layout.machines());
    Collections.rotate(machines, 1 - first);
    return machines.stream().map(this::aggregator).toList();
  }

  List<String> shards() {
    return topology(1).getShardsList().stream().map(ShardMember::getAddress).toList();
  }

  Topology topology(int machine) {
    return TopologyServiceGrpc.newBlockingStub(channels.channel(aggregator(machine)))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
        .getTopology(GetTopologyRequest.getDefaultInstance())
        .getTopology();
  }

  /** Waits until all bookies are registered, all shards serve ranges, and no range moves. */
  public void awaitBalanced() throws IOException, InterruptedException {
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
    return layout.machines().stream().allMatch(this::isBalanced);
  }

  private boolean isBalanced(int machine) {
    try {
      Topology topology = topology(machine);
      List<RangeOwnership> ranges = topology.getRangesList();
      return !topology.getOutOfTouch()
          && ranges.stream().allMatch(GeneratedCluster::isSettled)
          && ranges.stream().map(RangeOwnership::getOwner).distinct().count() == SERVERS
          && zooKeeperStatus(machine).contains("Mode: ")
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
    return AdminServiceGrpc.newBlockingStub(channels.channel(aggregator(1)))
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
