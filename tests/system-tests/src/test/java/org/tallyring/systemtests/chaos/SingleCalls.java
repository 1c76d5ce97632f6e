package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Calls {@code Record} once per click, with a new request id, as a service with a plain stub does.
 * Failed calls and some earlier ones are retried at any node. Each click must count once.
 */
public final class SingleCalls implements AutoCloseable {

  private static final String NAMESPACE = "service";
  private static final String METRIC = "clicks";
  private static final int KEYS = 50;
  private static final int CALLERS = 2;
  private static final long PAUSE_MILLIS = 400;

  /** So many calls take far less than the hour for which a request id is remembered. */
  private static final int REPEATABLE_CALLS = 3_000;

  private static final int FINAL_REPEATS = 100;

  private final List<ClusterApi> nodes;
  private final Random random;
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(CALLERS);
  private final List<ScheduledFuture<?>> callers = new ArrayList<>();

  @GuardedBy("this")
  private final Deque<RecordRequest> failed = new ArrayDeque<>();

  @GuardedBy("this")
  private final List<RecordRequest> recent = new ArrayList<>();

  @GuardedBy("this")
  private final Map<String, Long> expected = new HashMap<>();

  public SingleCalls(List<ClusterApi> nodes, long seed) {
    this.nodes = nodes;
    random = new Random(seed);
    nodes
        .getFirst()
        .createNamespace(
            NamespaceDefinition.newBuilder()
                .setName(NAMESPACE)
                .addMetrics(MetricDefinition.newBuilder().setName(METRIC)));
    for (int i = 0; i < CALLERS; i++) {
      callers.add(
          threads.scheduleWithFixedDelay(this::call, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS));
    }
  }

  private void call() {
    RecordRequest request = next();
    try {
      nodes.get(random.nextInt(nodes.size())).counters().record(request);
    } catch (StatusRuntimeException unavailable) {
      synchronized (this) {
        failed.add(request);
      }
    }
  }

  private synchronized RecordRequest next() {
    if (!failed.isEmpty()) {
      return failed.remove();
    }
    if (!recent.isEmpty() && random.nextInt(4) == 0) {
      return recent.get(random.nextInt(recent.size()));
    }
    String key = "product-" + random.nextInt(KEYS);
    byte[] id = new byte[16];
    random.nextBytes(id);
    expected.merge(key, 1L, Long::sum);
    recent.add(
        RecordRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setRequestId(ByteString.copyFrom(id))
            .addIncrements(
                Increment.newBuilder().setMetric(METRIC).setKey(ByteString.copyFromUtf8(key)))
            .build());
    if (recent.size() > REPEATABLE_CALLS) {
      recent.removeFirst();
    }
    return recent.getLast();
  }

  /** Ends the calls, repeats the oldest, and compares the counts. The cluster must be healthy. */
  public void finish() {
    assertThat(callers).as("the callers were still running").noneMatch(ScheduledFuture::isDone);
    threads.close();
    ClusterApi node = nodes.getFirst();
    synchronized (this) {
      for (RecordRequest request :
          Iterables.concat(failed, Iterables.limit(recent, FINAL_REPEATS))) {
        await()
            .pollDelay(Duration.ZERO)
            .ignoreException(StatusRuntimeException.class)
            .until(() -> !node.counters().record(request).hasError());
      }
      assertThat(node.counters().record(recent.getFirst()).getDuplicate()).isEqualTo(1);
      assertThat(node.counts(NAMESPACE, METRIC, List.copyOf(expected.keySet())))
          .isEqualTo(expected);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
