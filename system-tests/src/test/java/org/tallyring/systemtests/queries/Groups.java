package org.tallyring.systemtests.queries;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The keys of every group of a query in one interval, summed and filtered by SQL. */
final class Groups {

  /** A label value and a step or part of a cycle. An empty string means all of them. */
  record GroupId(String value, String slot) {
    static final GroupId ROOT = new GroupId("", "");
  }

  private final Map<GroupId, List<Sums>> passing = new HashMap<>();
  private final Map<GroupId, List<Sums>> all = new HashMap<>();

  /** With zeros, the keys that a group has even without increments. */
  private final List<String> existing;

  private final boolean zeroPasses;

  /**
   * @param references those of a trend
   */
  Groups(Warehouse warehouse, QuerySpec query, Interval interval, List<Interval> references) {
    List<String> baseline =
        IntStream.range(0, 4)
            .mapToObj(i -> i < references.size() ? references.get(i).sql() : "false")
            .toList();
    existing =
        query.has("zeros")
            ? warehouse.select(FilterSql.keys(query)).stream().map(row -> row.get(0)).toList()
            : List.of();
    zeroPasses =
        query.has("zeros")
            && Boolean.parseBoolean(
                warehouse
                    .select("SELECT " + FilterSql.conditions(query, where -> "0"))
                    .get(0)
                    .get(0));
    String slot = query.step().map(Warehouse::column).or(query::cycle).orElse("''");
    String label = query.label().orElse("");
    // Each group is the query restricted to its label value, which does not restrict a metric
    // without that label. So such a metric's increments are joined with every value.
    String values =
        label.isEmpty()
            ? "(VALUES ('')) v(val)"
            : (label.equals("country") ? Shop.COUNTRIES : Shop.DEVICES)
                .stream().collect(Collectors.joining("'),('", "(VALUES (''),('", "')) v(val)"));
    String restriction =
        label.isEmpty()
            ? "true"
            : Shop.METRICS.stream()
                .filter(metric -> !Shop.labels(metric).contains(label))
                .map(metric -> " OR metric = '" + metric + "'")
                .collect(Collectors.joining("", "val IN ('', " + label + ")", ""));
    // With a condition on the earlier time, both times have the same keys.
    String now = (query.hasComparedCondition() ? query.interval() : interval).sql();
    String then =
        query.hasComparedCondition() ? Comparison.of(query).earlier().orElseThrow().sql() : "false";
    String sql =
        """
        SELECT val, slot, id, %s, %s, %s
        FROM (SELECT *, %s AS slot FROM %s WHERE %s OR %s OR %s OR %s), %s WHERE %s
        GROUP BY GROUPING SETS ((val, id)%s)\
        """
            .formatted(
                Shop.METRICS.stream()
                    .map(metric -> FilterSql.sum(metric, interval.sql()) + " AS " + metric)
                    .collect(Collectors.joining(", ")),
                baseline.stream()
                    .map(when -> FilterSql.sum(query.metric(), when))
                    .collect(Collectors.joining(", ")),
                FilterSql.conditions(
                    query,
                    where -> conditionCount(query, where, where.isOfEarlierTime() ? then : now)),
                slot,
                FilterSql.increments(query),
                interval.sql(),
                String.join(" OR ", baseline),
                now,
                then,
                values,
                restriction,
                slot.equals("''") ? "" : ", (val, slot, id)");
    for (List<String> row :
        warehouse.select(slot.equals("''") ? sql.replace("val, slot,", "val, '',") : sql)) {
      GroupId id = new GroupId(row.get(0), row.get(1));
      Sums sums =
          new Sums(
              row.get(2),
              row.subList(3, 6).stream().map(Long::valueOf).toList(),
              row.subList(6, 10).stream().map(Long::valueOf).toList());
      all.computeIfAbsent(id, _ -> new ArrayList<>()).add(sums);
      if (Boolean.parseBoolean(row.get(10))) {
        passing.computeIfAbsent(id, _ -> new ArrayList<>()).add(sums);
      }
    }
  }

  /**
   * With filter_scope=metric, no condition has label filters, not even one on the ranked metric. It
   * is still evaluated for each label value.
   */
  private static String conditionCount(QuerySpec query, Where where, String when) {
    String sum = FilterSql.sum(where.metric(), when);
    return query.filtersMetricOnly() && where.metric().equals(query.metric())
        ? ("(SELECT %s FROM (SELECT metric, t, delta, id AS other, %s AS own FROM %s)"
                + " WHERE other = id AND val IN ('', own))")
            .formatted(sum, query.label().orElse("''"), query.shop().namespace())
        : sum;
  }

  /** The keys of a group that pass the count conditions. */
  List<Sums> keys(GroupId id) {
    Set<String> counted =
        keysBeforeConditions(id).stream().map(Sums::name).collect(Collectors.toSet());
    return Stream.concat(
            passing.getOrDefault(id, List.of()).stream(),
            existing.stream()
                .filter(key -> zeroPasses && !counted.contains(key))
                .map(key -> Sums.of(key, List.of())))
        .toList();
  }

  List<Sums> keysBeforeConditions(GroupId id) {
    return all.getOrDefault(id, List.of());
  }

  Sums total(GroupId id) {
    return Sums.of(id.value(), keys(id));
  }

  List<GroupId> ids() {
    return List.copyOf(passing.keySet());
  }
}
