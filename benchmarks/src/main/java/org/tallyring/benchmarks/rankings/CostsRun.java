package org.tallyring.benchmarks.rankings;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Compares what calls cost on three and five nodes with a standalone. */
@Command(
    name = "benchmarks/run costs",
    showDefaultValues = true,
    description = {
      "Prints the server CPU per call.",
      "Exits with 1 if a call failed, or a fixed rate was missed."
    })
public final class CostsRun implements Callable<Integer> {
  private static final int KEYS = 20_000;

  /** The servers of a column. */
  private enum Servers {
    STANDALONE("Standalone"),
    NODES("Three nodes"),
    SECURED("With TLS and tokens"),
    FIVE("Five nodes with TLS and tokens");

    final String title;

    Servers(String title) {
      this.title = title;
    }
  }

  @Option(names = "--servers", split = ",", description = "The columns. five saturates two cores.")
  private List<Servers> columns =
      new ArrayList<>(List.of(Servers.STANDALONE, Servers.NODES, Servers.SECURED));

  @Option(names = "--rows", split = ",", description = "The rows, in order.")
  private List<CostRow> rows = new ArrayList<>(List.of(CostRow.values()));

  @Option(names = "--seconds", description = "Measure each row this long.")
  private int seconds = 5;

  @Option(names = "--warm-up", description = "The longest warm-up of a row, in seconds.")
  private int warmUp = 70;

  @Mixin private ServerOptions options = new ServerOptions();

  private final Events events = new Events(KEYS);
  private final Table<CostRow, Servers, Double> figures = HashBasedTable.create();

  private CostsRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new CostsRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (seconds < 1 || warmUp < 0) {
      System.err.println("--seconds must be at least 1, and --warm-up at least 0");
      return 2;
    }
    for (Servers servers : columns) {
      System.err.println(servers.title);
      measure(servers);
    }
    print();
    return 0;
  }

  private void measure(Servers servers) throws IOException, InterruptedException {
    Path directory = options.directory();
    Duration length = Duration.ofSeconds(seconds);
    try (GeneratedCluster cluster = options.nodes(directory, servers == Servers.FIVE ? 5 : 3)) {
      if (servers == Servers.STANDALONE) {
        cluster.startStandalone();
      } else {
        cluster.start(servers == Servers.NODES ? new String[0] : new String[] {"--secure"});
        cluster.awaitBalanced();
      }
      try (CostLoads loads =
          new CostLoads(
              cluster.endpoint(),
              cluster.pids().values(),
              events,
              length,
              Duration.ofSeconds(warmUp))) {
        for (CostRow row : rows) {
          figures.put(row, servers, loads.measure(row));
        }
      }
    }
    // After a failure, the logs stay.
    Runs.cleanUp(directory, /* keep= */ false);
  }

  private void print() {
    System.out.printf(
        "%n| Server CPU (times the first column) | %s |%n|---|%s%n",
        columns.stream().map(servers -> servers.title).collect(Collectors.joining(" | ")),
        "--:|".repeat(columns.size()));
    for (CostRow row : rows) {
      System.out.printf(
          "| %s | %s |%n",
          row.title,
          columns.stream()
              .map(servers -> cpuCell(row, servers))
              .collect(Collectors.joining(" | ")));
    }
  }

  private String cpuCell(CostRow row, Servers servers) {
    double figure = Objects.requireNonNull(figures.get(row, servers));
    double first = Objects.requireNonNull(figures.get(row, columns.get(0)));
    return String.format(
        Locale.ROOT, figure < 10 ? "%.3f (%.1f)" : "%,.0f (%.1f)", figure, figure / first);
  }
}
