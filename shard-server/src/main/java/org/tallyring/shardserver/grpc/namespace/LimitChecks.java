package org.tallyring.shardserver.grpc.namespace;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;

/** Refuses limits that a namespace cannot have, and what its limits leave no room for. */
final class LimitChecks {

  /** JSON has every whole number up to here, and nobody comes near. */
  private static final long MAX_LIMIT = 1_000_000_000_000_000L;

  private LimitChecks() {}

  /** Checks those that are set. */
  static void check(NamespaceLimits limits) {
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      long value = limit.of(limits);
      if (limit.isSet(limits) && (value < 1 || value > MAX_LIMIT)) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            limit.text(),
            limit.text() + ": " + value + " (expected: 1.." + MAX_LIMIT + ")");
      }
    }
    if (!limits.getUnknownFields().asMap().isEmpty()) {
      // One of a later version; to store it and not to hold anybody to it would be a trap.
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "limits",
          "limits: unknown to this server version (expected: " + names() + ")");
    }
  }

  /** The limit of a name that a user gave, to be taken away. */
  static NamespaceLimit named(String name) {
    return NamespaceLimit.named(name)
        .orElseThrow(
            () ->
                Errors.invalid(
                    ErrorReason.ERROR_REASON_BAD_PARAMETER,
                    "removed",
                    "removed: " + name + " (expected: " + names() + ")"));
  }

  private static String names() {
    return Arrays.stream(NamespaceLimit.values())
        .map(NamespaceLimit::text)
        .collect(Collectors.joining(", "));
  }

  /** Refuses a further metric; a limit that came later leaves those that are there. */
  static void checkRoom(NamespaceDefinition definition) {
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
