package org.tallyring.systemtests.cluster;

import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * Three ZooKeeper processes with TLS certificates, without the rest of a cluster. Clients need no
 * certificate. Not thread-safe.
 */
public final class CertifiedEnsemble {

  private static final int SERVERS = 3;

  private final Processes processes;
  private final EnsemblePorts ports;
  private final SecurityDirectory security;
  private final Path hosts;
  private final Map<Integer, TallyProcess> running = new HashMap<>();

  /** Prepares ports and certificates, but starts no server. */
  public CertifiedEnsemble(Processes processes) throws IOException {
    this.processes = processes;
    int[] offsets = IntStream.range(0, 3 * EnsemblePorts.PER_SERVER).toArray();
    ports = new EnsemblePorts(Ports.base(offsets), SERVERS);
    security = authority("security");
    hosts =
        Files.write(
            processes.directory().resolve("hosts"),
            ports.hosts().stream().map(name -> "127.0.0.1 " + name).toList());
  }

  /** Creates a new CA and a certificate for the servers' host names. */
  public SecurityDirectory authority(String directoryName) {
    SecurityDirectory files = new SecurityDirectory(processes.directory().resolve(directoryName));
    files.complete(ports.hosts(), Instant.now());
    return files;
  }

  public List<Integer> numbers() {
    return ports.numbers().boxed().toList();
  }

  public String connectString() {
    return ports.connectString();
  }

  /**
   * Starts a server without waiting for it.
   *
   * @param settings additional settings, such as {@code tls.servers=required}
   */
  public TallyProcess start(int number, String... settings) {
    List<String> arguments = new ArrayList<>(arguments(number));
    for (String setting : settings) {
      arguments.addAll(List.of("--set", setting));
    }
    TallyProcess started = processes.start(name(number), jvmOptions(), arguments);
    running.put(number, started);
    return started;
  }

  /** Starts a server of an earlier release without waiting for it. */
  public void startEarlier(int number, Path jar) {
    running.put(number, processes.start(name(number), jar, jvmOptions(), arguments(number)));
  }

  private static String name(int number) {
    return "zookeeper-" + number;
  }

  private List<String> jvmOptions() {
    return List.of(
        "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts);
  }

  private List<String> arguments(int number) {
    List<String> settings =
        List.of(
            "zookeeper.id = " + number,
            "zookeeper.servers = " + ports.peers(),
            "zookeeper.port = " + ports.clientPort(number),
            "zookeeper.data-dir = " + processes.directory().resolve("data-" + number),
            "tls.cert = " + security.certificate(),
            "tls.key = " + security.key(),
            "tls.ca = " + security.authority(),
            "tls.optional = true");
    try {
      Path config = Files.write(processes.directory().resolve(name(number) + ".conf"), settings);
      return List.of("zookeeper", "--config", config.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until a server has joined the quorum and serves clients. */
  public void awaitReady(int number) {
    running(number).awaitOutput("zookeeper is ready", TIMEOUT);
  }

  /** Sends SIGTERM and waits for the server to exit. */
  public void stop(int number) {
    running(number).terminate();
  }

  public TallyProcess running(int number) {
    return Objects.requireNonNull(running.get(number), () -> "server " + number + ": not started");
  }
}
