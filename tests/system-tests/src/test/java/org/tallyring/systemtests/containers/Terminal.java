package org.tallyring.systemtests.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * An operator's shell session, in a temporary directory with the checkout's {@code deploy}.
 * Exported variables and functions last from one command to the next. Not thread-safe.
 */
final class Terminal implements AutoCloseable {

  /** Runs its arguments on another machine, in a checkout there. Empty for this machine. */
  static final String MACHINE = System.getProperty("containers.machine", "");

  static final Duration TIMEOUT = Duration.ofMinutes(15);

  /** Most checks start a JVM. */
  static final Duration POLL = Duration.ofSeconds(3);

  /** Inherited settings could direct a command to the developer's own cluster. */
  private static final String UNSET = "unset ${!COMPOSE_*} ${!TALLY_*} ${!HELM_*}";

  private final Processes processes;
  private final Path launcher;
  private final String directory;

  Terminal(Processes processes) throws IOException {
    this.processes = processes;
    launcher =
        Files.writeString(
            processes.directory().resolve("terminal.sh"),
            "exec " + MACHINE + " bash -euo pipefail -c \"$COMMANDS\"\n");
    directory =
        outputOf(
                "the first command",
                launch(
                    """
                    directory=$(mktemp -d)
                    ln -s "$PWD/deploy" "$directory"
                    echo "export PATH='$PWD/deploy/bin:$PATH'" >"$directory/session"

                    echo "$directory"
                    """))
            .strip();
  }

  /** Runs commands that must succeed, and returns their standard output. */
  String run(String commands) {
    long start = System.nanoTime();
    String output = outputOf(commands, start(commands + "\n{ export -p; declare -f; } >session"));
    Figures.print(
        "%3d s  %s",
        Duration.ofNanos(System.nanoTime() - start).toSeconds(),
        commands.lines().findFirst().orElse(""));
    return output;
  }

  boolean succeeds(String commands) {
    return exitCodeOf(start(commands)) == 0;
  }

  /** Repeats commands until they succeed. */
  void awaitSuccess(String commands) {
    await(commands)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLL)
        .atMost(TIMEOUT)
        .untilAsserted(() -> outputOf(commands, start(commands)));
  }

  /** Starts commands in the background. They do not change the session. */
  TallyProcess start(String commands) {
    return launch(UNSET + "; cd " + directory + "; . ./session\n" + commands);
  }

  private TallyProcess launch(String commands) {
    return processes.startScript(launcher, BuildPaths.root(), Map.of("COMMANDS", commands));
  }

  private static String outputOf(String commands, TallyProcess process) {
    int code = exitCodeOf(process);
    assertThat(code).as("%s%n%s%s", commands, process.stdout(), process.stderr()).isZero();
    return process.stdout();
  }

  private static int exitCodeOf(TallyProcess process) {
    try {
      process.stdin().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return process.awaitExit(TIMEOUT);
  }

  @Override
  public void close() {
    outputOf("the removal of " + directory, launch("rm -r " + directory));
  }
}
