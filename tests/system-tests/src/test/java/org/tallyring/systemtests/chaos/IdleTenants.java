package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Figures;

/**
 * Writes to so many small namespaces that ranges evict them, and that aggregators collect rankings
 * only on demand. A ranking must be complete, and equal the writes if it claims to be fresh.
 *
 * <p>The first tenant is always in demand at every aggregator. The others take turns: each is
 * active for long enough that collection replaces its scans, and then idle for over four minutes,
 * in which its ranges take snapshots.
 *
 * <p>Every increment has an event id, and each request resends earlier ones under a new request id.
 * They count twice if a range misses the ids of a tenant that it has evicted.
 */
public final class IdleTenants implements AutoCloseable {

  private static final int TENANTS = 40;

  /** Enough for each of 64 ranges to hold most of the tenants. */
  private static final int KEYS = 64;

  /** A tenant resends only its latest increments, which are well within the event id horizon. */
  private static final int RESENDABLE = 256;

  private static final int RESENT_PER_REQUEST = 4;
  private static final String METRIC = "clicks";
  private static final int STEPS_PER_TURN = 7;
  private static final long DEADLINE_SECONDS = 3;

  private final List<ClusterApi> aggregators;
  private final Random random;
  private final List<Tenant> tenants = IntStream.range(0, TENANTS).mapToObj(Tenant::new).toList();
  private final Differences differences = new Differences();
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;

  // Confined to the thread while it runs, like the tenants.
  private int steps;
  private int requests;
  private int eventIds;
  private int compared;

  public IdleTenants(List<ClusterApi> aggregators, long seed) {
    this.aggregators = aggregators;
    random = new Random(seed);
    for (Tenant tenant : tenants) {
      aggregator(0)
          .createNamespace(
              NamespaceDefinition.newBuilder()
                  .setName(tenant.name)
                  .addMetrics(MetricDefinition.newBuilder().setName(METRIC)));
      tenant.prepare(IntStream.range(0, KEYS), 0);
      await("the keys of " + tenant.name).until(() -> tenant.send(aggregator(0)));
    }
    running = thread.scheduleWithFixedDelay(this::step, 0, 1, TimeUnit.SECONDS);
  }

  private ClusterApi aggregator(int turn) {
    return aggregators.get(turn % aggregators.size());
  }

  private void step() {
    int turn = steps / STEPS_PER_TURN;
    tenants.get(0).visit(aggregator(steps++));
    tenants.get(1 + turn % (TENANTS - 1)).visit(aggregator(turn));
  }

  private final class Tenant {
    private final String name;
    private final Map<ByteString, Long> expected = new HashMap<>();
    private final Queue<Increment> latest = EvictingQueue.create(RESENDABLE);
    private @Nullable RecordRequest pending;
    private Instant acknowledgedAt = Instant.MIN;

    Tenant(int number) {
      name = "tenant-" + number;
    }

    void visit(ClusterApi aggregator) {
      if (pending == null) {
        // Otherwise a read would always load an evicted tenant before a write has to.
        if (random.nextBoolean()) {
          compare(aggregator);
        }
        prepare(random.ints(2, 0, KEYS), RESENT_PER_REQUEST);
      }
      send(aggregator);
    }

    /** Prepares a request with new increments of some keys, and a number of earlier increments. */
    void prepare(IntStream keys, int resent) {
      RecordRequest.Builder request =
          RecordRequest.newBuilder()
              .setNamespace(name)
              .setRequestId(ByteString.copyFromUtf8("%016x".formatted(requests++)));
      List<Increment> earlier = new ArrayList<>(latest);
      Collections.shuffle(earlier, random);
      earlier.stream().limit(resent).forEach(request::addIncrements);
      keys.mapToObj(key -> ByteString.copyFromUtf8("key-" + key))
          .forEach(key -> {
            latest.add(
                request
                    .addIncrementsBuilder()
                    .setMetric(METRIC)
                    .setKey(key)
                    .setDelta(1)
                    .setEventId(ByteString.copyFromUtf8("event-" + eventIds++))
                    .build());
            expected.merge(key, 1L, Long::sum);
          });
      pending = request.build();
    }

    /** Sends the pending request, if any, and returns whether all writes are acknowledged. */
    boolean send(ClusterApi aggregator) {
      try {
        if (pending != null
            && !aggregator
                .counters()
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .record(pending)
                .hasError()) {
          pending = null;
          acknowledgedAt = Instant.now();
        }
        return pending == null;
      } catch (StatusRuntimeException unavailable) {
        return false;
      }
    }

    /** Returns whether the aggregator had a fresh ranking to compare. */
    boolean compare(ClusterApi aggregator) {
      GetTopKRequest request =
          GetTopKRequest.newBuilder()
              .setNamespace(name)
              .setMetric(METRIC)
              .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
              .setK(KEYS)
              .build();
      GetTopKResponse top;
      try {
        top =
            aggregator
                .rankings()
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .getTopK(request);
      } catch (StatusRuntimeException unavailable) {
        return false;
      }
      if (top.getLabel().getRangesIncluded() != top.getLabel().getRangesTotal()) {
        differences.add("a ranking of " + name + " lacks ranges: " + top.getLabel());
      }
      var asOf = top.getLabel().getAsOfTime();
      if (!Instant.ofEpochSecond(asOf.getSeconds(), asOf.getNanos()).isAfter(acknowledgedAt)) {
        return false;
      }
      Map<ByteString, Long> counts = new HashMap<>();
      top.getItemsList().forEach(item -> counts.put(item.getKey(), item.getCount()));
      if (!counts.equals(expected)) {
        differences.add(
            "ranking of %s (left) and its writes: %s"
                .formatted(name, Maps.difference(counts, expected)));
      }
      compared++;
      return true;
    }
  }

  /**
   * Ends the writes, resends the latest ones, and compares every tenant. The cluster must be
   * healthy.
   */
  public void finish() {
    assertThat(running.cancel(false)).as("the tenants were still writing").isTrue();
    CompletableFuture.runAsync(() -> {}, thread).join();
    Figures.print("tenants: %d requests, %d rankings compared", requests, compared);
    for (Tenant tenant : tenants) {
      await("the last write of " + tenant.name).until(() -> tenant.send(aggregator(0)));
      tenant.prepare(IntStream.empty(), RESENDABLE);
      await("the resends of " + tenant.name).until(() -> tenant.send(aggregator(0)));
    }
    for (Tenant tenant : tenants) {
      await("a fresh ranking of " + tenant.name).until(() -> tenant.compare(aggregator(0)));
    }
    assertThat(differences.first()).isEmpty();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
