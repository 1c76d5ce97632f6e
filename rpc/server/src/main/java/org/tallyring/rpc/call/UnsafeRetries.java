package org.tallyring.rpc.call;

import com.google.common.primitives.Longs;
import io.grpc.StatusRuntimeException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;

/**
 * Detects a write that gRPC or a proxy has sent again, and that has no id by which the ranges
 * deduplicate it. gRPC does not mark its transparent retries, whose earlier attempts reached no
 * server.
 */
public final class UnsafeRetries {

  private static final String MESSAGE =
      "gRPC or a proxy retried a write that has no id, so it could count twice. This attempt did not"
          + " count, but an earlier one may have. Set request_id to 16 random bytes in each Record"
          + " request, session_id in each batch of RecordStream, and the header Idempotency-Key in"
          + " REST";

  private UnsafeRetries() {}

  /**
   * Whether a call is marked as a retry by gRPC's retry or hedging policy, or by Envoy.
   *
   * @param headers returns the value of a request header, or null
   */
  public static boolean isRetry(Function<String, @Nullable String> headers) {
    return exceeds(headers.apply("grpc-previous-rpc-attempts"), 0)
        || exceeds(headers.apply("x-envoy-attempt-count"), 1);
  }

  private static boolean exceeds(@Nullable String header, long ofFirstAttempt) {
    Long number = header == null ? null : Longs.tryParse(header);
    return number != null && number > ofFirstAttempt;
  }

  /** Whether a request message is a write whose retry would count again. */
  public static boolean lacksId(Object message) {
    if (message instanceof RecordRequest request) {
      // An increment without a key never counts. It stands for a malformed event of REST.
      return request.getRequestId().isEmpty()
          && request.getIncrementsList().stream()
              .anyMatch(row -> row.getEventId().isEmpty() && !row.getKey().isEmpty());
    }
    // Only a response allows `together`, and a call that has had one is not retried.
    return (message instanceof RecordStreamRequest batch && batch.getSessionId().isEmpty())
        || (message instanceof EncodedStreamRequest encoded && encoded.getSessionId().isEmpty());
  }

  /** The error for a retry that lacks an id. The write is in doubt. */
  public static StatusRuntimeException rejection() {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_SESSION, "request_id", MESSAGE);
  }
}
