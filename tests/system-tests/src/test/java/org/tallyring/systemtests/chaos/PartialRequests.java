package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Sends a series of partial requests under one request id, as the REST libraries do. Their rows
 * raise and lower stock with a minimum, so a row that one attempt finds invalid is often valid for
 * the next. The final counts must equal the rows that were reported as counted.
 */
public final class PartialRequests implements AutoCloseable {

  private static final String NAMESPACE = "warehouse";
  private static final String METRIC = "stock";
  private static final int KEYS = 8;
  private static final long PAUSE_MILLIS = 200;

  private final ClusterApi api;
  private final Random random;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;

  // Confined to the thread.
  private final Map<String, Long> expected = new HashMap<>();
  private RecordRequest.@Nullable Builder pending;
  private long sequence;
  private long rejected;

  public PartialRequests(ClusterApi api, long seed) {
    this.api = api;
    random = new Random(seed);
    NamespaceDefinition.Builder namespace =
        NamespaceDefinition.newBuilder()
            .setName(NAMESPACE)
            .addMetrics(MetricDefinition.newBuilder().setName(METRIC).setMinimum(0));
    api.createNamespace(namespace);
    running = thread.scheduleWithFixedDelay(this::attempt, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Retries the pending request or starts the next, and returns whether it has ended. */
  private boolean attempt() {
    RecordRequest.Builder request = pending == null ? next() : pending;
    pending = request;
    RecordResponse response;
    try {
      response = api.counters().record(request.build());
    } catch (StatusRuntimeException unavailable) {
      return false;
    }
    // Some responses count as lost, so that retries also happen between the faults.
    if (response.hasError() || random.nextInt(4) == 0) {
      return false;
    }
    for (int row = 0; row < request.getIncrementsCount(); row++) {
      boolean counted = response.getOutcomes(row) != RowOutcome.ROW_OUTCOME_REJECTED;
      expected.merge(
          request.getIncrements(row).getKey().toStringUtf8(),
          counted ? request.getIncrements(row).getDelta() : 0,
          Long::sum);
    }
    rejected += response.getRejected();
    pending = null;
    return true;
  }

  private RecordRequest.Builder next() {
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setRequestId(ByteString.copyFromUtf8("partial-requests"))
            .setSequence(sequence++)
            .setPartial(true);
    for (int row = 0; row < KEYS; row++) {
      request
          .addIncrementsBuilder()
          .setMetric(METRIC)
          .setKey(ByteString.copyFromUtf8("item-" + random.nextInt(KEYS)))
          .setDelta(random.nextBoolean() ? 2 : -3);
    }
    return request;
  }

  /** Ends the series and compares the counts. The cluster must be healthy. */
  public void finish() {
    assertThat(running.cancel(false)).as("the requests were still running").isTrue();
    await("the last partial request").until(() -> onThread(this::attempt));
    Map<String, Long> counted = onThread(() -> Map.copyOf(expected));
    assertThat(onThread(() -> rejected)).isPositive();
    assertThat(api.counts(NAMESPACE, METRIC, List.copyOf(counted.keySet()))).isEqualTo(counted);
  }

  private <T> T onThread(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, thread).join();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
