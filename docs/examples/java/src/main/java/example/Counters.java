package example;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;

/** Writes and reads the counts of one metric, with safe retries. Thread-safe. */
final class Counters {

  /** Must stay well below the hour for which the cluster deduplicates a request id. */
  private static final Duration RETRY_FOR = Duration.ofMinutes(1);

  private static final SecureRandom RANDOM = new SecureRandom();

  private final CounterServiceBlockingStub stub;
  private final String namespace;
  private final String metric;

  Counters(Channel channel, String namespace, String metric) {
    stub = CounterServiceGrpc.newBlockingStub(channel);
    this.namespace = namespace;
    this.metric = metric;
  }

  /**
   * Adds 1 to each key, exactly once. The response has the final outcome of each.
   *
   * @throws StatusRuntimeException if the retries end. The increments are then in doubt, and a new
   *     request could count them twice.
   */
  RecordResponse increment(List<ByteString> keys) throws InterruptedException {
    byte[] requestId = new byte[16];
    RANDOM.nextBytes(requestId);
    RecordRequest.Builder builder =
        RecordRequest.newBuilder()
            .setNamespace(namespace)
            // The idempotency key: created once per request, not per attempt.
            .setRequestId(ByteString.copyFrom(requestId))
            // Reports the outcome of each row, and counts the valid ones if others are rejected.
            .setPartial(true);
    keys.forEach(key -> builder.addIncrementsBuilder().setMetric(metric).setKey(key));
    RecordRequest request = builder.build();
    return retry(
        () -> {
          RecordResponse response = withDeadline().record(request);
          // Some rows are in doubt or left out. The others come back as duplicates in a retry.
          if (response.hasError()) {
            throw StatusProto.toStatusRuntimeException(response.getError());
          }
          return response;
        });
  }

  /** Returns the counts of all time, which include every acknowledged increment. */
  GetCountsResponse counts(List<ByteString> keys) throws InterruptedException {
    GetCountsRequest request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .addAllKeys(keys)
            .build();
    return retry(() -> withDeadline().getCounts(request));
  }

  /** A deadline is a point in time, so each attempt needs its own. */
  private CounterServiceBlockingStub withDeadline() {
    return stub.withDeadlineAfter(10, SECONDS);
  }

  private static <T> T retry(Supplier<T> attempt) throws InterruptedException {
    long end = System.nanoTime() + RETRY_FOR.toNanos();
    for (int failures = 0; ; failures++) {
      try {
        return attempt.get();
      } catch (StatusRuntimeException failure) {
        if (!Retries.isRetryable(failure) || System.nanoTime() - end > 0) {
          throw failure;
        }
        Retries.backOff(failures, failure);
      }
    }
  }
}
