package org.tallyring.shardserver.snapshot;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.grpc.Status.Code;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Decides whether a snapshot's counts keep their meaning in an existing namespace. Pure. */
final class SnapshotCompatibility {

  private SnapshotCompatibility() {}

  /**
   * Returns the definition under which a namespace serves a snapshot: its own, except that the swap
   * of {@code when_full} follows the counts, and that it gains the attributes. Fails with
   * SNAPSHOT_MISMATCH if there is none.
   */
  static NamespaceDefinition.Builder reconcile(
      NamespaceDefinition present, NamespaceDefinition saved) {
    if (!names(present).equals(names(saved))) {
      throw mismatch(present, "the metrics", names(present), names(saved));
    }
    if (!zone(present).equals(zone(saved))) {
      throw mismatch(present, "the time zone", zone(present), zone(saved));
    }
    NamespaceDefinition.Builder result = present.toBuilder().clearMetrics();
    for (MetricDefinition own : present.getMetricsList()) {
      MetricDefinition source = Namespaces.metric(saved, own.getName()).orElseThrow();
      MetricDefinition target = withSwapOf(source, own);
      for (FieldDescriptor field : MetricDefinition.getDescriptor().getFields()) {
        if (!accepts(field, target, source)) {
          String name = isStrategy(field) ? "strategy" : field.getName();
          throw mismatch(
              present,
              "metric " + own.getName() + " with " + name,
              value(field, target),
              value(field, source));
        }
      }
      result.addMetrics(target);
    }
    Namespaces.declareAttributes(result, saved.getAttributesList());
    if (result.getAttributesCount() > AttributeRules.MAX_ATTRIBUTES) {
      throw mismatch(
          present, "the attributes", present.getAttributesList(), saved.getAttributesList());
    }
    return result;
  }

  /** A field must be equal unless it is listed, so a new one is safe by default. */
  private static boolean accepts(
      FieldDescriptor field, MetricDefinition target, MetricDefinition source) {
    return switch (field.getNumber()) {
      // Applies only to new amounts.
      case MetricDefinition.ROUND_FIELD_NUMBER -> true;
      // Exact counts are a sample without variance.
      case MetricDefinition.SAMPLED_FIELD_NUMBER -> target.getSampled() || !source.getSampled();
      case MetricDefinition.MINIMUM_FIELD_NUMBER ->
          !target.hasMinimum()
              || (source.hasMinimum() && source.getMinimum() >= target.getMinimum());
      // Only the option rules out negative counts, which a sketch cannot hold.
      case MetricDefinition.WHEN_FULL_FIELD_NUMBER ->
          !Namespaces.swapsWhenFull(target) || Namespaces.swapsWhenFull(source);
      default -> value(field, target).equals(value(field, source));
    };
  }

  private static MetricDefinition withSwapOf(MetricDefinition source, MetricDefinition own) {
    if (own.getWhenFullValue() == 0 || source.getWhenFullValue() == 0) {
      return own;
    }
    return source.toBuilder().setRoundValue(own.getRoundValue()).build();
  }

  private static boolean isStrategy(FieldDescriptor field) {
    return field.getContainingOneof() != null
        && field.getContainingOneof().getName().equals("strategy");
  }

  private static Object value(FieldDescriptor field, MetricDefinition metric) {
    if (isStrategy(field)) {
      return Strategy.of(metric);
    }
    return field.hasPresence() && !metric.hasField(field) ? "none" : metric.getField(field);
  }

  private static List<String> names(NamespaceDefinition namespace) {
    return namespace.getMetricsList().stream().map(MetricDefinition::getName).sorted().toList();
  }

  private static String zone(NamespaceDefinition namespace) {
    return namespace.getTimeZone().getName().isEmpty() ? "UTC" : namespace.getTimeZone().getName();
  }

  private static RuntimeException mismatch(
      NamespaceDefinition namespace, String what, Object own, Object saved) {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH,
        "namespace %s has %s %s, but the snapshot has %s. Restore into a new namespace"
            .formatted(namespace.getName(), what, own, saved));
  }
}
