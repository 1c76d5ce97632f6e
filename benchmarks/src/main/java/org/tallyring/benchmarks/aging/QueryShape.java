package org.tallyring.benchmarks.aging;

import java.util.List;
import org.tallyring.client.EarlierTime;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/**
 * A query and its SQL on {@link ShopTables}, where {@code $first} is the first day that it reads.
 *
 * @param sql its column {@code n} adds up to the {@link #checksum} of the query's result
 */
record QueryShape(String name, Query query, String sql) {

  private static final Query VIEWS = Query.of(ShopTables.VIEWS);
  private static final Query TOP = VIEWS.rankKeys().k(100);
  private static final String COUNTRY = AgingCounts.country(1);
  private static final String DEVICE = AgingCounts.device(0);
  private static final String KEY = ZipfKeys.key(5000);
  private static final String TOP_100_SQL = " GROUP BY key ORDER BY n DESC, key LIMIT 100";

  static final List<QueryShape> ALL =
      List.of(
          new QueryShape(
              "top 100", TOP, "SELECT sum(views) n FROM daily WHERE day >= $first" + TOP_100_SQL),
          new QueryShape(
              "top 100 in one country",
              TOP.whereIn("country", COUNTRY),
              "SELECT sum(views) n FROM labelled WHERE day >= $first AND country = '%s'%s"
                  .formatted(COUNTRY, TOP_100_SQL)),
          new QueryShape(
              "top 100, a key prefix and all devices but one",
              TOP.prefix("a").where("device!=" + DEVICE),
              """
              SELECT sum(views) n FROM labelled
              WHERE day >= $first AND starts_with(key, 'a') AND device != '%s'%s"""
                  .formatted(DEVICE, TOP_100_SQL)),
          new QueryShape(
              "top 100 by a ratio, with a count condition",
              TOP.score("purchases/views").where("views>=100"),
              """
              SELECT sum(views) n FROM daily WHERE day >= $first GROUP BY key HAVING n >= 100
              ORDER BY round(sum(purchases) / n, 6) DESC, key LIMIT 100"""),
          new QueryShape(
              "top 100 against the previous week",
              TOP.compare(EarlierTime.WEEK),
              """
              SELECT n, earlier FROM (
                SELECT key, sum(views) FILTER (day >= $first) n, row_number() OVER (
                  ORDER BY sum(views) FILTER (day < %d) DESC, key) earlier
                FROM daily WHERE day >= $first - 7 GROUP BY key)
              ORDER BY n DESC, key LIMIT 100"""
                  .formatted(ShopTables.DAYS - 7)),
          new QueryShape(
              "rank of a key",
              VIEWS.rankOf(KEY, 0),
              """
              SELECT n FROM (
                SELECT key, row_number() OVER (ORDER BY sum(views) DESC, key) n
                FROM daily WHERE day >= $first GROUP BY key) WHERE key = '%s'"""
                  .formatted(KEY)),
          new QueryShape(
              "top 3 in each country",
              VIEWS.by("country").rankKeys().k(3),
              """
              SELECT unnest(max(n, 3)) n FROM (
                SELECT country, sum(views) n FROM labelled WHERE day >= $first
                GROUP BY country, key) GROUP BY country"""),
          new QueryShape(
              "total by country",
              VIEWS.by("country").k(AgingWorkload.COUNTRY_COUNT),
              "SELECT sum(views) n FROM labelled WHERE day >= $first GROUP BY country"),
          new QueryShape(
              "series of the total",
              VIEWS.step(WindowLevel.DAY),
              "SELECT sum(views) n FROM daily WHERE day >= $first GROUP BY day"),
          new QueryShape(
              "series per device",
              VIEWS.by("device").step(WindowLevel.DAY),
              "SELECT sum(views) n FROM labelled WHERE day >= $first GROUP BY device, day"),
          new QueryShape(
              "number of keys with 2 or more",
              VIEWS.where("views>=2").countKeys(),
              """
              SELECT count(*) n FROM (
                SELECT key FROM daily WHERE day >= $first GROUP BY key HAVING sum(views) >= 2)"""),
          new QueryShape(
              "weekly cohorts",
              Query.cohorts(ShopTables.VIEWS, CalendarPeriod.WEEK),
              """
              WITH active AS (SELECT DISTINCT key, week FROM daily WHERE views > 0),
                cohorts AS (SELECT key, min(week) cohort FROM active GROUP BY key)
              SELECT count(*) n FROM active JOIN cohorts USING (key)
              WHERE cohort >= (SELECT min(week) FROM daily WHERE day = $first)
              GROUP BY cohort, week"""),
          new QueryShape(
              "funnel of two steps",
              Query.funnel(ShopTables.VIEWS, ShopTables.PURCHASES),
              """
              SELECT count(viewed) + count(*) FILTER (bought >= viewed) n FROM (
                SELECT min(day) FILTER (views > 0) viewed, max(day) FILTER (purchases > 0) bought
                FROM daily WHERE day >= $first GROUP BY key)"""));

  /** The rank or the number of keys, if the query asks for it; else the sum of the leaf rows. */
  long checksum(QueryResult result) {
    if (!query.toProto().getRankOf().isEmpty()) {
      return result.rows().get(0).rank();
    }
    return query.toProto().getCountKeys()
        ? result.total().keys().orElseThrow()
        : sumOfLeaves(result.total());
  }

  private static long sumOfLeaves(QueryResult.Row row) {
    return row.rows().isEmpty()
        ? row.count()
        : row.rows().stream().mapToLong(QueryShape::sumOfLeaves).sum();
  }
}
