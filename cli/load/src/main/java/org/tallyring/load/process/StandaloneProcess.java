package org.tallyring.load.process;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.MetricsPages;
import org.tallyring.load.ServerFigures;
import org.tallyring.transport.credential.Credentials;

/** A {@code tally standalone} process with an empty data directory. */
public final class StandaloneProcess implements AutoCloseable {

  /** The offset from the aggregator's port to ZooKeeper's. */
  private static final int LAST_PORT_OFFSET = 20;

  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private final ServerProcess process;
  private final String address;
  private final Path data;

  private StandaloneProcess(ServerProcess process, String address, Path data) {
    this.process = process;
    this.address = address;
    this.data = data;
  }

  /**
   * The settings of the process.
   *
   * @param jar the program's jar, with the libraries from its manifest next to it
   * @param heap the maximum heap, in the syntax of {@code -Xmx}
   * @param javaOptions additional JVM options
   * @param shards the number of shards
   * @param ranges the number of ranges
   * @param secure whether it uses TLS and requires tokens
   * @param parent the parent of its directory; null for the system's temporary directory
   */
  public record Settings(
      Path jar,
      String heap,
      List<String> javaOptions,
      int shards,
      int ranges,
      boolean secure,
      @Nullable Path parent) {

    /** Copies the list and validates the heap size. */
    public Settings {
      javaOptions = List.copyOf(javaOptions);
      if (!heap.matches("[1-9][0-9]*[kmgKMG]?")) {
        throw new IllegalArgumentException("heap: " + heap + " (expected: a size, for example 4g)");
      }
    }
  }

  /**
   * Starts the process and waits until it is ready.
   *
   * @throws IOException if it does not start
   */
  public static StandaloneProcess start(Settings settings)
      throws IOException, InterruptedException {
    int port = FreePorts.find(LAST_PORT_OFFSET);
    Path directory = ServerProcess.directory(settings.parent());
    Path data = directory.resolve("data");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-Xmx" + settings.heap());
    command.add("-XX:+ExitOnOutOfMemoryError");
    command.addAll(HugePages.javaOptions());
    command.addAll(settings.javaOptions());
    command.addAll(List.of("-jar", settings.jar().toString(), "standalone"));
    command.addAll(List.of("--data", data.toString()));
    command.addAll(List.of("--shards", Integer.toString(settings.shards())));
    command.addAll(List.of("--ranges", Integer.toString(settings.ranges())));
    command.addAll(List.of("--port", Integer.toString(port)));
    if (settings.secure()) {
      command.add("--secure");
    }
    return new StandaloneProcess(
        ServerProcess.start(command, directory, "tallyring is ready: ", START_TIMEOUT),
        "127.0.0.1:" + port,
        data);
  }

  /** The aggregator's address, {@code host:port}. */
  public String address() {
    return address;
  }

  /** The data directory. In secure mode it also holds the credentials for clients. */
  public Path data() {
    return data;
  }

  /**
   * Supplies the CPU time from the operating system, and the other figures from the Prometheus
   * endpoint.
   *
   * @param credentials the credentials for that endpoint
   */
  public Supplier<ServerFigures> accounts(Credentials credentials) {
    String scheme = credentials.isEncrypted() ? "https://" : "http://";
    MetricsPages metrics =
        new MetricsPages(List.of(URI.create(scheme + address + "/metrics")), credentials);
    return () -> {
      ServerFigures scraped = metrics.get();
      return new ServerFigures(process.cpuNanos(), scraped.receivedBytes(), scraped.journalBytes());
    };
  }

  @Override
  public void close() {
    process.close();
  }
}
