package org.tallyring.systemtests.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.systemtests.cluster.DebianHosts;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/**
 * Three default nodes and a client under load, each in its own network namespace, with links and
 * disks that can be half broken. Unlike a proxy, the switch drops single packets, so TCP's
 * retransmissions and backoff are part of each fault. Not thread-safe.
 */
final class GrayCluster implements AutoCloseable {

  static final List<String> NODES = List.of("host1", "host2", "host3");

  /** Also the switch. Its ports are named after their hosts. */
  private static final String CLIENT = "client";

  private static final int QUORUM_PORT = 7190;
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final ObjectMapper json = new ObjectMapper();
  private final Path directory;
  private final DebianHosts hosts;
  private final Map<String, TallyProcess> nodes = new HashMap<>();
  private final TallyProcess observer;
  private long requests;

  /** Starts the cluster and the load, or skips the test. */
  GrayCluster(Processes processes, long seed) throws IOException {
    Prerequisites.programs("nft", "gcc");
    directory = processes.directory();
    hosts = new DebianHosts(processes, Stream.concat(Stream.of(CLIENT), NODES.stream()).toList());
    Path shim = BuildPaths.root().resolve("tests/system-tests/src/test/resources/slow-fsync.c");
    hosts.run(CLIENT, "gcc -shared -fPIC -o '%s/fsync.so' '%s'".formatted(directory, shim));
    nft("add table bridge faults");
    for (String hook : List.of("forward", "input", "output")) {
      nft("add chain bridge faults %s { type filter hook %s priority 0; }".formatted(hook, hook));
    }
    hosts.run(
        CLIENT,
        "tally init cluster '%s' --nodes %s --ranges %d"
            .formatted(hosts.directory(), String.join(",", NODES), ProcessCluster.RANGES));
    for (String host : NODES) {
      hosts.run(
          CLIENT,
          "cp -RLp '%s/bundles/%s/.' '%s'"
              .formatted(hosts.directory(), host, hosts.contentOn(host)));
      startNode(host);
    }
    nodes.values().forEach(node -> node.awaitOutput("is ready", START_TIMEOUT));
    List<String> arguments =
        List.of(
            hosts.directory().resolve("security").toString(),
            directory.resolve("sent.tsv").toString(),
            Long.toString(seed));
    String classPath = System.getProperty("java.class.path");
    observer =
        hosts.start(CLIENT, Processes.mainCommand(classPath, ObserverProgram.class, arguments));
  }

  private void startNode(String host) {
    String script =
        "export LD_PRELOAD='%s/fsync.so' FSYNC_DELAY='%s'; tally node --config '%s/node-%d.conf'"
            .formatted(directory, delayFile(host), hosts.directory(), NODES.indexOf(host) + 1);
    nodes.put(host, hosts.start(host, script));
  }

  private Path delayFile(String host) {
    return directory.resolve(host + ".fsync-delay");
  }

  private void nft(String command) {
    hosts.run(CLIENT, "nft '" + command + "'");
  }

  /** The host of ZooKeeper's leader, which alone listens on the quorum port. */
  String leader() {
    String listeners = "ss --no-header --listening --tcp sport = :" + QUORUM_PORT;
    return await("ZooKeeper's leader")
        .until(
            () -> NODES.stream().filter(host -> !hosts.run(host, listeners).isBlank()).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /**
   * Drops packets from one node to another. Address resolution still works.
   *
   * @param condition an nftables expression that selects the packets, or empty for all
   */
  void drop(String from, String to, String condition) {
    nft(
        "add rule bridge faults forward iifname %s oifname %s ether type ip %s drop"
            .formatted(from, to, condition));
  }

  /** Drops packets between a node and the client, in both directions. */
  void dropAtClient(String host, String condition) {
    nft("add rule bridge faults input iifname %s ether type ip %s drop".formatted(host, condition));
    nft(
        "add rule bridge faults output oifname %s ether type ip %s drop"
            .formatted(host, condition));
  }

  void delayFsync(String host, Duration delay) {
    try {
      Files.writeString(delayFile(host), Long.toString(delay.toMillis()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends all faults. */
  void repair() {
    nft("flush table bridge faults");
    NODES.forEach(host -> delayFsync(host, Duration.ZERO));
  }

  /** Starts each node that has exited, as a supervisor would, and returns their hosts. */
  List<String> restartExited() {
    List<String> exited =
        NODES.stream().filter(host -> !requireNonNull(nodes.get(host)).isAlive()).toList();
    exited.forEach(this::startNode);
    return exited;
  }

  /** Returns and resets the longest gaps. A gap of the Java clients counts once it has ended. */
  ObserverProgram.Gaps takeGaps() throws IOException {
    return request("gaps", ObserverProgram.Gaps.class);
  }

  /** The response of a node to {@code /v1/status}, or an empty object if there is none. */
  JsonNode status(String host) throws IOException {
    return request("status " + host, JsonNode.class);
  }

  /** Compares every count with what was acknowledged, and lists the wrong reads so far. */
  List<String> differences() throws IOException {
    return List.of(request("differences", String[].class));
  }

  private <T> T request(String line, Class<T> type) throws IOException {
    observer.stdin().write((line + "\n").getBytes(UTF_8));
    observer.stdin().flush();
    long earlier = requests++;
    String response =
        await("a response to " + line)
            .atMost(START_TIMEOUT)
            .failFast(() -> assertThat(observer.stderr()).doesNotContain("in thread \"main\""))
            .until(() -> responseAfter(earlier), Optional::isPresent)
            .orElseThrow();
    return json.readValue(response.substring(ObserverProgram.RESPONSE.length()), type);
  }

  private Optional<String> responseAfter(long earlier) {
    String output = observer.stdout();
    return output
        .substring(0, output.lastIndexOf('\n') + 1)
        .lines()
        .filter(line -> line.startsWith(ObserverProgram.RESPONSE))
        .skip(earlier)
        .findFirst();
  }

  @Override
  public void close() {
    hosts.close();
  }
}
