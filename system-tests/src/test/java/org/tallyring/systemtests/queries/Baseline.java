package org.tallyring.systemtests.queries;

import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The earlier time that a trend is measured against.
 *
 * @param parts the latest first
 * @param weekly whether the parts are the same window in earlier weeks
 */
record Baseline(List<Interval> parts, boolean weekly) {

  static Baseline of(Warehouse warehouse, QuerySpec query) {
    ZonedDateTime start = query.interval().start();
    if (query.has("baseline_hours")) {
      return before(start.minusHours(query.number("baseline_hours", 0)), start);
    }
    Unit unit = query.time().window().orElseThrow();
    List<Interval> weeks =
        IntStream.rangeClosed(1, 4)
            .mapToObj(week -> start.minusWeeks(week).withEarlierOffsetAtOverlap())
            .filter(earlier -> earlier.getHour() == start.getHour())
            .map(earlier -> Interval.of(unit, earlier))
            .filter(part -> query.shop().covers(part, Unit.MONTH))
            .filter(part -> hasCounts(warehouse, query, part))
            .toList();
    if (!weeks.isEmpty()) {
      return new Baseline(weeks, true);
    }
    return before(unit == Unit.HOUR ? start.minusHours(24) : start.minusDays(7), start);
  }

  private static Baseline before(ZonedDateTime start, ZonedDateTime end) {
    return new Baseline(List.of(new Interval(start, end)), false);
  }

  private static boolean hasCounts(Warehouse warehouse, QuerySpec query, Interval part) {
    String sql = "SELECT 1 FROM %s WHERE metric = '%s' AND %s HAVING sum(delta) != 0";
    return !warehouse
        .select(sql.formatted(query.shop().namespace(), query.metric(), part.sql()))
        .isEmpty();
  }

  long hours() {
    return parts.stream().mapToLong(part -> part.length().toHours()).sum();
  }

  String sql() {
    return parts.stream().map(Interval::sql).collect(Collectors.joining(" OR ", "(", ")"));
  }

  void describe(Map<String, Object> document) {
    document.put("baseline_hours", hours());
    document.put("baseline_start", Interval.text(parts.get(parts.size() - 1).start()));
    if (weekly) {
      document.put("baseline_weeks", parts.size());
    }
  }
}
