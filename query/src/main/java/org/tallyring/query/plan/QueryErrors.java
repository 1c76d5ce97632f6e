package org.tallyring.query.plan;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Locale;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.topology.window.WindowLevel;

/** The errors of invalid queries. */
public final class QueryErrors {

  private QueryErrors() {}

  /** An invalid value: {@code name: value (expected: rule)}. */
  public static StatusRuntimeException invalid(String name, Object value, String expected) {
    return invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, value, expected);
  }

  /** An invalid value, with an explicit error reason. */
  public static StatusRuntimeException invalid(
      ErrorReason reason, String name, Object value, String expected) {
    return Errors.invalid(reason, name, value, expected);
  }

  /** Two options that cannot be combined. */
  public static StatusRuntimeException conflict(String name, String other) {
    return Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_PARAMETER, name, name + " cannot be used with " + other);
  }

  /** A query that needs buckets which have expired. */
  static StatusRuntimeException expired(String what, WindowLevel level, Timeline time) {
    long from = time.kept().from(level);
    String buckets =
        level == WindowLevel.MINUTE
            ? "buckets of " + time.width()
            : level.name().toLowerCase(Locale.ROOT) + "s";
    return Errors.of(
        Status.Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
        what
            + " needs "
            + buckets
            + (from == Long.MIN_VALUE
                ? " as its boundaries"
                : ", which are retained from " + time.calendar().text(from))
            + ". Query a later time",
        Map.of("keptFromMillis", Long.toString(from)));
  }

  /** A query that a metric's strategy does not support. */
  static StatusRuntimeException strategy(MetricDefinition metric, String problem) {
    return Errors.of(
        Status.Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_BAD_STRATEGY,
        "metric: " + metric.getName() + " " + problem);
  }
}
