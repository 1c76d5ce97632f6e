package org.tallyring.proto.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Errors for requests that exceed a namespace's limits. */
public final class LimitErrors {

  /** The minimum retry delay. */
  private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(10);

  private LimitErrors() {}

  /**
   * Creates a retryable error for an exceeded rate or concurrency limit.
   *
   * @param delay the time until there is capacity again
   */
  public static StatusRuntimeException busy(
      NamespaceDefinition namespace, NamespaceLimit limit, Duration delay) {
    return Errors.retryable(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_NAMESPACE_BUSY,
        "%s: over %d %s in namespace %s; retry later, or raise the limit"
            .formatted(
                limit.text(), limit.of(namespace.getLimits()), limit.unit(), namespace.getName()),
        delay.compareTo(MIN_RETRY_DELAY) < 0 ? MIN_RETRY_DELAY : delay,
        metadata(limit));
  }

  /** Creates a non-retryable error for an exceeded capacity limit. */
  public static StatusRuntimeException full(NamespaceLimit limit, String message) {
    return Errors.of(
        Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_NAMESPACE_FULL, message, metadata(limit));
  }

  /** Creates a non-retryable error for a fixed limit, which no setting raises. */
  public static StatusRuntimeException fixed(String limit, String message) {
    return Errors.of(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_NAMESPACE_FULL,
        message,
        Map.of("limit", limit));
  }

  /** Returns the error metadata that names the limit. */
  public static Map<String, String> metadata(NamespaceLimit limit) {
    return Map.of("limit", limit.text());
  }
}
