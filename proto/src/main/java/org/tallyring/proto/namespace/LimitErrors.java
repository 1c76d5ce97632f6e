package org.tallyring.proto.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;

/** The refusals of what a namespace's limits do not allow. */
public final class LimitErrors {

  /** Sooner than this nobody is asked to come again. */
  private static final Duration SHORTEST_DELAY = Duration.ofMillis(10);

  private LimitErrors() {}

  /**
   * More is asked for at a time than the limit; it passes.
   *
   * @param delay when there will be room
   */
  public static StatusRuntimeException busy(
      NamespaceDefinition namespace, NamespaceLimit limit, Duration delay) {
    return Errors.retryable(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_NAMESPACE_BUSY,
        "%s: over %d %s in namespace %s; retry later, or raise the limit"
            .formatted(
                limit.text(), limit.of(namespace.getLimits()), limit.unit(), namespace.getName()),
        delay.compareTo(SHORTEST_DELAY) < 0 ? SHORTEST_DELAY : delay,
        metadata(limit));
  }

  /** More would be held than the limit; that does not pass by itself. */
  public static StatusRuntimeException full(NamespaceLimit limit, String message) {
    return Errors.of(
        Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_NAMESPACE_FULL, message, metadata(limit));
  }

  /** What an error says for programs to read. */
  public static Map<String, String> metadata(NamespaceLimit limit) {
    return Map.of("limit", limit.text());
  }
}
