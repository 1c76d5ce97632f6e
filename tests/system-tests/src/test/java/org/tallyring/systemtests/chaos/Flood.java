package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Figures;

/**
 * Keeps more and more batches in flight until the server sheds them, and then compares the counts.
 * A request that was rejected on admission must count nothing. One whose caller has hung up may
 * have counted in part, and must count once after a retry.
 */
final class Flood {
  private static final String NAMESPACE = "flood";
  private static final String METRIC = "clicks";
  private static final int KEYS = 500;
  private static final int INCREMENTS = 100;
  private static final int MIN_SHED = 1_000;
  private static final int MIN_WINDOW = 64;
  private static final int PATIENT_MILLIS = 5_000;
  private static final Duration STEP = Duration.ofMillis(50);

  private final ClusterApi server;
  private final Random random;
  private final List<String> keys;
  private final Map<String, Long> expected = new ConcurrentHashMap<>();
  private final Queue<RecordRequest> inDoubt = new ConcurrentLinkedQueue<>();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger shed = new AtomicInteger();

  /**
   * The calls to keep in flight. It grows with each success, so it follows the server's speed. A
   * fixed ramp outruns a cold server, and the calls then expire unread instead of being rejected.
   */
  private final AtomicInteger window = new AtomicInteger(MIN_WINDOW);

  Flood(ClusterApi server, long seed) {
    this.server = server;
    random = new Random(seed);
    keys = IntStream.range(0, KEYS).mapToObj(key -> seed + "-" + key).toList();
  }

  void run() {
    server.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName(NAMESPACE)
            .addMetrics(MetricDefinition.newBuilder().setName(METRIC)));
    await("shed calls").pollInSameThread().pollInterval(STEP).until(this::sendMore);
    await("the end of the flood").until(() -> open.get() == 0);
    Figures.print("flood: %d requests were shed, and %d are in doubt", shed.get(), inDoubt.size());
    await("the retries").pollInSameThread().atMost(Duration.ofMinutes(3)).until(this::retry);

    assertThat(
            await("the counts")
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> server.counts(NAMESPACE, METRIC, keys), counts -> true))
        .satisfies(counts ->
            assertThat(Maps.filterValues(counts, count -> count != 0)).isEqualTo(expected));
  }

  private boolean sendMore() {
    for (int free = window.get() - open.get(); free > 0 && shed.get() < MIN_SHED; free--) {
      RecordRequest.Builder request =
          RecordRequest.newBuilder()
              .setNamespace(NAMESPACE)
              .setRequestId(
                  ByteString.copyFrom(
                      Bytes.concat(
                          Longs.toByteArray(random.nextLong()),
                          Longs.toByteArray(random.nextLong()))));
      random
          .ints(INCREMENTS, 0, KEYS)
          .forEach(key ->
              request
                  .addIncrementsBuilder()
                  .setMetric(METRIC)
                  .setKey(ByteString.copyFromUtf8(keys.get(key))));
      // Every tenth caller is impatient enough to leave while its batches are on their way.
      send(
          request.build(),
          random.nextInt(10) == 0 ? 20 + random.nextInt(400) : PATIENT_MILLIS,
          /* first= */ true);
    }
    return shed.get() >= MIN_SHED;
  }

  private boolean retry() {
    while (open.get() < 8 && !inDoubt.isEmpty()) {
      send(inDoubt.remove(), 10_000, /* first= */ false);
    }
    return open.get() == 0 && inDoubt.isEmpty();
  }

  private void send(RecordRequest request, long timeoutMillis, boolean first) {
    open.incrementAndGet();
    server
        .streams()
        .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
        .record(
            request,
            new StreamObserver<>() {
              @Override
              public void onNext(RecordResponse response) {
                window.incrementAndGet();
                request
                    .getIncrementsList()
                    .forEach(each -> expected.merge(each.getKey().toStringUtf8(), 1L, Long::sum));
              }

              @Override
              public void onError(Throwable failure) {
                boolean hasOutcomes =
                    Errors.toProto(failure).getDetailsList().stream()
                        .anyMatch(detail -> detail.is(RecordSummary.class));
                if (first && LoadShedding.isCauseOf(failure) && !hasOutcomes) {
                  shed.incrementAndGet();
                } else {
                  inDoubt.add(request);
                  if (timeoutMillis == PATIENT_MILLIS) {
                    window.updateAndGet(size -> Math.max(MIN_WINDOW, size - 1));
                  }
                }
                open.decrementAndGet();
              }

              @Override
              public void onCompleted() {
                open.decrementAndGet();
              }
            });
  }
}
