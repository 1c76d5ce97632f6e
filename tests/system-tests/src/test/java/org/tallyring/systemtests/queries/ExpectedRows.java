package org.tallyring.systemtests.queries;

import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.systemtests.queries.Groups.GroupId;
import org.tallyring.systemtests.queries.Ranker.Ranked;

/** Builds the expected rows of a result: label values, then time, then keys. */
final class ExpectedRows {

  private final QuerySpec query;
  private final Ranker ranker;
  private final Groups now;
  private final Optional<Groups> earlier;
  private final long baselineHours;

  ExpectedRows(Ranker ranker, Groups now, Optional<Groups> earlier, long baselineHours) {
    this.query = ranker.query();
    this.ranker = ranker;
    this.now = now;
    this.earlier = earlier;
    this.baselineHours = baselineHours;
  }

  /** Adds the rows of the label values, and returns the sum of their counts. */
  long addLabelRows(Map<String, Object> fields) {
    boolean allByDefault = query.is("total") || !query.key().isEmpty();
    int limit =
        query.ranksKeys()
            ? Integer.MAX_VALUE
            : query.is("ranking") ? 1_000 : query.number("k", allByDefault ? 1_000 : 10);
    // Released breakdowns have no ranks.
    boolean ranks =
        !Set.of("top", "total", "count").contains(query.command())
            || query.option("order").equals("asc")
            || !Set.of("by", "k", "order", "filter_scope").containsAll(query.options().keySet());
    List<Map<String, Object>> rows = new ArrayList<>();
    long sum = 0;
    for (Ranked value : labelValues(now).stream().limit(limit).toList()) {
      String name = value.sums().name();
      GroupId id = new GroupId(name, "");
      Map<String, Object> row = new HashMap<>(Map.of("value", name));
      boolean innermost = query.step().isEmpty() && query.cycle().isEmpty();
      if (!(query.isRank() && innermost)) {
        row.putAll(group(now, id));
        if (ranks) {
          row.put("rank", value.rank());
        }
        earlier.ifPresent(groups -> {
          Map<String, Object> compared = group(groups, id);
          compared.put("rank", Ranker.find(labelValues(groups), name).rank());
          row.put("compared", compared);
        });
      }
      addTimeOrKeys(row, name);
      rows.add(row);
      sum += value.sums().count(query.metric());
    }
    if (!query.ranksKeys()) {
      addOmittedTies(fields, labelValues(now), limit);
    }
    fields.put("by", query.label().orElseThrow());
    fields.put("rows", rows);
    return sum;
  }

  private void addOmittedTies(Map<String, Object> fields, List<Ranked> all, int k) {
    if (!query.is("ranking") && all.size() > k && all.get(k).rank() == all.get(k - 1).rank()) {
      fields.put("ties_omitted", true);
    }
  }

  private List<Ranked> labelValues(Groups groups) {
    List<Sums> values =
        groups.ids().stream()
            .filter(id -> !id.value().isEmpty())
            .filter(id ->
                !query.ranksKeys()
                    || (id.slot().isEmpty() == (query.step().isEmpty() && query.cycle().isEmpty())
                        && groups.keys(id).stream().anyMatch(ranker::isRanked)))
            .map(GroupId::value)
            .distinct()
            .map(value -> groups.total(new GroupId(value, "")))
            .toList();
    return query.ranksKeys()
        ? ranker.order(values, Comparator.comparing(sums -> -sums.count(query.metric())))
        : ranker.rank(values);
  }

  void addTimeOrKeys(Map<String, Object> fields, String value) {
    if (query.step().isPresent()) {
      fields.put(
          "points",
          query.interval().steps(query.step().get()).stream()
              .map(start -> point(value, start))
              .toList());
    } else if (query.cycle().isPresent()) {
      Stream<String> slots = Groups.slotsOf(query.cycle().get());
      fields.put("by", query.cycle().get());
      fields.put(
          "rows",
          slots
              .map(slot ->
                  timeRow(
                      "value",
                      slot,
                      new GroupId(value, slot),
                      Optional.of(new GroupId(value, slot))))
              .toList());
    } else {
      addKeys(fields, new GroupId(value, ""), Optional.of(new GroupId(value, "")));
    }
  }

  private Map<String, Object> point(String value, ZonedDateTime start) {
    GroupId id = new GroupId(value, Interval.text(start));
    return timeRow(
        "start",
        Interval.text(start),
        id,
        Optional.of(id).filter(_ -> earlier.filter(groups -> groups.hasStep(start)).isPresent()));
  }

