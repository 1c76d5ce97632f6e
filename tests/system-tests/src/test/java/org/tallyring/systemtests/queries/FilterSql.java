package org.tallyring.systemtests.queries;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Translates the filters of a query to SQL. */
final class FilterSql {

  private FilterSql() {}

  /** The increments that pass the key and label filters, as a subquery. */
  static String increments(QuerySpec query) {
    StringBuilder sql = ofKeys(query);
    for (Where filter : query.where()) {
      if (!filter.isCondition()) {
        sql.append(" AND (").append(filter.sql(filter.name()));
        for (String metric : Shop.METRICS) {
          if (!Shop.labels(metric).contains(filter.name())
              || (query.filtersMetricOnly() && !metric.equals(query.metric()))) {
            sql.append(" OR metric = '").append(metric).append("'");
          }
        }
        sql.append(")");
      }
    }
    return sql.append(")").toString();
  }

  /** The same without label filters, and without its closing parenthesis. */
  private static StringBuilder ofKeys(QuerySpec query) {
    StringBuilder sql =
        new StringBuilder("(SELECT * FROM " + query.shop().namespace() + " WHERE true");
    if (!query.key().isEmpty() && !query.isRank()) {
      sql.append(" AND id = '").append(query.key()).append("'");
    }
    if (query.has("prefix")) {
      sql.append(" AND starts_with(id, '").append(query.option("prefix")).append("')");
    }
    if (query.has("contains")) {
      sql.append(" AND contains(id, '").append(query.option("contains")).append("')");
    }
    query.list("except").forEach(key -> sql.append(" AND id <> '").append(key).append("'"));
    return sql;
  }

  /** The keys of the namespace that pass the key filters, whatever their metrics and labels. */
  static String keys(QuerySpec query) {
    return "SELECT DISTINCT id FROM " + ofKeys(query) + ")";
  }

  /** Whether a key passes the count conditions, given the expression of each one's count. */
  static String conditions(QuerySpec query, Function<Where, String> count) {
    return query.where().stream()
        .filter(Where::isCondition)
        .map(condition -> {
          String unit = query.shop().amount(condition.metric(), 1).toPlainString();
          return " AND " + condition.sql(unit + " * " + count.apply(condition));
        })
        .collect(Collectors.joining("", "true", ""));
  }

  /** The count of a condition in an interval, or its level at the end of that. */
  static String count(QuerySpec query, Where condition, Interval interval) {
    return sum(
        condition.metric(),
        query.isLevel(condition.column())
            ? "t < " + interval.end().toEpochSecond()
            : interval.sql());
  }

  static String sum(String metric, String when) {
    return "sum(CASE WHEN metric = '%s' AND %s THEN delta ELSE 0 END)::BIGINT"
        .formatted(metric, when);
  }

  /** The metrics of a query that lack the label of one of its filters. */
  static List<String> unfilteredMetrics(QuerySpec query) {
    return Shop.METRICS.stream()
        .filter(metric ->
            query.measured().contains(metric)
                || query.list("steps").contains(metric)
                || query.where().stream().anyMatch(filter -> filter.metric().equals(metric)))
        .filter(metric ->
            query.where().stream()
                .anyMatch(filter ->
                    !filter.isCondition() && !Shop.labels(metric).contains(filter.name())))
        .toList();
  }
}
