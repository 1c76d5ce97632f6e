package org.tallyring.systemtests.queries;

import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Computes cohorts and funnels in SQL. */
final class ExpectedActivity {

  private static final int MAX_FUNNEL_BUCKETS = 100_000;

  private ExpectedActivity() {}

  static Map<String, Object> of(Warehouse warehouse, QuerySpec query) {
    String increments = FilterSql.increments(query);
    if (query.where().stream().anyMatch(Where::isCondition)) {
      increments =
          "(SELECT * FROM %1$s WHERE id IN (SELECT id FROM %1$s GROUP BY id HAVING %2$s))"
              .formatted(
                  increments,
                  FilterSql.conditions(
                      query, where -> FilterSql.count(query, where, query.interval())));
    }
    return query.is("cohorts")
        ? cohorts(
            warehouse, increments, query.metric(), query.interval(), query.step().orElseThrow())
        : funnel(
            warehouse,
            increments,
            query.list("steps"),
            query.interval(),
            resolution(query).orElseThrow());
  }

  /** The finest level that is retained for the whole time of a funnel. */
  static Optional<Unit> resolution(QuerySpec query) {
    Interval interval = query.interval();
    return Stream.of(Unit.MINUTE, Unit.HOUR, Unit.DAY, Unit.MONTH)
        .filter(level -> interval.isWhole(level) && query.shop().retains(level, interval.start()))
        .filter(level -> !level.plus(interval.start(), MAX_FUNNEL_BUCKETS).isBefore(interval.end()))
        .findFirst();
  }

  static Map<String, Object> cohorts(
      Warehouse warehouse, String increments, String metric, Interval interval, Unit step) {
    String sql =
        """
        WITH own AS (SELECT * FROM %1$s WHERE metric = '%2$s'),
          active AS (SELECT id, %3$s AS step FROM own WHERE %4$s GROUP BY id, step HAVING sum(delta) > 0),
          veterans AS (SELECT id FROM own WHERE t < %5$d GROUP BY id, month_start HAVING sum(delta) > 0)
        SELECT cohort, step, count(*)
        FROM (SELECT step, min(step) OVER (PARTITION BY id) AS cohort
              FROM active WHERE id NOT IN (SELECT id FROM veterans))
        GROUP BY cohort, step\
        """
            .formatted(
                increments,
                metric,
                Warehouse.column(step),
                interval.sql(),
                interval.start().toEpochSecond());
    Map<List<Long>, Long> users = new HashMap<>();
    for (List<String> row : warehouse.select(sql)) {
      users.put(
          List.of(Long.valueOf(row.get(0)), Long.valueOf(row.get(1))), Long.valueOf(row.get(2)));
    }
    List<Map<String, Object>> cohorts = new ArrayList<>();
    for (ZonedDateTime first : interval.steps(step)) {
      long cohortStep = step.floor(first).toEpochSecond();
      List<Map<String, Object>> periods = new ArrayList<>();
      for (ZonedDateTime later : new Interval(first, interval.end()).steps(step)) {
        long active =
            users.getOrDefault(List.of(cohortStep, step.floor(later).toEpochSecond()), 0L);
        periods.add(Map.of("start", Interval.text(later), "users", active));
      }
      Map<String, Object> cohort = new HashMap<>(periods.get(0));
      cohort.put("periods", periods);
      if (users.containsKey(List.of(cohortStep, cohortStep))) {
        cohorts.add(cohort);
      }
    }
    return Map.of("cohorts", cohorts);
  }

  static Map<String, Object> funnel(
      Warehouse warehouse,
      String increments,
      List<String> metrics,
      Interval interval,
      Unit resolution) {
    // A count of n is n events in its bucket. Their positions keep two steps from using the same
    // one.
    String events =
        """
        WITH active AS (SELECT id, metric, %s AS bucket, least(sum(delta), 8)::BIGINT AS n FROM %s WHERE %s
                        GROUP BY id, metric, bucket HAVING sum(delta) > 0),
          events AS MATERIALIZED (SELECT id, metric, bucket, 8 * bucket + unnest(range(n)) AS pos FROM active),
          step0 AS (SELECT DISTINCT id FROM events)\
        """
            .formatted(Warehouse.column(resolution), increments, interval.sql());
    List<Long> users = reached(warehouse, events, metrics, ">=");
    List<Long> certain = reached(warehouse, events, metrics, ">");
    List<Map<String, Object>> steps = new ArrayList<>();
    long maxError = 0;
    for (int i = 0; i < metrics.size(); i++) {
      long uncertain = users.get(i) - certain.get(i);
      steps.add(Map.of("metric", metrics.get(i), "users", users.get(i), "uncertain", uncertain));
      maxError = Math.max(maxError, uncertain);
    }
    Map<String, Object> fields =
        new HashMap<>(
            Map.of("resolution", resolution.text(), "steps", steps, "exact", maxError == 0));
    if (maxError > 0) {
      fields.put("max_error", maxError);
    }
    return fields;
  }

  /**
   * The users of each step.
   *
   * @param later how the bucket of a step compares with that of a preceding step of another metric
   */
  private static List<Long> reached(
      Warehouse warehouse, String events, List<String> metrics, String later) {
    StringBuilder sql = new StringBuilder(events);
    StringJoiner counts = new StringJoiner(", ", " SELECT ", "");
    for (int i = 0; i < metrics.size(); i++) {
      int same = metrics.subList(0, i).lastIndexOf(metrics.get(i));
      sql.append(
          """
          , step%1$d AS MATERIALIZED (SELECT step%2$d.*, min(pos) AS pos%2$d FROM step%2$d JOIN events USING (id)
                       WHERE metric = '%3$s' AND %4$s AND %5$s GROUP BY ALL)\
          """
              .formatted(
                  i + 1,
                  i,
                  metrics.get(i),
                  same < 0 ? "true" : "pos > pos" + same,
                  same == i - 1 ? "true" : "bucket " + later + " pos" + (i - 1) + " // 8"));
      counts.add("(SELECT count(*) FROM step" + (i + 1) + ")");
    }
    return warehouse.select(sql.append(counts).toString()).get(0).stream()
        .map(Long::valueOf)
        .toList();
  }
}
