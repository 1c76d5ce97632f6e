package org.tallyring.load.process;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A server process in a temporary directory. Both are removed when this is closed or the JVM exits
 * normally. Thread-safe.
 */
public final class ServerProcess implements AutoCloseable {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final int SHOWN_LINES = 10;

  private final Process process;
  private final Path directory;
  private final Thread atExit = new Thread(this::stopAndDelete, "end-server");

  private ServerProcess(Process process, Path directory) {
    this.process = process;
    this.directory = directory;
  }

  /**
   * Creates an empty directory for a server.
   *
   * @param parent the parent directory; null for the system's temporary directory
   */
  public static Path directory(@Nullable Path parent) throws IOException {
    if (parent == null) {
      return Files.createTempDirectory("tally-bench-");
    }
    Files.createDirectories(parent);
    return Files.createTempDirectory(parent, "tally-bench-");
  }

  /**
   * Starts a server and waits until it is ready.
   *
   * @param directory its working directory, from {@link #directory}
   * @param ready the string in its output that signals readiness
   * @param timeout how long to wait for that
   * @throws IOException if it cannot be started, exits early, or is not ready in time; the message
   *     includes its last lines of output
   */
  public static ServerProcess start(
      List<String> command, Path directory, String ready, Duration timeout)
      throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    ServerProcess server;
    try {
      server = new ServerProcess(builder.start(), directory);
    } catch (IOException notStarted) {
      delete(directory);
      throw notStarted;
    }
    Runtime.getRuntime().addShutdownHook(server.atExit);
    try {
      server.awaitReady(output, ready, timeout);
    } catch (IOException | InterruptedException failure) {
      server.close();
      throw failure;
    }
    return server;
  }

  private void awaitReady(Path output, String ready, Duration timeout)
      throws IOException, InterruptedException {
    long deadlineAt = System.nanoTime() + timeout.toNanos();
    while (!Files.readString(output).contains(ready)) {
      if (process.waitFor(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
          || System.nanoTime() - deadlineAt > 0) {
        List<String> lines = Files.readAllLines(output);
        throw new IOException(
            "server: "
                + (process.isAlive() ? "not ready within " + timeout : "exited during startup")
                + "; it wrote: "
                + String.join(
                    " | ", lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size())));
      }
    }
  }

  /** The process's CPU time in nanoseconds, according to the operating system. */
  public double cpuNanos() {
    return process
        .info()
        .totalCpuDuration()
        .map(Duration::toNanos)
        .orElseThrow(() -> new IllegalStateException("server: ended (expected: running)"));
  }

  /** Stops the process, kills it after a timeout, and deletes the directory. */
  @Override
  public void close() {
    stopAndDelete();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException exiting) {
      // The shutdown hook is already running and does the same.
    }
  }

  private synchronized void stopAndDelete() {
    process.destroy();
    boolean interrupted = Thread.interrupted();
    try {
      if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    delete(directory);
  }

  private static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
