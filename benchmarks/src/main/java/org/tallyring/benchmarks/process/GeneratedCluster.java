package org.tallyring.benchmarks.process;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.grpc.Grpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/**
 * Runs the processes that {@code tally init cluster} configures, or a standalone in their place, on
 * loopback. It adds no settings or JVM options of its own, so that benchmarks measure the shipped
 * defaults.
 */
public final class GeneratedCluster implements AutoCloseable {

  /** A state of the servers. */
  public interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  /** The process name of a standalone. */
  public static final String STANDALONE = "standalone-1";

  /** The role of a server in the ZooKeeper ensemble. */
  public enum ZooKeeperRole {
    LEADER,
    FOLLOWER
  }

  /** The default number of shards, and of bookies. */
  private static final int DEFAULT_SERVERS = 3;

  private static final Duration WAIT_LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 250;
  private static final long CALL_SECONDS = 2;

  /** Ranges move a few at a time, so one balanced sample could fall between two moves. */
  private static final int BALANCED_POLLS = 12;

  private static final int ZOOKEEPER_PORT_OFFSET = 20;

  private final Layout layout;
  private final int size;
  private final List<Integer> machines;
  private final Function<String, List<String>> commandPrefix;
  private final Path tally;
  private final Path configs;
  private final int port;
  private final ServerProcesses servers;
  private final ShardChannels channels =
      new ShardChannels(
          address -> Grpc.newChannelBuilder(address, endpoint().credentials().forChannel()));
  private final Map<String, Process> processes = new TreeMap<>();

  /**
   * Starts nothing yet.
   *
   * @param logs receives the log files
   * @param configs receives the configuration and the data
   * @param commandPrefix given the name of a process, the command that wraps its launcher, if any
   */
  public GeneratedCluster(
      Path tally,
      Path logs,
      Path configs,
      int port,
      Layout layout,
      Function<String, List<String>> commandPrefix) {
    this(tally, logs, configs, port, layout, DEFAULT_SERVERS, commandPrefix);
  }

  private GeneratedCluster(
      Path tally,
      Path logs,
      Path configs,
      int port,
      Layout layout,
      int size,
      Function<String, List<String>> commandPrefix) {
    this.size = size;
    machines =
        layout == Layout.NODES
            ? IntStream.rangeClosed(1, size).boxed().toList()
            : layout.machines();
    this.layout = layout;
    this.commandPrefix = commandPrefix;
    this.tally = tally;
    this.port = port;
    this.configs = configs;
    servers = new ServerProcesses(logs);
  }

  /** Describes this many nodes, from 127.0.0.1 on, without starting them. */
  public static GeneratedCluster ofNodes(Path tally, Path directory, int port, int nodes) {
    return new GeneratedCluster(
        tally,
        directory,
        directory.resolve("cluster"),
        port,
        Layout.NODES,
        nodes,
        name -> List.of());
  }

  /** The role in a process name such as {@code shard-1}. */
  public static String role(String name) {
    return name.substring(0, name.indexOf('-'));
  }

  /** The number in a process name such as {@code shard-1}. */
  public static int number(String name) {
    return Integer.parseInt(name.substring(name.indexOf('-') + 1));
  }

  public Layout layout() {
    return layout;
  }

  /** The first port, which is the aggregator's. */
  public int port() {
    return port;
  }

  /**
   * The directory with the CA and the tokens; empty unless it was created with {@code --secure}.
   */
  public Optional<Path> security() {
    return Optional.of(configs.resolve("security")).filter(Files::exists);
  }

  /** The first machine's aggregator. */
  public Endpoint endpoint() {
    return new Endpoint(aggregator(1), security());
  }

  /** Writes the configuration, unless it exists. */
  public void init(String... initOptions) throws IOException, InterruptedException {
    List<String> init =
        new ArrayList<>(
            List.of(tally.toString(), "init", "cluster", configs.toString(), "--port=" + port));
    if (layout != Layout.ONE_HOST) {
      String hosts = machines.stream().map(Layout::host).collect(Collectors.joining(","));
      Collections.addAll(init, layout == Layout.NODES ? "--nodes" : "--hosts", hosts);
      if (!List.of(initOptions).contains("--secure")) {
        init.add("--no-secure");
      }
    }
    Collections.addAll(init, initOptions);
    if (!Files.exists(configs)) {
      ServerProcesses.run(init);
    }
  }

  /** Writes the configuration, unless it exists, and starts all of its servers. */
  public void start(String... initOptions) throws IOException, InterruptedException {
    init(initOptions);
    for (String role : layout.roles()) {
      start(
          IntStream.rangeClosed(1, size)
              .mapToObj(number -> role + "-" + number)
              .filter(name -> Files.exists(configs.resolve(name + ".conf")))
              .toList());
    }
  }

  /** Starts processes concurrently, given their names, such as {@code shard-1}. */
  public void start(List<String> names) throws IOException, InterruptedException {
    for (String name : names) {
      launch(name, List.of("--config=" + configs.resolve(name + ".conf")));
    }
    for (String name : names) {
      servers.awaitReady(process(name));
    }
  }

