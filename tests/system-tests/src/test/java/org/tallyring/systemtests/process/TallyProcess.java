package org.tallyring.systemtests.process;

import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/** A child process whose output goes to files. Thread-safe. */
public final class TallyProcess {

  /** Exit codes from 128 up mean termination by a signal. */
  private static final int SIGNALLED = 128;

  private static final int MESSAGE_TAIL_LINES = 30;

  private final String name;
  private final Process process;
  private final Path stdout;
  private final Path stderr;

  TallyProcess(String name, Process process, Path stdout, Path stderr) {
    this.name = name;
    this.process = process;
    this.stdout = stdout;
    this.stderr = stderr;
  }

  /** The name in messages and log file names. */
  public String name() {
    return name;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Whether the process exited with an error, and not because of a signal. */
  boolean hasFailed() {
    return !isAlive() && process.exitValue() != 0 && process.exitValue() < SIGNALLED;
  }

  public OutputStream stdin() {
    return process.getOutputStream();
  }

  /** The standard output so far. */
  public String stdout() {
    return read(stdout);
  }

  /** The standard error so far. */
  public String stderr() {
    return read(stderr);
  }

  /** Waits until stdout contains the text. Fails immediately if the process exits without it. */
  public void awaitOutput(String text, Duration atMost) {
    try {
      await(name + " to write: " + text)
          .pollInterval(Duration.ofMillis(50))
          .atMost(atMost)
          .failFast(name + " ended early", () -> !isAlive() && !stdout().contains(text))
          .until(() -> stdout().contains(text));
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      throw new AssertionError(e.getMessage() + "\n" + tail(MESSAGE_TAIL_LINES), e);
    }
  }

  /** Waits for the process to exit, and returns its exit code. */
  public int awaitExit(Duration atMost) {
    try {
      if (!process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError(name + " did not end within " + atMost);
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + name, e);
    }
  }

  /** Sends SIGKILL to the process and its descendants, and waits for the process to exit. */
  public void kill9() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    awaitExit(TIMEOUT);
  }

  /** Sends SIGTERM, waits for the process to exit, and returns its exit code. */
  public int terminate() {
    sendSigterm();
    return awaitExit(TIMEOUT);
  }

  /** Sends SIGTERM without waiting. */
  public void sendSigterm() {
    process.destroy();
  }

  /** Sends SIGSTOP. The process keeps its connections open but does not respond. */
  public void pause() {
    signal("STOP");
  }

  /** Sends SIGCONT. */
  public void resume() {
    signal("CONT");
  }

  private void signal(String signal) {
    try {
      // The shell's built-in command, because minimal systems have no kill program.
      Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -" + signal + " " + pid()).start();
      if (kill.waitFor() != 0) {
        throw new AssertionError(name + ": no " + signal + " (expected: a running process)");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while " + name + " was signalled", e);
    }
  }

  /** The last lines of stdout and stderr, for the report of a failed test. */
  String tail(int lines) {
    return "--- "
        + name
        + (isAlive() ? " (running)" : " (exit code " + process.exitValue() + ")")
        + "\n"
        + lastLines(stdout(), lines)
        + lastLines(stderr(), lines);
  }

  private static String lastLines(String text, int count) {
    List<String> lines = text.lines().toList();
    List<String> last = lines.subList(Math.max(0, lines.size() - count), lines.size());
    return last.isEmpty() ? "" : String.join("\n", last) + "\n";
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
