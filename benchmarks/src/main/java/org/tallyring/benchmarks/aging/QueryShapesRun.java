package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAdjusters;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Times each {@link QueryShape} on a standalone and on DuckDB. */
@Command(
    name = "benchmarks/run queries",
    description = {
      "Sends 90 days of events on 1,000,000 Zipf keys to a standalone and to DuckDB,",
      "and times uncached queries on both. Exits with 1 if their results differ."
    })
public final class QueryShapesRun implements Callable<Integer> {

  private static final String NAMESPACE = "shop";
  private static final int SPAN_DAYS = 55;
  private static final int REPETITIONS = 5;
  private static final int EVENTS_PER_PURCHASE = 20;

  @Option(names = "--events", description = "Events per day. Default: ${DEFAULT-VALUE}.")
  private int eventsPerDay = 300_000;

  @Option(names = "--data", description = "Where to create the server's temporary directory.")
  private @Nullable Path data;

  @Option(names = "--keep", description = "Keep that directory for a standalone.")
  private boolean keep;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private final LocalDate firstDate = LocalDate.now(ZoneOffset.UTC).minusDays(ShopTables.DAYS);

  private QueryShapesRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new QueryShapesRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException, SQLException {
    Path directory = ServerProcess.directory(data);
    AgedServer server = new AgedServer(launcher, directory, "1g");
    server.cleanUpAtExit(keep);
    server.start();
    try (ShopTables tables = new ShopTables(directory.resolve("shop.duckdb"));
        TallyringClient client =
            TallyringClient.builder().servers(server.address()).namespace(NAMESPACE).build()) {
      client.namespaces().create(NAMESPACE, List.of(ShopTables.PURCHASES));
      client.namespaces().createMetric(NAMESPACE, ShopTables.VIEWS, "country", "device");
      load(client, tables);
      System.out.println("| query | Tallyring | DuckDB | DuckDB / Tallyring |\n|---|--:|--:|--:|");
      boolean isEqual = true;
      for (QueryShape shape : QueryShape.ALL) {
        isEqual &= measure(shape, client, tables);
      }
      return isEqual ? 0 : 1;
    }
  }

  private void load(TallyringClient client, ShopTables tables) throws SQLException {
    Random random = new Random(1);
    try (ProgressBar progress = AgingRun.progress("days", ShopTables.DAYS)) {
      for (int day = 0; day < ShopTables.DAYS; day++) {
        LocalDate date = firstDate.plusDays(day);
        long start = date.toEpochDay() * AgingWorkload.Day.MILLIS;
        for (int i = 0; i < eventsPerDay; i++) {
          AgingWorkload.Event event =
              AgingWorkload.shopEvent(start + i * AgingWorkload.Day.MILLIS / eventsPerDay, random);
          String key = ZipfKeys.key(event.rank());
          String country = AgingCounts.country(event.country());
          String device = AgingCounts.device(event.device());
          boolean isPurchase = i % EVENTS_PER_PURCHASE == 0;
          Increment.Builder increment =
              isPurchase
                  ? Increment.builder(ShopTables.PURCHASES, key)
                  : Increment.builder(ShopTables.VIEWS, key)
                      .label("country", country)
                      .label("device", device);
          client.record(increment.eventTimeMillis(event.timeMillis()).build());
          tables.add(key, country, device, isPurchase);
        }
        tables.endDay(
            day, date.with(TemporalAdjusters.previousOrSame(DayOfWeek.MONDAY)).toEpochDay());
        progress.step();
      }
    }
    client.flush();
  }

  /** Each repetition starts a day earlier, so no result is cached. */
  private boolean measure(QueryShape shape, TallyringClient client, ShopTables tables)
      throws SQLException {
    double[] own = new double[REPETITIONS];
    double[] sql = new double[REPETITIONS];
    boolean isEqual = true;
    for (int i = 0; i < REPETITIONS; i++) {
      // A series of weeks starts on a Monday, so it moves by a week.
      int days = shape.query().toProto().getCohorts() ? SPAN_DAYS - 14 + 7 * i : SPAN_DAYS + i;
      int firstDay = ShopTables.DAYS - days;
      WindowSelection time =
          WindowSelection.between(
              firstDate.plusDays(firstDay), firstDate.plusDays(ShopTables.DAYS));
      long started = System.nanoTime();
      QueryResult result = client.query(shape.query().window(time).requireComplete());
      long between = System.nanoTime();
      long expected = tables.checksum(shape, firstDay);
      own[i] = (between - started) / 1e6;
      sql[i] = (System.nanoTime() - between) / 1e6;
      if (shape.checksum(result) != expected) {
        isEqual = false;
        System.err.printf(
            "%s, %d days: %d, DuckDB: %d%n", shape.name(), days, shape.checksum(result), expected);
      }
    }
    System.out.printf(
        Locale.ROOT,
        "| %s | %,.0f ms | %,.0f ms | %.1f |%n",
        shape.name(),
        median(own),
        median(sql),
        median(sql) / median(own));
    return isEqual;
  }

  private static double median(double[] values) {
    return Arrays.stream(values).sorted().toArray()[values.length / 2];
  }
}
