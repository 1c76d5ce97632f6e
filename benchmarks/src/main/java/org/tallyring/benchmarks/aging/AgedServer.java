package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.load.MetricsPages;
import org.tallyring.proto.credential.Credentials;

/** A {@code tally standalone} process with default settings, which can be killed and restarted. */
final class AgedServer {

  private static final Duration START_LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 50;
  private static final Pattern HEAP_USED = Pattern.compile(", used (\\d+)K");

  private final ProcessBuilder command;
  private final Path directory;
  private final Path log;
  private final int port;
  private @Nullable Process process;
  private volatile boolean failed;

  AgedServer(LauncherOptions launcher, Path directory, String heap, String... options) {
    this.port = launcher.port();
    this.directory = directory;
    log = directory.resolve("server.log");
    command =
        new ProcessBuilder(
                launcher.tally().toString(),
                "standalone",
                "--data",
                directory.resolve("data").toString(),
                "--port",
                Integer.toString(port))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    command.command().addAll(List.of(options));
    command.environment().put("TALLY_HEAP", heap);
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /** Starts the server, and returns the seconds until it was ready. */
  double start() throws IOException, InterruptedException {
    long started = System.nanoTime();
    Process running = command.start();
    process = running;
    while (!Files.readString(log).contains("tallyring is ready")) {
      if (running.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)
          || System.nanoTime() - started > START_LIMIT.toNanos()) {
        throw new IOException("the server did not start: " + Files.readString(log));
      }
    }
    return (System.nanoTime() - started) / 1e9;
  }

  /** The warnings and errors that the server has logged since its start. */
  List<String> warnings() throws IOException {
    return Files.readAllLines(log).stream()
        .filter(
            line ->
                line.contains(" WARN ") || line.contains(" ERROR ") || line.contains("OutOfMemory"))
        .toList();
  }

  double cpuSeconds() {
    return running().info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  /** The heap in use after a full collection, in MiB. */
  long liveHeapMebibytes() throws IOException {
    jcmd("GC.run");
    // Some collectors report each generation separately.
    return HEAP_USED
        .matcher(jcmd("GC.heap_info"))
        .results()
        .mapToLong(used -> Long.parseLong(used.group(1)) >> 10)
        .reduce(Long::sum)
        .orElseThrow(() -> new IOException("jcmd did not report the heap of the server"));
  }

  private String jcmd(String operation) throws IOException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process tool =
        new ProcessBuilder(jcmd.toString(), Long.toString(running().pid()), operation).start();
    try (InputStream output = tool.getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** The sum of all series of a Prometheus metric. */
  double metric(String name) {
    URI page = URI.create("http://" + address() + "/metrics");
    return new MetricsPages(List.of(page), Credentials.NONE).sums().applyAsDouble(name);
  }

  private Process running() {
    return Objects.requireNonNull(process, "the server was not started");
  }

  /** Kills the server as {@code kill -9} does. */
  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Adds a shutdown hook, so that an interrupted run leaves no server and no gigabytes behind. */
  void cleanUpAtExit(boolean keepData) {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(keepData || failed)));
  }

  /** Keeps the data and the logs at exit, so that a failure can be examined. */
  void keepAfterFailure() {
    failed = true;
  }

  private void cleanUp(boolean keepData) {
    kill();
    Runs.cleanUp(directory, keepData);
  }
}
