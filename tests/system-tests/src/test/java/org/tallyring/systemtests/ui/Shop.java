package org.tallyring.systemtests.ui;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** The same generated events of February and March 2024 in a namespace and in DuckDB. */
final class Shop implements AutoCloseable {

  static final String NAMESPACE = "ui-shop";

  /** The last 28 days with counts, on which the dashboard opens. */
  static final String LAST_28_DAYS = "day between '2024-03-04' and '2024-03-31'";

  private static final ZoneId ZONE = ZoneId.of("Asia/Kolkata");
  private static final LocalDateTime START = LocalDateTime.of(2024, 2, 1, 0, 0);
  private static final int MINUTES = 60 * 24 * 60;
  private static final int VISITS = 3_000;

  /** More than the largest page. */
  private static final int KEYS = 1_050;

  private static final List<String> COUNTRIES =
      List.of("DE", "DE", "FR", "US", "JP", "BR", "NL", "Korea, \"South\",device=x", "<b>UK</b>");

  private final Connection sql = DriverManager.getConnection("jdbc:duckdb:");
  private final List<Map<String, Object>> events = new ArrayList<>();
  private final StringJoiner rows = new StringJoiner(",");

  /** Records the events, unless an earlier class has. */
  Shop(Site site) throws SQLException {
    generate();
    try (Statement statement = sql.createStatement()) {
      statement.execute(
          "create table events (day date, metric text, key text, country text, device text,"
              + " delta decimal(18, 2)); insert into events values "
              + rows);
    }
    if (!site.hasNamespace(NAMESPACE)) {
      site.define(
          """
          {"name": "ui-shop", "time_zone": "Asia/Kolkata", "retention": "minute=1h,hour=2d,day=400d",
           "metrics": [
            {"name": "views", "labels": ["country", "device"]},
            {"name": "carts", "labels": ["country", "device"]},
            {"name": "revenue", "labels": ["country", "device"], "scale": 2}]}
          """);
      site.record(NAMESPACE, events);
      List.of("views", "carts", "revenue")
          .forEach(metric -> site.api().awaitFreshRankings(NAMESPACE, metric));
    }
  }

  private void generate() {
    Random random = new Random(45);
    for (int key = 0; key < KEYS; key++) {
      add(START.plusDays(45), "views", "item-" + key, "DE", "phone", BigDecimal.ONE);
    }
    for (int visit = 0; visit < VISITS; visit++) {
      String key = "item-" + (int) Math.pow(KEYS, random.nextDouble());
      String country = COUNTRIES.get(random.nextInt(COUNTRIES.size()));
      String device = random.nextInt(3) == 0 ? "desktop" : "phone";
      LocalDateTime time = START.plusMinutes(random.nextInt(MINUTES));
      add(time, "views", key, country, device, BigDecimal.valueOf(1 + random.nextInt(900)));
      if (random.nextInt(3) == 0) {
        time = START.plusMinutes(random.nextInt(MINUTES));
        add(time, "carts", key, country, device, BigDecimal.ONE);
        add(
            time,
            "revenue",
            key,
            country,
            device,
            BigDecimal.valueOf(1 + random.nextInt(99_999), 2));
      }
    }
  }

  private void add(
      LocalDateTime time,
      String metric,
      String key,
      String country,
      String device,
      BigDecimal delta) {
    events.add(
        Map.of(
            "time", time.atZone(ZONE).toInstant().toString(),
            "metric", metric,
            "key", key,
            "delta", delta,
            "labels", Map.of("country", country, "device", device)));
    rows.add(
        "('%s','%s','%s','%s','%s',%s)"
            .formatted(time.toLocalDate(), metric, key, country, device, delta));
  }

  /** The SQL for a metric's sum, as a decimal with the metric's scale. */
  static String sum(String metric) {
    return "coalesce(sum(delta) filter (metric = '%s'), 0)::decimal(18, %d)"
        .formatted(metric, metric.equals("revenue") ? 2 : 0);
  }

  /**
   * The rows of a query. Columns are joined by {@code |}, and numbers have thousands separators.
   */
  List<String> query(String query) {
    try (Statement statement = sql.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      List<String> lines = new ArrayList<>();
      while (result.next()) {
        StringJoiner line = new StringJoiner("|");
        for (int column = 1; column <= result.getMetaData().getColumnCount(); column++) {
          line.add(text(result.getObject(column)));
        }
        lines.add(line.toString());
      }
      return lines;
    } catch (SQLException e) {
      throw new AssertionError(query, e);
    }
  }

  private static String text(Object value) {
    if (value instanceof Number) {
      BigDecimal number = new BigDecimal(value.toString());
      return String.format(Locale.ROOT, "%,." + number.scale() + "f", number);
    }
    return value.toString();
  }

  /** The total of each metric, in the order of the tiles. */
  List<String> totals(String where) {
    return Stream.of("views", "carts", "revenue")
        .flatMap(metric -> query("select " + sum(metric) + " from events where " + where).stream())
        .toList();
  }

  /** The views of each day from the first to the last. */
  List<String> dailyViews(String first, String last, String where) {
    return query(
        """
        select %s from generate_series(date '%s', date '%s', interval 1 day) days(day)
        left join (from events where %s) using (day) group by day order by day
        """
            .formatted(sum("views"), first, last, where));
  }

  /** The five values of a label with the most views. */
  List<String> topValues(String label, String where) {
    return query(
        "select %s, %s v from events where %s group by 1 having v > 0 order by v desc, 1 limit 5"
            .formatted(label, sum("views"), where));
  }

  @Override
  public void close() throws SQLException {
    sql.close();
  }
}
