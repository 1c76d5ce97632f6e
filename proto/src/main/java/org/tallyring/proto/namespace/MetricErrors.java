package org.tallyring.proto.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;

/** Errors for queries about a metric. */
public final class MetricErrors {

  private MetricErrors() {}

  /**
   * Creates the error for an unknown metric.
   *
   * @param existing the namespace's metrics, which the message suggests
   */
  public static StatusRuntimeException notFound(String metric, Stream<MetricDefinition> existing) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        "metric: %s (expected: one of %s)"
            .formatted(
                metric, existing.map(MetricDefinition::getName).collect(Collectors.joining(", "))));
  }
}
