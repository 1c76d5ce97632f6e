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
import org.tallyring.proto.credential.Credentials;

/** A fresh {@code tally standalone}. */
public final class StandaloneProcess implements AutoCloseable {

  /** From the aggregator's port to ZooKeeper's. */
  private static final int LAST_PORT_OFFSET = 20;

  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /** As {@code tally} starts a standalone, which has the reason. */
  private static final List<String> FRUGAL_COMPILER =
      List.of("-XX:InlineSmallCode=1000", "-XX:MaxInlineLevel=9");

  private final ServerProcess process;
  private final String address;
  private final Path data;

  private StandaloneProcess(ServerProcess process, String address, Path data) {
    this.process = process;
    this.address = address;
    this.data = data;
  }

  /**
   * How to start one.
   *
   * @param jar the program, with the libraries that its manifest names beside it
   * @param heap its largest heap, as {@code -Xmx} takes it
   * @param javaOptions further options of its virtual machine
   * @param shards how many shards
   * @param ranges into how many ranges its keys are cut
   * @param secure whether it encrypts connections and asks for tokens
   * @param parent where to make its directory; null for where temporary files are
   */
  public record Settings(
      Path jar,
      String heap,
      List<String> javaOptions,
      int shards,
      int ranges,
      boolean secure,
      @Nullable Path parent) {

    /** Keeps a copy of the list. */
    public Settings {
      javaOptions = List.copyOf(javaOptions);
      if (!heap.matches("[1-9][0-9]*[kmgKMG]?")) {
        throw new IllegalArgumentException("heap: " + heap + " (expected: a size, for example 4g)");
      }
    }
  }

  /**
   * Starts one and waits until it is ready.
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

    command.addAll(FRUGAL_COMPILER);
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
        ServerProcess.start(command, directory, "tallyring is ready: ", START_LIMIT),
        "127.0.0.1:" + port,
        data);
  }

  /** Its aggregator, {@code host:port}. */
  public String address() {
    return address;
  }

  /** The process itself. */
  public ServerProcess process() {
    return process;
  }

  /** Where it keeps everything, what callers of a secure one have to show among it. */
  public Path data() {
    return data;
  }

  /**
   * The process's CPU time by the system's account, and what its page for Prometheus shows.
   *
   * @param credentials as whom the page is asked for
   */
  public Supplier<ServerFigures> accounts(Credentials credentials) {
    String scheme = credentials.isEncrypted() ? "https://" : "http://";
    MetricsPages metrics =
        new MetricsPages(List.of(URI.create(scheme + address + "/metrics")), credentials);
    return () -> {
      ServerFigures told = metrics.get();
      return new ServerFigures(process.cpuNanos(), told.receivedBytes(), told.journalBytes());
    };
  }

  @Override
  public void close() {
    process.close();
  }
}
