package org.tallyring.systemtests.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.InProcessCommands;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/**
 * A secured cluster that is set up with the commands of the manual. Node N is on 127.0.0.N, and
 * reads only a copy of that host's bundle. Not thread-safe.
 */
public final class GeneratedCluster {

  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Processes processes;
  private final Path directory;
  private final int port;
  private final Map<String, TallyProcess> running = new HashMap<>();

  /** Runs {@code tally init cluster} with further options. */
  public GeneratedCluster(Processes processes, String name, String... options) {
    Prerequisites.loopbackNetwork();
    this.processes = processes;
    directory = processes.directory().resolve(name);
    port = Ports.base(0, 1, 20, 120, 130, 140, 200, 201, 301, 400, 401);
    init(
        Stream.concat(
                Stream.of(
                    "cluster", directory.toString(), "--secure", "--ranges=4", "--port=" + port),
                Stream.of(options))
            .toArray(String[]::new));
  }

  /** Runs a subcommand of {@code tally init}. */
  public static void init(String... arguments) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    assertThat(InProcessCommands.run(Lists.asList("init", arguments), output, output, TIMEOUT))
        .as("%s", output)
        .isZero();
  }

  /** The operator's directory, which has all files. */
  public Path directory() {
    return directory;
  }

  public SecurityDirectory securityFiles() {
    return new SecurityDirectory(directory.resolve("security"));
  }

  public ClusterSecurity security() {
    return ClusterSecurity.parse(securityFiles().path().toString());
  }

  public String address(int node) {
    return "127.0.0." + node + ":" + port;
  }

  public Tally tally(int node) {
    return new Tally(processes, address(node), security().options());
  }

  /** What stands for the path of {@link #directory} on a node's machine. */
  public Path host(int node) {
    return processes.directory().resolve("host-" + node);
  }

  /** Copies a bundle to its host, as {@code rsync -aL} does. */
  public void copyBundle(int node) throws IOException {
    Path bundle = directory.resolve("bundles/127.0.0." + node);
    try (Stream<Path> files = Files.walk(bundle)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = host(node).resolve(bundle.relativize(file));
        MoreFiles.createParentDirectories(copy);
        Files.writeString(
            copy, Files.readString(file).replace(directory.toString(), host(node).toString()));
      }
    }
  }

  /** Starts nodes from their bundles, and waits until they are ready. */
  public void startNodes(int... nodes) throws IOException {
    for (int node : nodes) {
      copyBundle(node);
      start("node", "node-" + node, host(node));
    }
    IntStream.of(nodes).forEach(node -> node(node).awaitOutput("is ready", TIMEOUT));
  }

  public TallyProcess node(int node) {
    return requireNonNull(running.get("node-" + node));
  }

  /** Starts a separate process, without waiting for it. */
  public TallyProcess start(String role, String name) {
    return start(role, name, directory);
  }

  private TallyProcess start(String role, String name, Path files) {
    TallyProcess process =
        processes.start(
            name,
            List.of("-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
            List.of(role, "--config", files.resolve(name + ".conf").toString()));
    running.put(name, process);
    return process;
  }

  /** Waits until {@code tally status} succeeds on a node, and returns its output. */
  public String awaitHealthy(int node) {
    return await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> tally(node).run("status"),
            status ->
                status.exitCode() == 0
                    && Stream.of("REBALANCING", "joining", "not counted")
                        .noneMatch(status.stdout()::contains))
        .stdout();
  }
}
