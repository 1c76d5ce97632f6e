package org.tallyring.systemtests.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.process.InProcessCommands;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * Runs {@code tally} commands against one cluster. Methods that return an {@link Outcome} use
 * {@link InProcessCommands}; the others start a process. Thread-safe.
 */
public final class Tally {

  /** Disables C2, which would use most of a short command's CPU time. */
  private static final List<String> QUERY_JVM =
      List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  /** The same with enough heap for an import. */
  private static final List<String> REPLAY_JVM =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  /** Detects a hang. */
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(4);

  private final Processes processes;
  private final String server;
  private final List<String> login;

  /** Targets the aggregator at {@code server}, given as {@code host:port}. */
  public Tally(Processes processes, String server) {
    this(processes, server, List.of());
  }

  /** As above, with the options that authenticate each command. */
  public Tally(Processes processes, String server, List<String> login) {
    this.login = login;
    this.processes = processes;
    this.server = server;
  }

  /**
   * The result of a command.
   *
   * @param exitCode 0 success, 1 failure, 2 usage error, 3 success with some input rejected
   */
  public record Outcome(int exitCode, String stdout, String stderr) {

    /** Asserts that the exit code is 0. */
    public Outcome assertSuccess() {
      assertThat(exitCode).as(stderr).isZero();
      return this;
    }

    /** The lines of the standard output. */
    public List<String> lines() {
      return stdout.lines().toList();
    }

    /** The last line of the standard output; empty if there is none. */
    public String lastLine() {
      List<String> lines = lines();
      return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    }
  }

  /** Starts a command as a process, without waiting for it. */
  public TallyProcess begin(String command, String... options) {
    return start(command, QUERY_JVM, List.of(options));
  }

  /** Runs a command and waits for it to exit. */
  public Outcome run(String command, String... options) {
    return run(command, List.of(options), COMMAND_TIMEOUT);
  }

  private Outcome run(String command, List<String> options, Duration atMost) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode = InProcessCommands.run(arguments(command, options), out, err, atMost);
    return new Outcome(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }

  /**
   * Runs a command that must succeed.
   *
   * @param commandLine split at spaces
   * @param more appended as they are
   */
  public Outcome succeed(String commandLine, String... more) {
    List<String> words = Stream.concat(Stream.of(commandLine.split(" ")), Stream.of(more)).toList();
    return run(words.get(0), words.subList(1, words.size()), COMMAND_TIMEOUT).assertSuccess();
  }

  /** Creates a namespace for a data set that retains hour and day buckets for 10,000 days. */
  public Outcome createArchive(DataSet set, String namespace) {
    return run(
        "namespace",
        "create",
        namespace,
        "--metrics",
        String.join(",", set.truth().counts().keySet()),
        "--retention",
        "hour=10000d,day=10000d");
  }

  /**
   * Imports a data set and waits for the result. Creates the namespace if necessary. A full-size
   * run starts a process, to check that large files fit into the importer's heap.
   */
  public Outcome replay(DataSet set, String namespace, Duration atMost) {
    return DataSelection.isFullSize()
        ? outcome(startReplay(set, namespace), atMost)
        : run(
            "replay", replayOptions(namespace, set.replayOptions(), set.file().toString()), atMost);
  }

  /** Imports a file with the given format options. Creates the namespace if necessary. */
  public Outcome replay(Path file, String namespace, String... options) {
    return run(
        "replay", replayOptions(namespace, List.of(options), file.toString()), COMMAND_TIMEOUT);
  }

  /** Starts importing a data set without waiting. */
  public TallyProcess startReplay(DataSet set, String namespace) {
    return startReplay(set, namespace, set.file().toString(), List.of());
  }

  /** Starts importing the lines that the test writes to the process's stdin. */
  public TallyProcess startReplayOfStdin(DataSet set, String namespace) {
    return startReplay(set, namespace, "-", List.of());
  }

  /** Starts importing a data set through an HTTP proxy without waiting. */
  public TallyProcess startReplayThrough(int proxyPort, DataSet set, String namespace) {
    // Without an empty nonProxyHosts, Java bypasses the proxy for loopback addresses.
    List<String> throughProxy =
        List.of(
            "-Dhttps.proxyHost=127.0.0.1",
            "-Dhttps.proxyPort=" + proxyPort,
            "-Dhttp.nonProxyHosts=");
    return startReplay(set, namespace, set.file().toString(), throughProxy);
  }

  private TallyProcess startReplay(
      DataSet set, String namespace, String file, List<String> jvmOptions) {
    return start(
        "replay",
        Stream.concat(REPLAY_JVM.stream(), jvmOptions.stream()).toList(),
        replayOptions(namespace, set.replayOptions(), file));
  }

  private static List<String> replayOptions(String namespace, List<String> format, String file) {
    List<String> options = new ArrayList<>(List.of("--namespace", namespace, "--create"));
    options.addAll(format);
    options.add(file);
    return options;
  }

  /** Waits for a started command to exit. */
  public Outcome outcome(TallyProcess process, Duration atMost) {
    int exitCode = process.awaitExit(atMost);
    return new Outcome(exitCode, process.stdout(), process.stderr());
  }

  private TallyProcess start(String command, List<String> jvmOptions, List<String> options) {
    return processes.start(command, jvmOptions, arguments(command, options));
  }

  private List<String> arguments(String command, List<String> options) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(options);
    arguments.addAll(List.of("--server", server));
    arguments.addAll(login);
    return arguments;
  }
}
