package org.tallyring.aggregator.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.cache.ScanCache;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Collector;
import org.tallyring.aggregator.collect.CollectorMetrics;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.window.WindowLevel;

/** Compares kept responses with those of a query that is planned again. */
final class CollectedResponsesTest {

  /** The hour ends during a run, between two collections. */
  private static final Instant START = Instant.parse("2026-01-15T10:59:55.100Z");

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ManualEventLoop loop = new ManualEventLoop();
  private final InstantSource clock = () -> START.plusNanos(loop.nanoTime());
  private final FakeShards shards = new FakeShards(clock, 4, "shard-1", "shard-2");
  private final FakeCluster cluster = new FakeCluster(shards, "shard-1", "shard-2");
  private final ShardCalls calls = new ShardCalls(cluster, loop);
  private final CollectedRankings collected = new CollectedRankings(loop::nanoTime);
  private final OpenRankings rankings = new OpenRankings(collected);
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final NamespaceCache namespaces = new NamespaceCache(calls, loop);
  private final Collector collector =
      new Collector(
          cluster,
          calls,
          collected,
          rankings,
          new CollectorMetrics(registry, collected, clock),
          loop);
  private final Queries queries =
      new Queries(
          clock,
          namespaces,
          collector,
          collected,
          rankings,
          calls,
          new ClusterScans(cluster, calls, loop),
          new ScanCache(loop::nanoTime, registry),
          new QueryMetrics(registry),
          loop);
  private final CollectedResponses<String, QueryResponse> responses =
      new CollectedResponses<>(queries);

  /** That of the last response; negative if it had none. */
  private final AtomicLong maxAge = new AtomicLong();

  @AfterEach
  void close() {
    collector.close();
    cluster.close();
  }

  @Test
  void aResponseEqualsANewResultUntilItsMaxAge() {
    Random random = new Random(Seed.get());
    QueryRequest top = topOfCurrentHour().build();
    start();
    QueryResponse promised = QueryResponse.getDefaultInstance();
    long promisedUntil = -1;
    int keptPromises = 0;
    int reused = 0;
    for (int step = 0; step < 1_000; step++) {
      count("key-" + random.nextInt(20));
      loop.advance(Duration.ofMillis(1 + random.nextInt(20)));
      QueryResponse expected = queries.rerun(top).join();
      if (loop.nanoTime() < promisedUntil) {
        assertThat(promised).isEqualTo(expected);
        keptPromises++;
      }

      QueryResponse kept = responses.find("top", maxAge::set);
      reused += kept == null ? 0 : 1;
      promised = kept == null ? run(top) : kept;
      promisedUntil = loop.nanoTime() + maxAge.get();

      assertThat(promised).isEqualTo(expected);
    }
    assertThat(keptPromises).isGreaterThan(700);
    assertThat(reused).isGreaterThan(700);
    assertThat(registry.get("tallyring.topk.request.duration").timer().count()).isEqualTo(1_000);
  }

  @Test
  void theResultOfAScanIsNotKept() {
    start();

    var _ = run(topOfCurrentHour().addInclude("clicks").build());

    assertThat(maxAge).hasValue(-1);
    assertThat(responses.find("top", maxAge::set)).isNull();
  }

  @Test
  void aDeletedNamespaceHasNoResponse() {
    start();
    var _ = run(topOfCurrentHour().build());

    namespaces.remove("default");

    assertThat(maxAge).hasPositiveValue();
    assertThat(responses.find("top", maxAge::set)).isNull();
  }

  private void start() {
    count("key-0");
    namespaces.start();
    collector.start();
  }

  private void count(String key) {
    shards.count(FakeShards.window(WindowLevel.HOUR, clock.millis()), key, 1);
  }

  private QueryResponse run(QueryRequest query) {
    maxAge.set(-1);
    return responses.run("top", query, TIMEOUT, maxAge::set, Function.identity()).join();
  }

  private static QueryRequest.Builder topOfCurrentHour() {
    QueryRequest.Builder request = QueryRequest.newBuilder().setRankKeys(true);
    request.getWindowBuilder().setWindow(Window.WINDOW_HOUR).setCurrent(true);
    return request;
  }
}
