package org.tallyring.cli.init;

import static org.tallyring.cli.init.ShellWords.quote;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.output.TextTable;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.transport.file.DurableFiles;

/** Writes the configuration files of a new cluster, and the instructions for starting it. */
final class ClusterFiles {

  /** The command by which the launcher was called, so that printed commands can be copied. */
  private static final String TALLY = quote(System.getProperty("tally.command", "tally"));

  /** Rounded down from the figure in docs/guides/scaling.md. */
  private static final int MILLION_KEYS_PER_GIB = 8;

  private final Path directory;
  private final List<PlannedProcess> processes;
  private final @Nullable SecurityDirectory security;
  private final @Nullable StandaloneOrigin origin;

  /**
   * Prepares the files, without writing them.
   *
   * @param processes in start order
   */
  ClusterFiles(Path directory, List<PlannedProcess> processes, ClusterSpec spec) {
    this.directory = directory;
    this.processes = processes;
    this.security = spec.security();
    this.origin = spec.origin();
  }

  /**
   * Writes the files, and a README with the instructions.
   *
   * @throws CliException if the directory is not empty or not writable
   */
  void write() {
    try {
      DurableFiles.createDirectories(directory);
      try (Stream<Path> present = Files.list(directory)) {
        if (present.findAny().isPresent()) {
          throw CliException.usage("DIR", directory, "a new or empty directory");
        }
      }
      if (origin != null) {
        origin.copyTo(security);
      }
      if (security != null) {
        security.complete(hosts(), Instant.now());
        security.addZookeeperLogin();
      }
      for (PlannedProcess process : processes) {
        DurableFiles.write(directory.resolve(process.fileName()), process.fileText());
        if (hasSeveralHosts()) {
          new HostBundles(directory).add(process);
        }
      }
      DurableFiles.write(directory.resolve("README"), instructions());
    } catch (FileAlreadyExistsException e) {
      throw CliException.usage("DIR", directory, "a new or empty directory");
    } catch (IOException e) {
      throw CliException.failed("cannot write to " + directory + ": " + e, e);
    }
  }

  private boolean hasSeveralHosts() {
    return processes.stream().map(process -> process.address().host()).distinct().count() > 1;
  }

  /** The names for the server certificate: loopback, and the host of every process. */
  private List<String> hosts() {
    return Stream.concat(
            Stream.of("localhost", "127.0.0.1"),
            processes.stream().map(process -> process.address().host()))
        .distinct()
        .toList();
  }

  /** Returns the start commands, with their hosts if there are several. */
  String instructions() {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    boolean nodes = processes.get(0).role().equals("node");
    printHeaps(out, nodes ? "node" : "shard-server");
    String start = "Start the " + (nodes ? "nodes, in any order:" : "processes, in this order:");
    if (!hasSeveralHosts() || hosts().stream().allMatch(ClusterLayout::isLoopback)) {
      out.println(start);
      out.println();
      processes.forEach(process -> out.println(command(directory, process)));
    } else {
      out.println("Copy to each other host its bundle, which has only the files that it needs:");
      out.println();
      processes.stream()
          .map(process -> process.address().host())
          .distinct()
          .map(new HostBundles(directory)::copyCommand)
          .forEach(out::println);
      out.println();
      out.println(start);
      out.println();
      TextTable table = new TextTable("HOST", "COMMAND");
      processes.forEach(
          process -> table.add(process.address().host(), command(directory, process)));
      table.print(out);
    }
    String aggregator =
        processes.stream()
            .filter(process -> nodes || process.role().equals("aggregator"))
            .map(process -> process.address().toString())
            .findFirst()
            .orElseThrow();
    out.println();
    String scheme = security == null ? "http://" : "https://";
    out.println("Then open " + scheme + aggregator + ", or record and query a count:");
    out.println();
    if (security != null) {
      out.println("export TALLY_CA=" + quote(security.authority()));
      out.println("export TALLY_TOKEN_FILE=" + quote(security.adminToken()));
    }
    out.println(TALLY + " record sku-17 --server " + quote(aggregator));
    out.println(TALLY + " top --server " + quote(aggregator));
    if (origin != null) {
      out.println();
      out.println(
          "Do not start the standalone again. Keep "
              + origin.bookie()
              + ": the first bookie uses it.");
      out.println("The existing data has one replica until this command has ended:");
      out.println();
      out.println(TALLY + " bookies --wait 24h --server " + quote(aggregator));
    }
    out.flush();
    return text.toString();
  }

  /** Explains the heap of the role that holds the keys. */
  private void printHeaps(PrintWriter out, String role) {
    List<String> hosts =
        processes.stream()
            .filter(process -> process.role().equals(role))
            .map(process -> process.address().host())
            .toList();
    int mostOnAHost =
        hosts.stream().mapToInt(host -> Collections.frequency(hosts, host)).max().orElseThrow();
    boolean oneHost = mostOnAHost == hosts.size();
    int survivors = Math.max(1, hosts.size() - (oneHost ? 1 : mostOnAHost));
    out.printf(
        "Choose the heap. Each %s gets 1 GiB, however large its machine, unless you%n", role);
    out.println(
        "set TALLY_HEAP for it. With 16-byte keys in one metric, this cluster holds about:");
    out.println();
    TextTable table =
        new TextTable(
            "HEAP",
            hosts.size() == 1
                ? "KEYS"
                : "KEYS, WITH ONE " + (oneHost ? "SHARD" : "HOST") + " DOWN");
    for (int gib : List.of(1, 4, 16)) {
      table.add("TALLY_HEAP=" + gib + "g", survivors * gib * MILLION_KEYS_PER_GIB + " million");
    }
    table.print(out);
    out.println();
    out.println("Fast failover needs about twice that heap; see docs/guides/scaling.md.");
    out.println();
  }

  static String command(Path directory, PlannedProcess process) {
    return TALLY
        + " "
        + process.role()
        + " --config "
        + quote(directory.resolve(process.fileName()))
        + " &";
  }
}
