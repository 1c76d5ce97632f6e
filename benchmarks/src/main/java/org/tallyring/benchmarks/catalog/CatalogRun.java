package org.tallyring.benchmarks.catalog;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.client.TallyringClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Starts one system, loads the catalog and its history, and measures its queries. */
@Command(
    name = "benchmarks/run catalog",
    description =
        "Measures best sellers by category and badges during 10,000 writes/s, on a standalone or on PostgreSQL.")
public final class CatalogRun implements Callable<Integer> {
  @Option(names = "--products", description = "The number of products. Default: ${DEFAULT-VALUE}.")
  private int products = 1_000_000;

  @Option(
      names = "--sales-per-day",
      description = "The sales on each of 30 earlier days. Default: ${DEFAULT-VALUE}.")
  private int salesPerDay = 250_000;

  @Option(
      names = "--seconds",
      description = "Measure each load this long. Default: ${DEFAULT-VALUE}.")
  private int seconds = 12;

  @Option(
      names = "--warm-up",
      description =
          "Run the first load this many seconds before measuring it. Default: ${DEFAULT-VALUE}.")
  private int warmUp = 48;

  @Option(
      names = "--postgres",
      paramLabel = "DIR",
      description = "Measure PostgreSQL instead, whose programs are in this directory.")
  private @Nullable Path postgres;

  @Mixin private ServerOptions options = new ServerOptions();

  private CatalogRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new CatalogRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Catalog catalog = new Catalog(products, salesPerDay);
    Path directory = Runs.cleanUpAtExit(options.directory(), false);
    if (postgres != null) {
      new PostgresLoads(catalog, postgres, directory, warmUp, seconds).measure();
      return 0;
    }
    GeneratedCluster servers = options.nodes(directory, 1);
    servers.startStandalone();
    try (TallyringClient client =
        servers.endpoint().client().namespace(TallyringLoads.NAMESPACE).build()) {
      new TallyringLoads(catalog, client, servers, warmUp, seconds).measure();
    }
    return 0;
  }
}