  private Map<String, Object> timeRow(
      String field, String name, GroupId id, Optional<GroupId> before) {
    Map<String, Object> row = new HashMap<>(Map.of(field, name));
    if (!query.isRank()) {
      row.putAll(group(now, id));
      if (earlier.isPresent() && before.isPresent()) {
        Map<String, Object> compared = group(earlier.get(), before.get());
        // Released series have only the compared count.
        if (query.step().isPresent()) {
          row.put("compared_count", query.amount(earlier.get().total(before.get())));
        }
        if (query.step().isEmpty() || compared.size() > 1 || query.has("score")) {
          row.put("compared", compared);
        }
      }
    }
    addKeys(row, id, before);
    return row;
  }

  private void addKeys(Map<String, Object> fields, GroupId id, Optional<GroupId> before) {
    if (!query.ranksKeys()) {
      return;
    }
    List<Ranked> keys = ranker.rank(now.keys(id));
    Optional<List<Ranked>> then =
        earlier.flatMap(groups -> before.map(group -> earlierKeys(groups, group)));
    List<Map<String, Object>> items =
        keys.stream().map(key -> item(key, then.filter(_ -> !query.isRank()))).toList();
    if (!query.isRank()) {
      fields.put(
          "items",
          items.stream().limit(query.is("ranking") ? 1_000 : query.number("k", 10)).toList());
      addOmittedTies(fields, keys, query.number("k", 10));
      return;
    }
    int position = keys.indexOf(Ranker.find(keys, query.key()));
    int neighbors = query.number("neighbors", 0);
    fields.putAll(ownRank(now, id));
    earlier.ifPresent(
        groups -> before.ifPresent(group -> fields.put("compared", ownRank(groups, group))));
    fields.put("total", keys.size());
    fields.put(
        "above",
        position < 0 ? List.of() : items.subList(Math.max(0, position - neighbors), position));
    fields.put(
        "below", items.stream().skip(position + 1L).limit(position < 0 ? 0 : neighbors).toList());
  }

  /** The keys without a rank follow with their counts and rank 0. */
  private List<Ranked> earlierKeys(Groups groups, GroupId id) {
    List<Ranked> keys = new ArrayList<>(ranker.rank(groups.keys(id)));
    groups.keysBeforeConditions(id).forEach(sums -> keys.add(new Ranked(sums, 0)));
    return keys;
  }

  private Map<String, Object> ownRank(Groups groups, GroupId id) {
    List<Sums> own =
        groups.keysBeforeConditions(id).stream()
            .filter(key -> key.name().equals(query.key()))
            .toList();
    Map<String, Object> fields = measures(Sums.of(query.key(), own));
    fields.put("rank", Ranker.find(ranker.rank(groups.keys(id)), query.key()).rank());
    return fields;
  }

  private Map<String, Object> item(Ranked key, Optional<List<Ranked>> then) {
    Map<String, Object> item = measures(key.sums());
    item.put("id", key.sums().name());
    item.put("rank", key.rank());
    then.map(keys -> Ranker.find(keys, key.sums().name()))
        .ifPresent(before -> {
          Map<String, Object> compared = measures(before.sums());
          compared.put("rank", before.rank());
          item.put("compared", compared);
        });
    return item;
  }

  Map<String, Object> group(Groups groups, GroupId id) {
    Map<String, Object> fields = measures(groups.total(id));
    if (query.has("keys")) {
      fields.put("keys", groups.keys(id).stream().filter(ranker::isRanked).count());
    }
    return fields;
  }

  private Map<String, Object> measures(Sums sums) {
    Map<String, Object> fields = new HashMap<>(Map.of("count", query.amount(sums)));
    if (ranker.hasScore()) {
      ranker.value(sums).ifPresent(score -> fields.put("score", score));
    }
    if (query.has("include")) {
      fields.put(
          "included",
          query.list("include").stream()
              .collect(
                  Collectors.toMap(
                      name -> name, name -> query.amount(query.shop().column(name), sums))));
    }
    if (query.is("trending")) {
      fields.put("baseline_count", query.amount(sums.baseline()));
      fields.put("baseline_mean", query.amount(sums.baseline()).doubleValue() / baselineHours);
      Baseline baseline = ranker.baseline().orElseThrow();
      long usual = baseline.usual(sums).expected();
      fields.put("expected", baseline.isObserved() ? query.amount(usual) : null);
      fields.put(
          "change_percent",
          usual > 0
              ? Math.round(1_000 * ((double) sums.count(query.metric()) / usual - 1)) / 10.0
              : null);
    }
    return fields;
  }
}
