package org.tallyring.shardserver.namespace;

import io.grpc.Status.Code;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/**
 * The edits of a definition that change what a namespace has counted. Each validates its result.
 */
public final class DefinitionEdits {

  private DefinitionEdits() {}

  /** Sets the durations and adds the attributes that are present in a request. */
  public static NamespaceDefinition update(
      NamespaceDefinition stored, UpdateNamespaceRequest request) {
    NamespaceDefinition.Builder next = stored.toBuilder();
    Namespaces.update(next, request);
    NamespaceEditor.check(next.build());
    return next.build();
  }

  public static NamespaceDefinition deleteMetric(NamespaceDefinition stored, String metric) {
    int index = indexOf(stored, metric);
    List<String> rules =
        stored.getRulesList().stream()
            .filter(rule -> rule.getMetric().equals(metric))
            .map(ThresholdRule::getName)
            .toList();
    if (!rules.isEmpty()) {
      throw inUse(metric, "threshold rules use it. Delete them first: " + String.join(", ", rules));
    }
    if (stored.getMetricsCount() == 1) {
      throw inUse(
          metric,
          "it is the last metric of namespace " + stored.getName() + ". Create another one first");
    }
    return stored.toBuilder()
        .removeMetrics(index)
        .putDeletedMetrics(metric, stored.getDeletedMetricsOrDefault(metric, 0) + 1)
        .build();
  }

  private static RuntimeException inUse(String metric, String reason) {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_METRIC_IN_USE,
        "cannot delete metric " + metric + ": " + reason);
  }

  /** Appends a label to a metric that lacks it. */
  public static NamespaceDefinition addLabel(
      NamespaceDefinition stored, String metric, String label) {
    int index = indexOf(stored, metric);
    if (stored.getMetrics(index).getLabelsList().contains(label)) {
      return stored;
    }
    NamespaceDefinition.Builder next = stored.toBuilder();
    next.getMetricsBuilder(index).addLabels(label);
    MetricChecks.check(next.getMetricsList());
    AttributeChecks.check(next.build());
    return next.build();
  }

  static int indexOf(NamespaceDefinition stored, String metric) {
    NameChecks.check("metric", metric);
    int index = NamespaceEditor.metricIndex(stored, metric);
    if (index < 0) {
      throw NamespaceDirectory.metricNotFound(stored, metric);
    }
    return index;
  }
}
