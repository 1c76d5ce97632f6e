package org.tallyring.systemtests.queries;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Generates queries over retained times, without the combinations that are documented as rejected.
 */
final class QueryGenerator {

  private static final List<String> COMMANDS =
      List.of(
          "top",
          "top",
          "top",
          "top",
          "total",
          "total",
          "count",
          "rank",
          "rank",
          "ranking",
          "series",
          "series",
          "trending",
          "cohorts",
          "funnel");

  /** Longer series take more time without finding more bugs. */
  private static final int MAX_STEPS = 50;

  /** The same for the buckets that a funnel or a cycle reads one by one. */
  private static final int MAX_BUCKETS = 1_600;

  private final Random random;

  QueryGenerator(Random random) {
    this.random = random;
  }

  QuerySpec next() {
    Shop shop = pick(List.of(Shop.values()));
    String command = pick(COMMANDS);
    while (true) {
      String metric = pick(List.of("views", "views", "carts", "sales"));
      boolean keyed =
          command.equals("count")
              || command.equals("rank")
              || (command.equals("series") && chance(50));
      String key = !keyed ? "" : chance(5) ? "never counted" : pick(Shop.KEYS);
      Map<String, String> options = options(shop, command, metric);
      List<Where> where = where(shop, metric, options);
      for (int attempt = 0; attempt < 20; attempt++) {
        SelectedTime time =
            command.equals("trending")
                ? SelectedTime.window(
                    pick(List.of(Unit.HOUR, Unit.DAY, Unit.WEEK)), shop.randomTime(random), random)
                : SelectedTime.random(shop, random);
        QuerySpec query = new QuerySpec(shop, command, metric, key, time, where, options);
        if (hasValidTime(query) && !readsItsMetricTwice(query)) {
          return query;
        }
      }
    }
  }

  /**
   * With filter_scope=metric, a metric that includes itself has two counts, but {@link Sums} has
   * one.
   */
  private static boolean readsItsMetricTwice(QuerySpec query) {
    return query.filtersMetricOnly()
        && query.option("include").contains(query.metric())
        && !query.where().stream().allMatch(Where::isCondition);
  }

  private static boolean hasValidTime(QuerySpec query) {
    SelectedTime time = query.time();
    if (!time.hasFixedEnd()
        && (query.has("compare")
            || query.has("step")
            || query.cycle().isPresent()
            || query.is("funnel"))) {
      return false;
    }
    if (query.option("compare").equals("week")
        && query.step().or(time::window).filter(Unit::isMonths).isPresent()) {
      return false;
    }
    if (query.has("baseline_hours") && !time.window().equals(Optional.of(Unit.HOUR))) {
      return false;
    }
    if (query.hasComparedCondition() && Comparison.of(query).earlier().isEmpty()) {
      return false;
    }
    Interval interval = query.interval();
    if (query
        .step()
        .filter(step -> step.plus(interval.start(), MAX_STEPS).isBefore(interval.end()))
        .isPresent()) {
      return false;
    }
    if (query.is("trending")
        && !query
            .shop()
            .retains(
                time.window().orElseThrow() == Unit.HOUR ? Unit.HOUR : Unit.DAY,
                interval.start().minusWeeks(1))) {
      return false;
    }
    if (query.is("cohorts")
        && !query.shop().covers(interval.widen(Unit.MONTH), query.resolution())) {
      return false;
    }
    if (query.is("funnel")) {
      return ExpectedActivity.resolution(query)
          .filter(level -> hasFew(level, interval))
          .isPresent();
    }
    return query.isRetained(interval)
        && (query.cycle().isEmpty() || hasFew(query.resolution(), interval));
  }

  private static boolean hasFew(Unit buckets, Interval interval) {
    return buckets.plus(interval.start(), MAX_BUCKETS).isAfter(interval.end());
  }

  private Map<String, String> options(Shop shop, String command, String metric) {
    Map<String, String> options = new TreeMap<>();
    if (!command.equals("count")) {
      maybe(options, 15, "prefix", "/blog/", "/", "lamp", "/shop/st", "nothing");
      maybe(options, 12, "contains", "lamp", "ü", "%_", "o", " ");
      maybe(
          options,
          25,
          "except",
          pick(Shop.KEYS),
          String.join(",", pick(Shop.KEYS), "never counted", pick(Shop.KEYS), pick(Shop.KEYS)));
    }
    switch (command) {
      case "cohorts" -> maybe(options, 100, "step", "day", "day", "week", "month");
      case "funnel" ->
          maybe(
              options,
              100,
              "steps",
              "views,carts,sales",
              "views,carts",
              "views,sales,carts",
              "views,carts,carts",
              "carts,views,carts,carts");
      default -> {
        List<String> metrics = grouping(options, command, metric);
        measures(options, shop, command, metrics);
        order(options, command);
      }
    }
    return options;
  }

