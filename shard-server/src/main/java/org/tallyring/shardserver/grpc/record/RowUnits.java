package org.tallyring.shardserver.grpc.record;

import com.google.rpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Converts deltas in major units to the minor units of their metrics, and detects event times in
 * seconds. The shard converts deltas, because it uses the same definition to record them, and a
 * writer need not be allowed to read definitions.
 */
final class RowUnits {

  private RowUnits() {}

  /**
   * Returns the request in minor units. An increment in the wrong units gets the invalid delta 0,
   * so that it is rejected where all others are, and {@code outcomes} gets the actual reason.
   */
  static RecordRequest convert(
      RecordRequest request, NamespaceDefinition namespace, RowOutcomes outcomes) {
    Map<String, Integer> scales = new HashMap<>();
    namespace.getMetricsList().forEach(metric -> scales.put(metric.getName(), metric.getScale()));
    RecordRequest.Builder converted = null;
    for (int row = 0; row < request.getIncrementsCount(); row++) {
      Increment increment = request.getIncrements(row);
      Integer scale = scales.get(increment.getMetric());
      long delta;
      if (scale == null) {
        // The owner may know the metric by now, and would take the delta for minor units.
        delta = 0;
      } else if (!request.getAllowEarly1970()
          && EpochUnits.looksLikeSeconds(increment.getEventTimeMillis())) {
        outcomes.suspect(row, timeInSeconds(row, increment.getEventTimeMillis()));
        delta = 0;
      } else if (!increment.getDecimalDelta().isEmpty() || (request.getMajorUnits() && scale > 0)) {
        delta = minorUnits(row, increment, scale, outcomes);
      } else {
        continue;
      }
      converted = converted == null ? request.toBuilder() : converted;
      converted.setIncrements(row, increment.toBuilder().clearDecimalDelta().setDelta(delta));
    }
    return converted == null ? request : converted.build();
  }

  private static long minorUnits(int row, Increment increment, int scale, RowOutcomes outcomes) {
    String given =
        increment.getDecimalDelta().isEmpty()
            ? Long.toString(increment.hasDelta() ? increment.getDelta() : 1)
            : increment.getDecimalDelta();
    OptionalLong delta = Decimals.minorUnits(given, scale);
    if (delta.isEmpty()) {
      String value = Decimals.parse(given).isPresent() ? given : "not a number";
      String rule =
          Decimals.rule(scale) + ", because " + increment.getMetric() + " has scale " + scale;
      outcomes.suspect(row, invalid(ErrorReason.ERROR_REASON_BAD_DELTA, row, "delta", value, rule));
    }
    return delta.orElse(0);
  }

  private static Status timeInSeconds(int row, long time) {
    return invalid(
        ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
        row,
        "event_time_millis",
        time + " " + EpochUnits.mistaken(time),
        "milliseconds since 1970-01-01T00:00:00Z");
  }

  private static Status invalid(
      ErrorReason reason, int row, String name, String value, String rule) {
    String field = "increments[" + row + "]." + name;
    return Errors.toProto(
        Errors.invalid(reason, field, field + ": " + value + " (expected: " + rule + ")"));
  }
}
