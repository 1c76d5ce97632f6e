package org.tallyring.systemtests.queries;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The keys of every group of a query in one interval, summed and filtered by SQL. */
final class Groups {

  /** A label value and a step or part of a cycle. An empty string means all of them. */
  record GroupId(String value, String slot) {
    static final GroupId ROOT = new GroupId("", "");
  }

  private final Map<GroupId, List<Sums>> passing = new HashMap<>();
  private final Map<GroupId, List<Sums>> all = new HashMap<>();

  /**
   * @param baseline the SQL condition for the baseline of a trend
   */
  Groups(Warehouse warehouse, QuerySpec query, Interval interval, String baseline) {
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
    String sql =
        """
        SELECT *, %s FROM (
          SELECT val, slot, id, %s, %s
          FROM (SELECT *, %s AS slot FROM %s WHERE %s OR %s), %s WHERE %s
          GROUP BY GROUPING SETS ((val, id)%s))"""
            .formatted(
                FilterSql.conditions(query, metric -> metric),
                Shop.METRICS.stream()
                    .map(metric -> FilterSql.sum(metric, interval.sql()) + " AS " + metric)
                    .collect(Collectors.joining(", ")),
                FilterSql.sum(query.metric(), baseline),
                slot,
                FilterSql.increments(query),
                interval.sql(),
                baseline,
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
              Long.parseLong(row.get(6)));
      all.computeIfAbsent(id, unused -> new ArrayList<>()).add(sums);
      if (Boolean.parseBoolean(row.get(7))) {
        passing.computeIfAbsent(id, unused -> new ArrayList<>()).add(sums);
      }
    }
  }

  /** The keys of a group that pass the count conditions. */
  List<Sums> keys(GroupId id) {
    return passing.getOrDefault(id, List.of());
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
