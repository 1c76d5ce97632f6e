package org.tallyring.systemtests.queries;

import java.time.DayOfWeek;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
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

  private final Map<ZonedDateTime, Interval> steps;

  /**
   * @param steps the time to read for each step of a series, by the start of its point
   * @param references those of a trend
   */
  Groups(
      Warehouse warehouse,
      QuerySpec query,
      Interval interval,
      Map<ZonedDateTime, Interval> steps,
      List<Interval> references) {
    this.steps = steps;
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
    List<String> slots = new ArrayList<>(List.of(slot("", interval)));
    steps.forEach((start, step) -> slots.add(slot(Interval.text(start), step)));
    query.cycle().stream()
        .flatMap(Groups::slotsOf)
        .forEach(name -> slots.add(slot(name, interval)));
    String inSlot =
        "(t >= t0 AND t < t1"
            + query.cycle().map(" AND slot IN ('', %s)"::formatted).orElse("")
            + ")";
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
    Optional<Interval> then =
        query.hasComparedCondition() ? Comparison.of(query).earlier() : Optional.empty();
    Function<Where, String> count =
        where ->
            then.map(earlier ->
                    FilterSql.count(
                        query, where, where.isOfEarlierTime() ? earlier : query.interval()))
                .orElseGet(() ->
                    FilterSql.sum(
                        where.metric(), query.isLevel(where.column()) ? "t < t1" : inSlot));
    List<String> times = new ArrayList<>(baseline);
    times.add(query.hasLevels() ? "true" : interval.sql());
    then.ifPresent(earlier -> times.addAll(List.of(earlier.sql(), query.interval().sql())));
    String sql =
        """
        SELECT val, slot, id, %s, %s, %s
        FROM (SELECT * FROM %s WHERE %s), (VALUES %s) s(slot, t0, t1), %s WHERE (%s) AND (slot = '' OR %s)
        GROUP BY val, slot, t0, t1, id\
        """
            .formatted(
                Shop.COLUMNS.stream()
                    .map(name ->
                        FilterSql.sum(
                            Shop.metricOf(name), name.endsWith("@all") ? "t < t1" : inSlot))
                    .collect(Collectors.joining(", ")),
                baseline.stream()
                    .map(when -> FilterSql.sum(query.metric(), when))
                    .collect(Collectors.joining(", ")),
                FilterSql.conditions(query, where -> unfiltered(query, where, count.apply(where))),
                FilterSql.increments(query),
                String.join(" OR ", times),
                String.join(", ", slots),
                values,
                restriction,
                query.hasLevels() ? "t < t1" : inSlot);
    for (List<String> row : warehouse.select(sql)) {
      GroupId id = new GroupId(row.get(0), row.get(1));
      Sums sums =
          new Sums(
              row.get(2),
              row.subList(3, 9).stream().map(Long::valueOf).toList(),
              row.subList(9, 13).stream().map(Long::valueOf).toList());
      all.computeIfAbsent(id, _ -> new ArrayList<>()).add(sums);
      if (Boolean.parseBoolean(row.get(13))) {
        passing.computeIfAbsent(id, _ -> new ArrayList<>()).add(sums);
      }
    }
  }

  private static String slot(String name, Interval time) {
    return "('%s', %d, %d)"
        .formatted(name, time.start().toEpochSecond(), time.end().toEpochSecond());
  }

  /** The groups of a cycle. */
  static Stream<String> slotsOf(String cycle) {
    return cycle.equals("weekday")
        ? Stream.of(DayOfWeek.values()).map(day -> day.name().toLowerCase(Locale.ROOT))
        : IntStream.range(0, 24).mapToObj(Integer::toString);
  }

  boolean hasStep(ZonedDateTime start) {
    return steps.containsKey(start);
  }

  /**
   * With filter_scope=metric, no condition has label filters, not even one on the ranked metric. It
   * is still evaluated for each label value.
   */
  private static String unfiltered(QuerySpec query, Where where, String sum) {
    return query.filtersMetricOnly() && where.metric().equals(query.metric())
        ? ("(SELECT %s FROM (SELECT metric, t, delta, hour_of_day, weekday, id AS other, %s AS own FROM %s)"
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
