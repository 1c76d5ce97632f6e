package org.tallyring.systemtests.queries;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A generated query.
 *
 * @param command the CLI command
 * @param key the key of a count, rank or series; empty otherwise
 * @param options the parameters other than the time and {@code where}
 */
record QuerySpec(
    Shop shop,
    String command,
    String metric,
    String key,
    SelectedTime time,
    List<Where> where,
    Map<String, String> options) {

  boolean is(String name) {
    return command.equals(name);
  }

  boolean has(String option) {
    return options.containsKey(option);
  }

  String option(String name) {
    return options.getOrDefault(name, "");
  }

  int number(String name, int otherwise) {
    return has(name) ? Integer.parseInt(option(name)) : otherwise;
  }

  List<String> list(String name) {
    return has(name) ? List.of(option(name).split(",", -1)) : List.of();
  }

  /** The decimal value of a count of its metric. */
  BigDecimal amount(long minorUnits) {
    return shop.amount(metric, minorUnits);
  }

  BigDecimal amount(Sums sums) {
    return amount(metric, sums);
  }

  BigDecimal amount(String name, Sums sums) {
    return shop.amount(name, sums.count(name));
  }

  Optional<String> label() {
    return list("by").stream().filter(Shop.labels("views")::contains).findFirst();
  }

  Optional<String> cycle() {
    return list("by").stream().filter(Set.of("hour_of_day", "weekday")::contains).findFirst();
  }

  Optional<Unit> step() {
    return Optional.ofNullable(options.get("step")).map(Unit::of);
  }

  boolean hasComparedCondition() {
    return where.stream().anyMatch(Where::isOfEarlierTime);
  }

  boolean isLevel(String name) {
    return shop.column(name).endsWith("@all");
  }

  boolean hasLevels() {
    return list("include").stream().anyMatch(this::isLevel)
        || where.stream().map(Where::column).anyMatch(this::isLevel);
  }

  /** The same query with another step, or without the parameter if that is empty. */
  QuerySpec withStep(String step) {
    Map<String, String> others = new TreeMap<>(options);
    others.compute("step", (_, _) -> step.isEmpty() ? null : step);
    return new QuerySpec(shop, command, metric, key, time, where, others);
  }

  /**
   * The shortest step that is retained from the start, and has at most 10,000 points. One that is
   * retained for the compared time too is preferred.
   */
  Unit automaticStep() {
    Interval whole = time.interval();
    List<Unit> retained =
        Stream.of(Unit.HOUR, Unit.DAY, Unit.MONTH)
            .filter(unit -> shop.retains(unit, unit.floor(whole.start())))
            .filter(unit -> whole.steps(unit).size() <= 10_000)
            .toList();
    return retained.stream()
        .filter(
            unit -> has("compare") && Comparison.of(withStep(unit.text())).retainsEarlierSteps())
        .findFirst()
        .orElse(retained.getFirst());
  }

  /** A compared count comes with its rank. */
  boolean isRank() {
    return is("rank") || (is("count") && has("compare") && !has("by"));
  }

  boolean ranksKeys() {
    return isRank()
        || list("by").contains("key")
        || (!has("by") && Set.of("top", "ranking", "trending").contains(command));
  }

  Interval interval() {
    return Comparison.of(this).present();
  }

  boolean isRetained(Interval interval) {
    return shop.covers(interval, resolution()) && (!time.isSpan() || shop.retainsSpan(interval));
  }

  /** The coarsest buckets that its groups can be computed from. */
  Unit resolution() {
    return step()
        .or(() -> cycle().map(name -> name.equals("weekday") ? Unit.DAY : Unit.HOUR))
        .orElse(Unit.MONTH);
  }

  /** The metrics that its rows show or are ranked by. */
  List<String> measured() {
    return Shop.METRICS.stream()
        .filter(name -> name.equals(metric) || (option("include") + option("score")).contains(name))
        .toList();
  }

  /** Whether label filters apply to the ranked metric alone. */
  boolean filtersMetricOnly() {
    return option("filter_scope").equals("metric");
  }

  List<Map.Entry<String, String>> parameters() {
    List<Map.Entry<String, String>> all =
        new ArrayList<>(new TreeMap<>(time.parameters()).entrySet());
    where.forEach(filter -> all.add(Map.entry("where", filter.text())));
    options.entrySet().stream()
        .filter(option -> !option.getKey().equals("except"))
        .forEach(all::add);
    list("except").forEach(excluded -> all.add(Map.entry("except", excluded)));
    return all;
  }

  @Override
  public String toString() {
    return String.join(" ", shop.namespace(), command, metric, key, parameters().toString());
  }
}
