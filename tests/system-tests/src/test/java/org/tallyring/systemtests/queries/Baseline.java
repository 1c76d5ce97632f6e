package org.tallyring.systemtests.queries;

import com.google.common.collect.Maps;
import com.google.common.primitives.Doubles;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.query.usual.Usual;

/**
 * The earlier time that a trend is measured against. SQL supplies every input of the model, which
 * {@code UsualTest} and {@code TrendsIT} check against traffic.
 */
final class Baseline {

  private final Warehouse warehouse;
  private final QuerySpec query;
  private final Unit unit;
  private final ZonedDateTime first;
  private final List<Interval> weeks;

  /** The latest first. */
  private final List<Interval> parts;

  /** The counts of the largest keys or label values in each part. */
  private final List<double[]> sample;

  private final double weight;
  private final double minNoise;

  Baseline(Warehouse warehouse, QuerySpec query) {
    this.warehouse = warehouse;
    this.query = query;
    unit = query.time().window().orElseThrow();
    first = firstCount();
    Map<Integer, Interval> earlier = earlierDays();
    List<Long> sums = earlier.isEmpty() ? List.of() : totals(earlier.values());
    Map<Integer, Long> totals = new TreeMap<>();
    earlier.keySet().forEach(days -> totals.put(days, sums.get(totals.size())));
    Function<Stream<Integer>, List<Interval>> counted =
        distances ->
            distances
                .filter(days ->
                    totals.getOrDefault(days, 0L) != 0
                        || (days % 7 == 0
                            && unit == Unit.HOUR
                            && earlier.containsKey(days)
                            && totals(
                                        List.of(
                                            Interval.of(
                                                Unit.DAY,
                                                query.interval().start().minusDays(days))))
                                    .get(0)
                                != 0))
                .limit(4)
                .map(earlier::get)
                .toList();
    weeks = counted.apply(Stream.of(7, 14, 21, 28));
    List<Interval> alike = weeks.isEmpty() ? counted.apply(Stream.of(1, 2, 3, 4, 5, 6)) : weeks;
    parts = alike.isEmpty() ? List.of(rightBefore()) : alike;
    sample = sample();
    weight = alike.isEmpty() ? share() : 1;
    minNoise =
        weeks.isEmpty()
            ? Usual.DEFAULT_NOISE
            : Usual.noise(
                IntStream.range(0, 7)
                    .mapToObj(weekday ->
                        Doubles.toArray(
                            Maps.filterKeys(totals, days -> days % 7 == weekday).values()))
                    .toList(),
                minorUnits());
  }

  /** As precisely as retained buckets show it. */
  private ZonedDateTime firstCount() {
    String second =
        warehouse
            .select(
                "SELECT min(t) FROM %s WHERE metric = '%s'"
                    .formatted(query.shop().namespace(), query.metric()))
            .get(0)
            .get(0);
    ZonedDateTime exact =
        Instant.ofEpochSecond(Long.parseLong(second)).atZone(query.interval().start().getZone());
    ZonedDateTime known = Unit.MONTH.floor(exact);
    for (Unit level : List.of(Unit.DAY, Unit.HOUR, Unit.MINUTE)) {
      known = query.shop().retains(level, known) ? level.floor(exact) : known;
    }
    return known;
  }

  private Map<Integer, Interval> earlierDays() {
    ZonedDateTime start = query.interval().start();
    Map<Integer, Interval> earlier = new TreeMap<>();
    for (int days = 1; days <= 35 && !query.has("baseline_hours"); days++) {
      ZonedDateTime then = start.minusDays(days).withEarlierOffsetAtOverlap();
      if ((unit != Unit.WEEK || days % 7 == 0)
          && then.getHour() == start.getHour()
          && !then.isBefore(first)
          && query.shop().retains(unit == Unit.HOUR ? unit : Unit.DAY, then)) {
        earlier.put(days, Interval.of(unit, then));
      }
    }
    return earlier;
  }

  private Interval rightBefore() {
    ZonedDateTime end = query.interval().start();
    ZonedDateTime start =
        unit == Unit.HOUR ? end.minusHours(query.number("baseline_hours", 24)) : end.minusDays(7);
    return new Interval(isObserved() && first.isAfter(start) ? Unit.HOUR.floor(first) : start, end);
  }

  boolean isObserved() {
    return first.isBefore(query.interval().start());
  }

  private double share() {
    List<Long> totals = totals(List.of(query.interval(), parts.get(0)));
    return !query.has("baseline_hours")
            && sample.size() > 1
            && totals.get(0) > 0
            && totals.get(1) > 0
        ? (double) totals.get(0) / totals.get(1)
        : (double) query.interval().length().toHours() / hours();
  }

  private String sums(Collection<Interval> intervals) {
    return intervals.stream()
        .map(each -> FilterSql.sum(query.metric(), each.sql()))
        .collect(Collectors.joining(", "));
  }

  private List<Long> totals(Collection<Interval> intervals) {
    return warehouse
        .select("SELECT " + sums(intervals) + " FROM " + FilterSql.increments(ofAllKeys(List.of())))
        .get(0)
        .stream()
        .map(Long::valueOf)
        .toList();
  }

  /** Excluded keys are as if they had never counted. No other key filter changes the baseline. */
  private QuerySpec ofAllKeys(List<Where> where) {
    return new QuerySpec(
        query.shop(),
        query.command(),
        query.metric(),
        "",
        query.time(),
        where,
        Maps.filterKeys(query.options(), "except"::equals));
  }

  private List<double[]> sample() {

    String row = query.ranksKeys() ? "id" : query.label().orElseThrow();
    return warehouse
        .select(
            "SELECT %s FROM %s GROUP BY %s ORDER BY %3$s"
                .formatted(sums(parts), FilterSql.increments(ofAllKeys(query.where())), row))
        .stream()
        .map(counts -> counts.stream().mapToDouble(Double::parseDouble).toArray())
        .filter(counts -> size(counts) != 0)
        .sorted(Comparator.comparingDouble(counts -> -size(counts)))
        .limit(500)
        .toList();
  }

  private static double size(double[] counts) {
    return Arrays.stream(counts).sum();
  }

  private double minorUnits() {
    return Math.pow(10, query.shop().scale(query.metric()));
  }

  Usual usual(Sums sums) {
    int classes = Math.max(1, sample.size() / 50);
    int own = 1;
    while (own < classes
        && (double) sums.baseline() < size(sample.get(sample.size() * own / classes - 1))) {
      own++;
    }
    double noise =
        Usual.noise(
            sample.subList(sample.size() * (own - 1) / classes, sample.size() * own / classes),
            minorUnits());
    return Usual.of(
        sums.references().stream()
            .limit(parts.size())
            .mapToDouble(count -> weight * count)
            .toArray(),
        Math.max(minNoise, noise),
        minorUnits());
  }

  List<Interval> parts() {
    return parts;
  }

  long hours() {
    return parts.stream().mapToLong(part -> part.length().toHours()).sum();
  }

  void describe(Map<String, Object> document) {
    document.put("baseline_hours", hours());
    document.put("baseline_start", Interval.text(parts.get(parts.size() - 1).start()));
    if (!weeks.isEmpty()) {
      document.put("baseline_weeks", weeks.size());
    }
  }
}
