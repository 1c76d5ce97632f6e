package org.tallyring.benchmarks.aging;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.MetricsPages;
import org.tallyring.transport.credential.Credentials;

/** A {@code tally standalone} process with default settings, which can be killed and restarted. */
final class AgedServer {

  private static final int LAST_PORT_OFFSET = 20;
  private static final int SHOWN_WARNINGS = 10;
  private static final Pattern HEAP_USED = Pattern.compile(", used (\\d+)K");

  private final GeneratedCluster servers;
  private final String[] options;

  AgedServer(ServerOptions launcher, Path directory, String heap, String... options) {
    servers = launcher.oneHost(directory, LAST_PORT_OFFSET, role -> List.of("TALLY_HEAP=" + heap));
    this.options = options;
  }

  String address() {
    return servers.endpoint().address();
  }

  /** Starts the server, and returns the seconds until it was ready. */
  double start() throws IOException, InterruptedException {
    long started = System.nanoTime();
    servers.startStandalone(options);
    return (System.nanoTime() - started) / 1e9;
  }

  /** Runs a client command that must succeed. */
  void tally(String... arguments) throws IOException, InterruptedException {
    servers.tally(arguments);
  }

  double cpuSeconds() {
    return ProcessHandle.of(pid()).orElseThrow().info().totalCpuDuration().orElseThrow().toMillis()
        / 1e3;
  }

  /** The heap in use after a full collection, in MiB. */
  long liveHeapMebibytes() throws IOException, InterruptedException {
    jcmd("GC.run");
    // Some collectors report each generation separately.
    return HEAP_USED
        .matcher(jcmd("GC.heap_info"))
        .results()
        .mapToLong(used -> Long.parseLong(used.group(1)) >> 10)
        .reduce(Long::sum)
        .orElseThrow(() -> new IOException("jcmd did not report the heap of the server"));
  }

  private String jcmd(String operation) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    return ServerProcesses.run(List.of(jcmd.toString(), Long.toString(pid()), operation));
  }

  /** The sum of all series of a Prometheus metric. */
  double metric(String name) {
    URI page = URI.create(servers.endpoint().url("/metrics"));
    return new MetricsPages(List.of(page), Credentials.NONE).sums().applyAsDouble(name);
  }

  private long pid() {
    return Objects.requireNonNull(servers.pids().get(GeneratedCluster.STANDALONE));
  }

  /** Kills the server as {@code kill -9} does, and prints the first warnings since its start. */
  void kill() throws IOException {
    servers.kill(List.of(GeneratedCluster.STANDALONE));
    Files.readAllLines(Iterables.getLast(servers.logs())).stream()
        .filter(line ->
            line.contains(" WARN ") || line.contains(" ERROR ") || line.contains("OutOfMemory"))
        .limit(SHOWN_WARNINGS)
        .forEach(System.err::println);
  }
}
