package org.tallyring.systemtests.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/**
 * Simulates Debian machines on a network without a gateway. Each has its own network, mount and UTS
 * namespace, with Debian's hosts file and its own content of one directory. The namespaces have no
 * names, so they end with their processes.
 */
public final class DebianHosts implements AutoCloseable {

  private static final String HOSTS_FILE =
      """
      127.0.0.1\tlocalhost
      127.0.1.1\t%s
      ::1\tlocalhost ip6-localhost ip6-loopback
      ff02::1\tip6-allnodes
      ff02::2\tip6-allrouters
      """;

  /** The last command holds the namespaces until this JVM closes its input. */
  private static final String BOOT =
      """
      echo "$0" >/proc/sys/kernel/hostname
      mount --bind "$1" /etc/hosts
      mount --bind "$2" "$3"
      ip link set lo up
      echo booted
      exec cat\
      """;

  private final Processes processes;
  private final Path root;
  private final Map<String, TallyProcess> machines = new LinkedHashMap<>();
  private final List<TallyProcess> started = new ArrayList<>();

  /** Boots the machines, or skips the test. The first one is also the switch. */
  public DebianHosts(Processes processes, List<String> names) throws IOException {
    Prerequisites.programs("ip", "ss", "unshare", "nsenter", "mount");
    List<String> probe =
        List.of("unshare", "--net", "--mount", "ip", "link", "add", "type", "veth");
    Prerequisites.require(
        processes.startProgram("probe", probe, Map.of()).awaitExit(TIMEOUT) == 0,
        "creating network namespaces needs Linux and its superuser");
    this.processes = processes;
    root = Files.createTempDirectory(processes.directory(), "hosts");
    Files.createDirectory(directory());
    for (String name : names) {
      boot(name, names);
    }
    String hub = names.get(0);
    run(hub, "ip link add eth0 type bridge");
    for (String name : names) {
      if (!name.equals(hub)) {
        run(
            hub,
            "ip link add name %s up master eth0 type veth peer name eth0 netns %d"
                .formatted(name, pid(name)));
      }
      run(name, "ip address add %s/24 dev eth0; ip link set eth0 up".formatted(ip(name, names)));
    }
  }

  private static String ip(String name, List<String> names) {
    return "192.0.2." + (names.indexOf(name) + 1);
  }

  private void boot(String name, List<String> names) throws IOException {
    String others =
        names.stream()
            .filter(other -> !other.equals(name))
            .map(other -> ip(other, names) + "\t" + other + "\n")
            .collect(Collectors.joining());
    Path hosts =
        Files.writeString(root.resolve(name + ".hosts"), HOSTS_FILE.formatted(name) + others);
    List<String> command =
        new ArrayList<>(List.of("unshare", "--net", "--uts", "--mount", "--propagation=private"));
    command.addAll(List.of("sh", "-ec", BOOT, name, hosts.toString()));
    command.add(Files.createDirectory(contentOn(name)).toString());
    command.add(directory().toString());
    TallyProcess machine = processes.startProgram(name, command, Map.of());
    started.add(machine);
    machine.awaitOutput("booted", TIMEOUT);
    machines.put(name, machine);
  }

  private long pid(String name) {
    return requireNonNull(machines.get(name)).pid();
  }

  /** The directory that has other files on each machine. */
  public Path directory() {
    return root.resolve("shop");
  }

  /** Where the test finds the files that a machine has in {@link #directory}. */
  public Path contentOn(String name) {
    return root.resolve(name);
  }

  /** Starts a script on a machine. It can call {@code tally}. */
  public TallyProcess start(String name, String script) {
    String tally =
        "tally() { \"%s/bin/java\" %s -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -jar \"%s\" \"$@\"; }\n"
            .formatted(System.getProperty("java.home"), Processes.quickStart(), BuildPaths.jar());
    return start(name, List.of("sh", "-ec", tally + script));
  }

  /** Starts a program on a machine. */
  public TallyProcess start(String name, List<String> program) {
    List<String> command =
        new ArrayList<>(List.of("nsenter", "--target=" + pid(name), "--net", "--uts", "--mount"));
    command.addAll(program);
    TallyProcess process = processes.startProgram(name, command, Map.of());
    started.add(process);
    return process;
  }

  /** Runs a script that must succeed, and returns its output. */
  public String run(String name, String script) {
    TallyProcess process = start(name, script);
    assertThat(process.awaitExit(TIMEOUT)).as(process.stdout() + process.stderr()).isZero();
    return process.stdout();
  }

  @Override
  public void close() {
    started.stream().filter(TallyProcess::isAlive).forEach(TallyProcess::kill9);
  }
}
