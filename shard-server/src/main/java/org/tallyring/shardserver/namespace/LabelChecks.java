package org.tallyring.shardserver.namespace;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.shardserver.engine.strategy.FixedWindowStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.name.NameRules;

/** Validates the labels of metrics. */
final class LabelChecks {

  private LabelChecks() {}

  static void check(List<MetricDefinition> metrics) {
    Set<String> names = metrics.stream().map(MetricDefinition::getName).collect(Collectors.toSet());
    metrics.forEach(metric -> check(metric, names));
  }

  private static void check(MetricDefinition metric, Set<String> metrics) {
    List<String> labels = metric.getLabelsList();
    if (labels.isEmpty()) {
      return;
    }
    if (labels.size() > LabelRules.MAX_LABELS) {
      throw bad(labels.size() + " (expected: at most " + LabelRules.MAX_LABELS + ")");
    }
    if (!(Strategy.of(metric) instanceof FixedWindowStrategy)
        && !metric.hasDistinct()
        && !Values.areKeptBy(metric)) {
      throw bad(
          "not supported by "
              + Strategy.of(metric).name()
              + " (expected: a fixed_window, distinct, max, min or last metric)");
    }
    Set<String> seen = new HashSet<>();
    for (String label : labels) {
      String violation = NameRules.violation("labels", label);
      if (violation != null) {
        throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_LABEL, "metrics.labels", violation);
      }
      if (metrics.contains(label)) {
        // A filter on a label has the same syntax as a filter on a metric.
        throw bad(label + " is a metric (expected: a name that no metric of the namespace has)");
      }
      if (!seen.add(label)) {
        throw bad(label + " twice (expected: distinct names)");
      }
    }
  }

  /**
   * Rejects different labels for an existing metric. Labels that were appended later are allowed.
   */
  static void checkSame(MetricDefinition stored, MetricDefinition wanted) {
    if (Collections.indexOfSubList(stored.getLabelsList(), wanted.getLabelsList()) != 0) {
      throw MetricChecks.exists(
          "metric "
              + wanted.getName()
              + " already exists with "
              + (stored.getLabelsCount() == 0
                  ? "no labels"
                  : "the labels " + String.join(", ", stored.getLabelsList()))
              + ". Use another name, or add a label with `tally metric add-label`");
    }
  }

  /** Rejects a swap that would turn counts by label into sketches, or the reverse. */
  static void checkSwap(MetricDefinition stored, MetricDefinition swapped) {
    if (stored.getLabelsCount() > 0 && stored.hasDistinct() != swapped.hasDistinct()) {
      throw bad(
          "metric "
              + stored.getName()
              + " has labels and cannot be swapped from "
              + Strategy.of(stored).name()
              + " to "
              + Strategy.of(swapped).name()
              + ". Create a new metric instead");
    }
  }

  private static RuntimeException bad(String problem) {
    return Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_LABEL, "metrics.labels", "labels: " + problem);
  }
}
