package org.tallyring.benchmarks.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Starts servers, each with its own log file, and kills them on close. */
public final class ServerProcesses implements AutoCloseable {

  private static final Duration START_LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 50;

  private final Path directory;
  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private final List<Path> logs = new CopyOnWriteArrayList<>();

  /** Starts nothing yet. The directory receives the log files. */
  ServerProcesses(Path directory) {
    this.directory = directory;
  }

  /** Starts a command without waiting for it. The name is the prefix of its log file. */
  public Process launch(String name, List<String> command) throws IOException {
    Path log = directory.resolve(name + "-" + logs.size() + ".log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    processes.add(process);
    logs.add(log);
    return process;
  }

  /** Waits until a launched server reports that it is ready. */
  public void awaitReady(Process process) throws IOException, InterruptedException {
    Path log = logs.get(processes.indexOf(process));
    long started = System.nanoTime();
    while (!Files.readString(log).contains(" is ready")) {
      if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)
          || System.nanoTime() - started > START_LIMIT.toNanos()) {
        throw new IOException("a server did not start; " + log + " has: " + Files.readString(log));
      }
    }
  }

  /** Runs a command that must succeed, and returns its output. */
  public static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
    return output;
  }

  /** The log files of all processes so far. */
  public List<Path> logs() {
    return List.copyOf(logs);
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
