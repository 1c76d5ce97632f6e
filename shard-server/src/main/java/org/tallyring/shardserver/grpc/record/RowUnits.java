package org.tallyring.shardserver.grpc.record;

import java.util.OptionalLong;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Converts deltas in major units to the minor units of their metrics. The shard does it, because it
 * uses the same definition to record them, and a writer need not be allowed to read definitions.
 */
final class MinorUnits {

  private MinorUnits() {}

  /**
   * The request in minor units. Deltas that cannot be converted exactly are rejected in {@code
   * outcomes}.
   */
  static RecordRequest convert(
      RecordRequest request, NamespaceDefinition namespace, RowOutcomes outcomes) {
    boolean scaled =
        request.getMajorUnits()
            && namespace.getMetricsList().stream().anyMatch(metric -> metric.getScale() > 0);
    RecordRequest.Builder converted = null;
    for (int row = 0; row < request.getIncrementsCount(); row++) {
      Increment increment = request.getIncrements(row);
      if (!increment.getDecimalDelta().isEmpty()
          || (scaled && Namespaces.scale(namespace, increment.getMetric()) > 0)) {
        converted = converted == null ? request.toBuilder() : converted;
        converted.setIncrements(
            row,
            increment.toBuilder()
                .clearDecimalDelta()
                .setDelta(delta(row, increment, namespace, outcomes)));
      }
    }
    return converted == null ? request : converted.build();
  }

  private static long delta(
      int row, Increment increment, NamespaceDefinition namespace, RowOutcomes outcomes) {
    String given =
        increment.getDecimalDelta().isEmpty()
            ? Long.toString(increment.hasDelta() ? increment.getDelta() : 1)
            : increment.getDecimalDelta();
    int scale = Namespaces.scale(namespace, increment.getMetric());
    OptionalLong delta = Decimals.minorUnits(given, scale);
    // Validation reports an unknown metric.
    if (delta.isEmpty()
        && namespace.getMetricsList().stream()
            .anyMatch(metric -> metric.getName().equals(increment.getMetric()))) {
      String field = "increments[" + row + "].delta";
      String message =
          field
              + ": "
              + (Decimals.parse(given).isPresent() ? given : "not a number")
              + " (expected: "
              + Decimals.rule(scale)
              + ", because "
              + increment.getMetric()
              + " has scale "
              + scale
              + ")";
      outcomes.reject(row, ErrorReason.ERROR_REASON_BAD_DELTA, message);
      outcomes.fail(
          Errors.toProto(Errors.invalid(ErrorReason.ERROR_REASON_BAD_DELTA, field, message)));
    }
    // The placeholder lets the other rows be validated. It is never recorded.
    return delta.orElse(1);
  }
}
