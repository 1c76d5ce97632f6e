package org.tallyring.systemtests.queries;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.tallyring.systemtests.queries.Groups.GroupId;

/** Builds the JSON document that a query must return. A ranking has the rows of all its pages. */
final class ExpectedDocument {

  private ExpectedDocument() {}

  static Map<String, Object> of(Warehouse warehouse, QuerySpec query) {
    Map<String, Object> document = metadata(query, query.interval());
    document.put("namespace", query.shop().namespace());
    document.put("metric", query.is("funnel") ? query.list("steps").get(0) : query.metric());
    if (query.is("cohorts") || query.is("funnel")) {
      document.putAll(ExpectedActivity.of(warehouse, query));
    } else {
      addCounts(document, warehouse, query);
    }
    if (query.time().isRounded()) {
      document.putAll(Map.of("exact", false, "wider", true));
    }
    if (!query.key().isEmpty()) {
      document.put("id", query.key());
    }
    if (!FilterSql.unfilteredMetrics(query).isEmpty() && !query.filtersMetricOnly()) {
      document.put("unfiltered_metrics", FilterSql.unfilteredMetrics(query));
    }
    return document;
  }

  private static Map<String, Object> metadata(QuerySpec query, Interval interval) {
    Map<String, Object> fields = new HashMap<>(Map.of("exact", true));
    int scale = query.shop().scale(query.metric());
    if (scale > 0 && !query.is("cohorts") && !query.is("funnel")) {
      fields.put("scale", scale);
    }
    if (!query.time().isAllTime()) {
      fields.put("start", Interval.text(interval.start()));
    }
    if (query.time().hasFixedEnd()) {
      fields.put("end", Interval.text(interval.end()));
    }
    return fields;
  }

  private static void addCounts(
      Map<String, Object> document, Warehouse warehouse, QuerySpec query) {
    Optional<Baseline> baseline =
        query.is("trending") ? Optional.of(new Baseline(warehouse, query)) : Optional.empty();
    baseline.ifPresent(found -> found.describe(document));
    long hours = baseline.map(Baseline::hours).orElse(1L);
    Ranker ranker = new Ranker(query, baseline);
    Groups now =
        new Groups(
            warehouse,
            query,
            query.interval(),
            Comparison.of(query).parts(),
            baseline.map(Baseline::parts).orElse(List.of()));
    Optional<Interval> before = Comparison.of(query).earlier();
    Optional<Groups> earlier =
        before.map(interval ->
            new Groups(warehouse, query, interval, Comparison.of(query).earlierParts(), List.of()));
    ExpectedRows rows = new ExpectedRows(ranker, now, earlier, hours);

    long listed = now.total(GroupId.ROOT).count(query.metric());
    if (query.label().isPresent()) {
      listed = rows.addLabelRows(document);
    } else {
      rows.addTimeOrKeys(document, "");
      if (query.step().isPresent()) {
        before.ifPresent(interval -> document.put("compared", metadata(query, interval)));
        return;
      }
    }
    document.putAll(root(query, rows, now));
    if (query.has("by")) {
      document.put("others", query.amount(now.total(GroupId.ROOT).count(query.metric()) - listed));
    }
    if (!query.key().isEmpty() && !query.isRank()) {
      document.put("count", query.amount(now.total(GroupId.ROOT)));
      if (!query.has("by")) {
        document.remove("total");
      }
    }
    if (query.is("ranking") && !query.has("by")) {
      document.remove("total_count");
      document.put("total", ranker.rank(now.keys(GroupId.ROOT)).size());
    }
    if (earlier.isPresent()) {
      Map<String, Object> compared = metadata(query, before.orElseThrow());
      compared.putAll(root(query, rows, earlier.get()));
      if (document.get("compared") instanceof Map<?, ?> ofKey) {
        ofKey.forEach((name, value) -> compared.put(name.toString(), value));
      }
      document.put("compared", compared);
    }
  }

  /** The fields of the query without its grouping. */
  private static Map<String, Object> root(QuerySpec query, ExpectedRows rows, Groups groups) {
    Map<String, Object> fields = rows.group(groups, GroupId.ROOT);
    if (query.has("by") || !query.ranksKeys()) {
      fields.remove("count");
      fields.put("total", query.amount(groups.total(GroupId.ROOT)));
      return fields;
    }
    fields.keySet().retainAll(Set.of("keys"));
    if (!query.isRank() && !query.is("trending")) {
      fields.put(
          "total_count", query.amount(Sums.of("", groups.keysBeforeConditions(GroupId.ROOT))));
    }
    return fields;
  }
}