  /** Starts a process with options instead of a configuration file. */
  public void start(String name, List<String> options) throws IOException, InterruptedException {
    launch(name, options);
    servers.awaitReady(process(name));
  }

  /** Starts a standalone, whose directory {@code data} is next to the configuration. */
  public void startStandalone(String... options) throws IOException, InterruptedException {
    start(
        STANDALONE,
        Lists.asList("--port=" + port, "--data=" + configs.resolveSibling("data"), options));
  }

  private void launch(String name, List<String> options) throws IOException {
    List<String> command = new ArrayList<>(commandPrefix.apply(name));
    Collections.addAll(command, tally.toString(), role(name).replace("shard", "shard-server"));
    command.addAll(options);
    processes.put(name, servers.launch(name, command));
  }

  /** Runs a client command that must succeed. */
  public void tally(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(Lists.asList(tally.toString(), arguments));
    command.add("--server=" + aggregator(1));
    ServerProcesses.run(command);
  }

  /** Stops a process with SIGTERM, and starts it again. */
  public void restart(String name) throws IOException, InterruptedException {
    stop(name);
    start(List.of(name));
  }

  /** The process ids by name. */
  public Map<String, Long> pids() {
    return Maps.transformValues(processes, Process::pid);
  }

  public List<Path> logs() {
    return servers.logs();
  }

  /** Sends SIGKILL to those of the processes that run. */
  public void kill(List<String> names) {
    List<Process> victims = names.stream().map(processes::remove).filter(Objects::nonNull).toList();
    victims.forEach(Process::destroyForcibly);
    victims.forEach(process -> process.onExit().join());
  }

  /** Stops a process with SIGTERM. */
  public void stop(String name) throws InterruptedException {
    Process process = Objects.requireNonNull(processes.remove(name));
    process.destroy();
    process.waitFor();
  }

  /** Sends a signal, such as {@code STOP}. */
  public void signal(List<String> names, String signal) throws IOException, InterruptedException {
    String pids =
        names.stream().map(name -> " " + process(name).pid()).collect(Collectors.joining());
    ServerProcesses.run(List.of("sh", "-c", "kill -" + signal + pids));
  }

  /** The proportional set size of all processes, on Linux. */
  public long pssMegabytes() throws IOException {
    long kilobytes = 0;
    for (Process process : processes.values()) {
      for (String line : Files.readAllLines(Path.of("/proc/" + process.pid(), "smaps_rollup"))) {
        kilobytes += line.startsWith("Pss:") ? Long.parseLong(line.replaceAll("\\D", "")) : 0;
      }
    }
    return kilobytes / 1024;
  }

  /** The machines whose ZooKeeper server has this role. */
  public List<Integer> machines(ZooKeeperRole role) {
    return machines.stream()
        .filter(machine ->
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
  public List<String> aggregators(int first) {
    List<Integer> rotated = new ArrayList<>(machines);
    Collections.rotate(rotated, 1 - first);
    return rotated.stream().map(this::aggregator).toList();
  }

  public List<String> shards() {
    return topology(1).getShardsList().stream().map(ShardMember::getAddress).toList();
  }

  public Topology topology(int machine) {
    return topology(machine, CALL_SECONDS);
  }

  public Topology topology(int machine, long deadlineSeconds) {
    return TopologyServiceGrpc.newBlockingStub(channels.channel(aggregator(machine)))
        .withDeadlineAfter(deadlineSeconds, TimeUnit.SECONDS)
        .getTopology(GetTopologyRequest.getDefaultInstance())
        .getTopology();
  }

  /**
   * Waits until all initial bookies are registered, all initial shards serve ranges, and no range
   * moves.
   */
  public void awaitBalanced() throws IOException, InterruptedException {
    await("balanced", BALANCED_POLLS, this::isBalanced);
  }

  /** Waits until a condition has held in this many polls in a row. Fails if a process exits. */
  public void await(String state, int polls, Condition condition)
      throws IOException, InterruptedException {
    long started = System.nanoTime();
    int held = 0;
    while (true) {
      requireAlive();
      held = condition.holds() ? held + 1 : 0;
      if (held == polls) {
        return;
      }
      if (System.nanoTime() - started > WAIT_LIMIT.toNanos()) {
        throw new IOException(
            "the cluster is not " + state + " after " + WAIT_LIMIT.toMinutes() + " minutes");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** Fails if a process has exited that was neither stopped nor killed. */
  public void requireAlive() throws IOException {
    for (Map.Entry<String, Process> process : processes.entrySet()) {
      if (!process.getValue().isAlive()) {
        throw new IOException(process.getKey() + " has exited");
      }
    }
  }

  private boolean isBalanced() {
    return machines.stream().allMatch(this::isBalanced);
  }

  private boolean isBalanced(int machine) {
    try {
      Topology topology = topology(machine);
      List<RangeOwnership> ranges = topology.getRangesList();
      return !topology.getOutOfTouch()
          && ranges.stream().allMatch(GeneratedCluster::isSettled)
          && ranges.stream().map(RangeOwnership::getOwner).distinct().count() == size
          && (security().isPresent() || zooKeeperStatus(machine).contains("Mode: "))
          && writableBookies() == size;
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
