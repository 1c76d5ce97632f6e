package org.tallyring.export;

import java.util.List;
import org.tallyring.proto.v1.Filter;
import org.tallyring.topology.window.WindowLevel;

/**
 * What is exported.
 *
 * @param namespace the namespace
 * @param metrics the metrics; all if none is named
 * @param levels the kinds of window
 * @param startMillis windows that end at this time or before it are left out
 * @param endMillis windows that start at this time or after it are left out
 * @param top how many keys of each window, best first
 * @param where the label filters, which must all hold
 */
public record Scope(
    String namespace,
    List<String> metrics,
    List<WindowLevel> levels,
    long startMillis,
    long endMillis,
    long top,
    List<Filter> where) {

  /** Every key. */
  public static final long ALL = Long.MAX_VALUE;

  public Scope {
    metrics = List.copyOf(metrics);
    levels = List.copyOf(levels);
    where = List.copyOf(where);
  }

  /**
   * Describes the written rows for a target, which stores the description.
   *
   * @param layout the options that do not change counts, such as {@code top 10}
   */
  public String describeRows(String layout) {
    return Subject.rows(layout, where);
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