  /** Returns the metrics that can be split by the chosen label. */
  private List<String> grouping(Map<String, String> options, String command, String metric) {
    List<String> by = new ArrayList<>();
    if (!Shop.labels(metric).isEmpty() && chance(35)) {
      by.add(pick(Shop.labels(metric)));
    }
    List<String> metrics =
        Shop.METRICS.stream().filter(name -> Shop.labels(name).containsAll(by)).toList();
    boolean stepped = command.equals("top") || command.equals("rank");
    if (command.equals("series") || (stepped && chance(15))) {
      maybe(
          options, 100, "step", "minute", "hour", "day", "day", "week", "month", "quarter", "year");
    } else if (!command.equals("ranking") && !command.equals("trending") && chance(15)) {
      by.add(pick(List.of("hour_of_day", "weekday")));
    }
    if (!command.equals("trending") && Collections.disjoint(by, Shop.labels(metric))) {
      maybe(options, 30, "zeros", "true");
    }
    if (!by.isEmpty() && (command.equals("top") || command.equals("trending")) && chance(40)) {
      by.add("key");
    }
    if (!by.isEmpty()) {
      options.put("by", String.join(",", by));
    }
    return metrics;
  }

  private void measures(
      Map<String, String> options, Shop shop, String command, List<String> metrics) {
    String a = pick(metrics);
    String b = pick(metrics);
    maybe(options, 35, "include", a, b + "@all", String.join(",", metrics));
    if (command.equals("trending")) {
      maybe(options, 85, "min_count", "1", "1", "3");
      maybe(options, 15, "baseline_hours", "1", "24", "168");
    } else {
      String smallestWeight = BigDecimal.valueOf(1, 6 - shop.scale(a)).toPlainString();
      maybe(options, 10, "score", a + "/" + b, a + "/" + b, smallestWeight + "*" + a);
      if (!a.equals(b)) {
        maybe(options, 30, "score", a + "/" + b, "0.1*" + a + "+10*" + b, "1*" + a + "+-2*" + b);
      }
      maybe(options, 35, "compare", "week", "period", "period", "year");
    }
    if (!command.equals("count") && !command.equals("rank")) {
      maybe(options, 20, "keys", "true");
    }
  }

  private void order(Map<String, String> options, String command) {
    maybe(options, 30, "ties", "equal");
    maybe(options, 20, "order", "asc", "asc", "desc");
    switch (command) {
      case "rank" -> maybe(options, 70, "neighbors", "0", "1", "3", "100");
      case "ranking" -> maybe(options, 90, "page_size", "4", "20", "20", "50", "50");
      default -> maybe(options, 50, "k", "1", "2", "3", "1000");
    }
    // The oracle has one count per metric, but that scope filters a score and not an include.
    if (command.equals("top") && !options.containsKey("score")) {
      maybe(options, 30, "filter_scope", "all", "metric", "metric");
    }
  }

  private List<Where> where(Shop shop, String metric, Map<String, String> options) {
    List<Where> where = new ArrayList<>();
    for (String label : Shop.labels(metric)) {
      if (chance(35)) {
        List<String> values = label.equals("country") ? Shop.COUNTRIES : Shop.DEVICES;
        where.add(filter(label, pick(List.of("=", "=", "=", "!=", "in", "not in")), values));
      }
    }
    while (where.size() < 4 && chance(25)) {
      String operator = pick(List.of(">=", ">=", "<=", ">", "<", "=", "!=", "in", "not in"));
      String name = pick(Shop.METRICS);
      List<String> limits =
          Stream.of(-1, 0, 1, 2, 3, 10)
              .map(times -> shop.amount(name, times * shop.denomination(name)).toPlainString())
              .toList();
      where.add(filter(name + (chance(30) ? "@all" : ""), operator, limits));
    }
    if (options.containsKey("compare") && !groupsByTime(options) && chance(25)) {
      where.add(
          new Where("compared." + pick(Shop.COLUMNS), pick(List.of(">", "=", "<=")), List.of("0")));
    }
    return where;
  }

  private static boolean groupsByTime(Map<String, String> options) {
    return options.containsKey("step")
        || Stream.of("hour_of_day", "weekday").anyMatch(options.getOrDefault("by", "")::contains);
  }

  private Where filter(String name, String operator, List<String> values) {
    List<String> shuffled = new ArrayList<>(values);
    Collections.shuffle(shuffled, random);
    return new Where(name, operator, shuffled.subList(0, operator.endsWith("in") ? 2 : 1));
  }

  private void maybe(Map<String, String> options, int percent, String name, String... values) {
    if (chance(percent)) {
      options.put(name, pick(List.of(values)));
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
