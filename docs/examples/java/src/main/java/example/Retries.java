package example;

import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Decides whether and when to retry a call; see docs/reference/errors.md. */
final class Retries {

  private Retries() {}

  static boolean isRetryable(StatusRuntimeException failure) {
    ErrorReason reason = Errors.reasonOf(failure);
    return switch (failure.getStatus().getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
      case ABORTED -> reason == ErrorReason.ERROR_REASON_NOT_OWNER;
      // Backpressure passes, but a full namespace does not.
      case RESOURCE_EXHAUSTED ->
          reason == ErrorReason.ERROR_REASON_OVERLOADED
              || reason == ErrorReason.ERROR_REASON_NAMESPACE_BUSY;
      // Without a reason, the transport or a proxy has failed.
      case INTERNAL, UNKNOWN, CANCELLED -> reason == ErrorReason.ERROR_REASON_UNSPECIFIED;
      default -> false;
    };
  }

  /** Waits for the delay that the server requests, plus an exponential backoff with jitter. */
  static void backOff(int earlierFailures, StatusRuntimeException failure)
      throws InterruptedException {
    long requested = Errors.retryDelayOf(failure).orElse(Duration.ZERO).toMillis();
    long limit = Math.min(1_000, 50L << Math.min(earlierFailures, 5));
    Thread.sleep(requested + ThreadLocalRandom.current().nextLong(limit / 2, limit));
  }
}
