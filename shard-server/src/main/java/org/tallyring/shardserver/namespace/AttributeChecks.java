package org.tallyring.shardserver.namespace;

import io.grpc.Status.Code;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.name.NameRules;

/** Validates the attributes of a namespace. */
public final class AttributeChecks {
  /** They have a meaning in {@code by}. */
  private static final Set<String> RESERVED = Set.of("key", "hour_of_day", "weekday");

  private AttributeChecks() {}

  static void check(NamespaceDefinition namespace) {
    if (namespace.getAttributesCount() > AttributeRules.MAX_ATTRIBUTES) {
      throw bad(namespace.getAttributesCount(), "at most " + AttributeRules.MAX_ATTRIBUTES);
    }
    Set<String> seen = new HashSet<>();
    for (String name : namespace.getAttributesList()) {
      String violation = NameRules.violation("attributes", name);
      if (violation != null) {
        throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_ATTRIBUTE, "attributes", violation);
      }
      if (RESERVED.contains(name)) {
        throw bad(name, "a name other than key, hour_of_day and weekday");
      }
      if (!seen.add(name)) {
        throw bad(name + " twice", "distinct names");
      }
      for (MetricDefinition metric : namespace.getMetricsList()) {
        if (metric.getName().equals(name) || metric.getLabelsList().contains(name)) {
          throw bad(
              name
                  + " would also be "
                  + (metric.getName().equals(name) ? "a metric" : "a label of " + metric.getName()),
              "different names for attributes, labels and metrics");
        }
      }
    }
  }

  /** Fails with UPGRADE_REQUIRED if there are attributes, and the cluster's format has none. */
  public static void requireFormat(List<String> attributes, ClusterView cluster) {
    if (!attributes.isEmpty() && !Feature.ATTRIBUTES.isIn(cluster.format())) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          "attributes need storage format %s, but the cluster writes format %s. Upgrade every shard, and end a hold with `tally upgrade finalize`"
              .formatted(Feature.ATTRIBUTES.format(), cluster.format()));
    }
  }

  private static RuntimeException bad(Object value, String expected) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_ATTRIBUTE, "attributes", value, expected);
  }
}
