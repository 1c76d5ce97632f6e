package org.tallyring.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.io.file.PathUtils;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;
import org.tallyring.load.process.FreePorts;
import org.tallyring.node.StandaloneCluster;
import org.tallyring.node.StandaloneSettings;

/**
 * Starts a temporary cluster on loopback and runs the common commands against it, so that the JVM
 * loads their classes. The build runs this with {@code -XX:DumpLoadedClassList}, and the launcher
 * makes its class-data archive from that list.
 */
final class ClassListRun {

  private static final int SHARDS = 2;
  private static final int RANGES = 2;

  private ClassListRun() {}

  /** Takes the directory in which to create the temporary data. */
  public static void main(String[] args) {
    System.setProperty("tally.log.level", "WARN");
    try {
      Path data = Files.createTempDirectory(Path.of(args[0]), "class-list-");
      try {
        run(data);
      } finally {
        PathUtils.deleteDirectory(data);
      }
    } catch (IOException | RuntimeException e) {
      // A short list only costs start-up time, so a build without loopback ports still succeeds.
      System.err.println("tally: the class list is incomplete, so start-up will be slower: " + e);
    }
    // Threads of the embedded servers may outlive them.
    System.exit(ExitCode.DONE);
  }

  private static void run(Path data) throws IOException {
    int port = FreePorts.find(StandaloneSettings.ZOOKEEPER_PORT_OFFSET);
    StandaloneSettings settings =
        new StandaloneSettings(data.resolve("cluster"), SHARDS, RANGES, port, Duration.ZERO);
    Path csv = Files.writeString(data.resolve("clicks.csv"), "key,time\na,2026-01-01T00:00:00Z\n");
    try (StandaloneCluster cluster = StandaloneCluster.start(settings)) {
      String server = cluster.server();
      tally(server, "record", "a");
      tally(server, "replay", csv.toString(), "--key", "key", "--time", "time");
      tally(server, "top");
      tally(server, "top", "--last", "1h", "--output", "json");
      tally(server, "count", "a");
      tally(server, "total");
      tally(server, "rank", "a");
      tally(server, "series", "a");
      tally(server, "shards");
      tally(server, "namespace", "list");
      tally(server, "snapshot", "create", "a");
      for (String path : List.of("/", "/top-k?window=all", "/metrics", "/healthz")) {
        try (InputStream page = URI.create("http://" + server + path).toURL().openStream()) {
          page.readAllBytes();
        }
      }
    }
  }

  private static void tally(String server, String... command) {
    PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    Console console =
        new Console(InputStream.nullInputStream(), discarded, discarded, Terminal.detect());
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--server", server));
    int exitCode = Tally.run(console, arguments.toArray(String[]::new));
    if (exitCode != ExitCode.DONE) {
      throw new IllegalStateException(arguments + " exited with " + exitCode);
    }
  }
}
