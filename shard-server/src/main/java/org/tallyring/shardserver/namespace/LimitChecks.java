package org.tallyring.shardserver.namespace;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;

/** Validates namespace limits, and enforces the limit on metrics. */
final class LimitChecks {

  /** JSON numbers represent every integer up to this exactly, and no real limit comes close. */
  private static final long MAX_LIMIT = 1_000_000_000_000_000L;

  private LimitChecks() {}

  /** Validates the limits that are set. */
  static void check(NamespaceLimits limits) {
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      long value = limit.of(limits);
      if (limit.isSet(limits) && (value < 1 || value > MAX_LIMIT)) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_PARAMETER, limit.text(), value, "1.." + MAX_LIMIT);
      }
    }
    if (!limits.getUnknownFields().asMap().isEmpty()) {
      // A limit from a later release. Storing it without enforcing it would mislead the operator.
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "limits",
          "unknown to this server version",
          names());
    }
  }

  /** Looks up a limit that a request removes; rejects an unknown name. */
  static NamespaceLimit named(String name) {
    return NamespaceLimit.named(name)
        .orElseThrow(
            () -> Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, "removed", name, names()));
  }

  private static String names() {
    return Arrays.stream(NamespaceLimit.values())
        .map(NamespaceLimit::text)
        .collect(Collectors.joining(", "));
  }

  /**
   * Rejects a new metric that exceeds the limit. Lowering the limit does not affect existing
   * metrics.
   */
  static void checkMetricLimit(NamespaceDefinition definition) {
    NamespaceLimits limits = definition.getLimits();
    if (limits.hasMaxMetrics() && definition.getMetricsCount() > limits.getMaxMetrics()) {
      throw LimitErrors.full(
          NamespaceLimit.MAX_METRICS,
          ("namespace %s would have %d metrics, but its limit"
                  + " is %d. Delete a metric, or raise %s")
              .formatted(
                  definition.getName(),
                  definition.getMetricsCount(),
                  limits.getMaxMetrics(),
                  NamespaceLimit.MAX_METRICS.text()));
    }
  }
}
