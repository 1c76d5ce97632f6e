package org.tallyring.export;

import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.window.WindowLevel;

/**
 * Selects the data to export.
 *
 * <p>With label columns, a key whose counts cancel out across label values has a row for each
 * value. A target keeps its labels and filters, because its expired windows could not be rewritten.
 *
 * @param metrics the metric names; empty for all
 * @param startMillis windows that end at or before this time are skipped
 * @param endMillis windows that start at or after this time are skipped
 * @param top the maximum number of keys per window, in rank order
 * @param where the label filters, which must all match
 * @param by the labels that become columns; each combination of their values has its own ranking
 */
public record Scope(
    String namespace,
    List<String> metrics,
    List<WindowLevel> levels,
    long startMillis,
    long endMillis,
    long top,
    List<Filter> where,
    List<String> by) {

  /** The value of {@code top} that exports every key. */
  public static final long ALL = Long.MAX_VALUE;

  public Scope {
    metrics = List.copyOf(metrics);
    levels = List.copyOf(levels);
    where = List.copyOf(where);
    by = List.copyOf(by);
  }

  /**
   * Describes the written rows for a target, which stores the description.
   *
   * @param layout the options that do not change counts, such as {@code top 10}
   */
  public String describeRows(String layout) {
    return Subject.rows(layout + (by.isEmpty() ? "" : Subject.BY + String.join(",", by)), where);
  }

  boolean usesLabels() {
    return !(by.isEmpty() && where.isEmpty());
  }

  boolean usesAttributes(NamespaceDefinition definition) {
    return Stream.concat(
            where.stream().map(Filter::getName),
            by.stream().map(each -> AttributeGrouping.parse(each).name()))
        .anyMatch(definition.getAttributesList()::contains);
  }

  boolean hasMetric(String metric) {
    return metrics.isEmpty() || metrics.contains(metric);
  }

  boolean contains(MetricWindow window) {
    return hasMetric(window.metric())
        && levels.contains(window.level())
        && window.end().toEpochMilli() > startMillis
        && window.startMillis() < endMillis;
  }
}
