package org.tallyring.cli.alert;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.event.RuleFields;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;

/** Lists the threshold rules of a namespace. */
final class RuleListing {

  private RuleListing() {}

  static Listing of(NamespaceDefinition namespace, OutputFormat format) {
    List<Map<String, Object>> rows =
        namespace.getRulesList().stream()
            .map(rule -> cells(rule, Namespaces.scale(namespace, rule.getMetric())))
            .toList();
    List<String> columns =
        new ArrayList<>(List.of("name", "metric", "window", "limit", "rearm_below", "key"));
    // These columns appear only if a rule uses them, and TSV gains none, so that scripts keep
    // working.
    Stream.of(
            "where",
            "total",
            "below",
            "above_usual",
            "below_usual",
            "below_percent",
            "above_percent",
            "weeks",
            "recovery",
            "max_age")
        .limit(format == OutputFormat.TSV ? 1 : Long.MAX_VALUE)
        .filter(column ->
            rows.stream()
                .anyMatch(row -> !Set.of("", false).contains(row.getOrDefault(column, ""))))
        .forEach(columns::add);
    Listing listing = new Listing("rules", columns.toArray(String[]::new));
    rows.forEach(row ->
        listing.add(
            columns.stream().map(column -> row.getOrDefault(column, Listing.UNKNOWN)).toArray()));
    return listing;
  }

  /** Adds the defaults that the fields omit, and shows a span in the column of the window. */
  private static Map<String, Object> cells(ThresholdRule rule, int scale) {
    Map<String, Object> cells = RuleFields.format(rule, scale);
    cells.replaceAll(
        (field, value) -> value instanceof Double number ? BigDecimal.valueOf(number) : value);
    cells.putIfAbsent("window", "last " + cells.get("last"));
    cells.put("rearm_below", Decimals.of(Rules.rearmBelow(rule), scale));
    if (rule.getLimit() == 0) {
      cells.remove("limit");
    }
    if (rule.getLimit() == 0 || Rules.isDrop(rule)) {
      cells.remove("rearm_below");
    }
    Map.of("key", "", "where", "", "total", false, "recovery", false).forEach(cells::putIfAbsent);
    return cells;
  }
}
