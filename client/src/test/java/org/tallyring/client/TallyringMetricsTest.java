package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Statistic;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.testkit.Seed;

final class TallyringMetricsTest {

  private final EventLoop clusterLoop = NetworkLoop.start("fake-cluster");
  private final FakeCluster cluster = new FakeCluster(4, 1, clusterLoop).start();
  private final MeterRegistry registry = new SimpleMeterRegistry();

  @AfterEach
  void close() {
    cluster.close();
    clusterLoop.close();
  }

  @Test
  void countsIncrementsByOutcome() {
    try (TallyringClient client = connect()) {
      client.record("clicks", "before the meters are bound");
      assertThatThrownBy(() -> client.record("clicks", "")).hasMessageContaining("key");
      new TallyringMetrics(client).bindTo(registry);
      for (int i = 0; i < 2; i++) {
        client.record("clicks", "a");
        client.record(Increment.builder("clicks", "b").eventId(new byte[] {1}).build());
        client.flush();
      }
      client.record("clicks", "bad");
      client.record("unknown", "a");
      client.flush();

      assertThat(value("recorded.increments")).isEqualTo(7);
      assertThat(value("applied.increments")).isEqualTo(4);
      assertThat(value("duplicate.increments")).isEqualTo(1);
      assertThat(value("refused.increments", "reason", "BAD_KEY")).isEqualTo(2);
      assertThat(value("refused.increments", "reason", "METRIC_NOT_FOUND")).isEqualTo(1);
      assertThat(value("in.doubt.increments")).isZero();
      assertThat(value("waiting.increments")).isZero();
      assertThat(value("in.flight")).isZero();
    }
  }

  @Test
  void countsUnacknowledgedIncrementsAsWaiting() {
    cluster.faults(request -> Fault.IN_HANDOFF);
    try (TallyringClient client = connect()) {
      new TallyringMetrics(client).bindTo(registry);
      client.record("clicks", "a");
      client.record("clicks", "a");

      assertThat(value("waiting.increments")).isEqualTo(2);
      assertThat(value("in.flight")).isPositive();
      cluster.faults(request -> Fault.NONE);
      client.flush();

      assertThat(value("waiting.increments")).isZero();
      assertThat(value("in.flight")).isZero();
    }
  }

  @Test
  void reportsBatchLatencyRetriesAndStreams() {
    try (TallyringClient client = connect()) {
      new TallyringMetrics(client).bindTo(registry);
      assertThat(value("streams")).isZero();
      client.record("clicks", "a");
      client.flush();

      assertThat(value("streams")).isEqualTo(1);
      assertThat(value("repeated.batches")).isZero();
      cluster.faults(
          request -> request.getBatch().getSequence() == 2 ? Fault.OVERLOADED : Fault.NONE);
      client.record("clicks", "a");
      await().until(() -> value("repeated.batches") > 0);
      cluster.faults(request -> Fault.NONE);
      client.flush();

      assertThat(registry.get("tallyring.client.record.duration").timer().count()).isEqualTo(2);
      assertThat(
              registry
                  .get("tallyring.client.record.duration")
                  .timer()
                  .totalTime(TimeUnit.NANOSECONDS))
          .isPositive();
      cluster.stop(0);
      await().until(() -> value("streams") == 0);
    }
  }

  @Test
  void timesReadsByCallAndOutcome() {
    try (TallyringClient client = connect()) {
      new TallyringMetrics(client).bindTo(registry);
      client.count("clicks", "a");
      client.count("clicks", List.of("a"), WindowSelection.allTime());
      assertThatThrownBy(() -> client.topK("clicks", WindowSelection.allTime(), 10))
          .hasMessageContaining("aggregator");

      // Reads are counted concurrently with the delivery of their results, which may arrive first.
      await()
          .ignoreExceptions()
          .untilAsserted(() -> {
            assertThat(value("read.duration", "call", "count", "outcome", "answered")).isEqualTo(2);
            assertThat(value("read.duration", "call", "top", "outcome", "failed")).isEqualTo(1);
          });
    }
  }

  @Test
  void tagsMetersWithTheClientsNamespace() {
    try (TallyringClient shop = connect();
        TallyringClient stock =
            connect(TallyringClient.builder().servers(cluster.address(0)).namespace("stock"))) {
      new TallyringMetrics(shop).bindTo(registry);
      new TallyringMetrics(stock).bindTo(registry);
      shop.record("clicks", "a");

      assertThat(value("recorded.increments", "namespace", "shop")).isEqualTo(1);
      assertThat(value("recorded.increments", "namespace", "stock")).isZero();
    }
  }

  /** The value of a meter, or the count of a timer. */
  private double value(String name, String... tags) {
    Meter meter = registry.get("tallyring.client." + name).tags(tags).meter();
    Iterator<Double> values =
        StreamSupport.stream(meter.measure().spliterator(), false)
            .filter(measurement ->
                measurement.getStatistic() == Statistic.VALUE
                    || measurement.getStatistic() == Statistic.COUNT)
            .map(measurement -> measurement.getValue())
            .iterator();
    return values.next();
  }

  private TallyringClient connect() {
    return connect(
        TallyringClient.builder()
            .servers(cluster.address(0))
            .namespace("shop")
            .deadline(Duration.ofMinutes(1)));
  }

  private TallyringClient connect(TallyringClient.Builder builder) {
    return builder.build(
        cluster.channels(), NetworkLoop.start("tallyring-client"), new Random(Seed.get()));
  }
}
