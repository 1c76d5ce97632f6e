package org.tallyring.files;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.topology.name.NameRules;

/**
 * The metrics of a namespace as read once, and those made since. Answers are remembered, so a
 * metric costs one call however many rows it has. Not thread-safe.
 */
final class NamespaceMetrics implements Metrics {

  /** Makes metrics. */
  interface Creator {
    /**
     * Makes a metric; does nothing if it exists.
     *
     * @return its scale, which another process may have chosen
     * @throws org.tallyring.console.failure.CliException if that fails
     */
    int create(String metric);
  }

  /**
   * A column with more different names than this is not one of metrics. It also bounds what is
   * remembered, and what {@code --create} can do to a cluster when given the wrong column.
   */
  static final int MAX_METRICS = 1_000;

  private static final String USABLE = "";

  private final Set<String> existing = new LinkedHashSet<>();
  private final Set<String> distinct = new HashSet<>();
  private final Map<String, Integer> scales = new HashMap<>();
  private final @Nullable Creator creator;
  private final @Nullable String timeZone;

  /** For each name asked for, {@link #USABLE} or why it is not. */
  private final Map<String, String> answers = new HashMap<>();

  private int created;

  /**
   * Makes the picture of a namespace.
   *
   * @param labels what all metrics must have
   * @param creator makes what is missing; null if nothing is to be made
   */
  NamespaceMetrics(
      NamespaceDefinition namespace, Collection<String> labels, @Nullable Creator creator) {
    for (MetricDefinition metric : namespace.getMetricsList()) {
      List<String> missing = new ArrayList<>(labels);
      missing.removeAll(metric.getLabelsList());
      answers.put(
          metric.getName(),
          missing.isEmpty()
              ? USABLE
              : "metric "
                  + metric.getName()
                  + " has no label "
                  + missing.get(0)
                  + "; add it with `tally metric add-label`, or create a metric with `tally"
                  + " metric create NAME --labels "
                  + String.join(",", labels)
                  + "`");
      existing.add(metric.getName());
      scales.put(metric.getName(), metric.getScale());
      if (metric.hasDistinct()) {
        distinct.add(metric.getName());
      }
    }
    this.creator = creator;
    TimeZone zone = namespace.getTimeZone();
    timeZone =
        zone.getOffsetSecondsList().stream().allMatch(offset -> offset == 0)
            ? null
            : zone.getName();
  }

  @Override
  public @Nullable String require(String name) {
    String answer = answers.get(name);
    if (answer == null) {
      answer = answer(name);
      if (answers.size() < 2 * MAX_METRICS || answer.isEmpty()) {
        answers.put(name, answer);
      }
    }
    return answer.isEmpty() ? null : answer;
  }

  @Override
  public boolean existed(String name) {
    return existing.contains(name);
  }

  @Override
  public int scale(String name) {
    return scales.getOrDefault(name, 0);
  }

  @Override
  public @Nullable String timeZone() {
    return timeZone;
  }

  /** The metrics that count distinct users. Those that are created here do not. */
  Set<String> distinct() {
    return distinct;
  }

  private String answer(String name) {
    String violation = NameRules.violation("metric", name);
    if (violation != null) {
      return violation;
    }
    if (creator == null) {
      return "metric: "
          + name
          + " (expected: one of "
          + String.join(", ", existing)
          + "; --create adds new metrics)";
    }
    if (created == MAX_METRICS) {
      return "metric: " + name + " (expected: at most " + MAX_METRICS + " new metrics per import)";
    }
    scales.put(name, creator.create(name));
    created++;
    return USABLE;
  }
}
