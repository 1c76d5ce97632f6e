package org.tallyring.aggregator.query;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.round.Scheduler;

/** Counts the calls that concurrent reads make to the shards. */
final class CombinedReadsTest {
  private static final Instant NOW = Instant.parse("2026-01-15T10:30:00Z");
  private static final WindowKey ALL = FakeShards.window(WindowLevel.ALL, 0);
  private static final String[] SHARDS = {"a", "b", "c"};
  private static final int KEYS = 100;

  /** Stands for the event loop on which the reads arrive. */
  private static final class RequestLoop extends ManualScheduler implements Scheduler {}

  /** An aggregator whose key number N has the count N + 1. */
  private static final class Aggregator implements Cluster, AutoCloseable {
    final List<String> called = new ArrayList<>();
    final ManualEventLoop loop = new ManualEventLoop();
    final RequestLoop requests = new RequestLoop();
    final FakeShards shards;
    final FakeCluster cluster;
    final Queries queries;

    Aggregator(int ranges) {
      InstantSource clock = () -> NOW.plusNanos(loop.nanoTime());
      shards = new FakeShards(clock, ranges, SHARDS);
      cluster = new FakeCluster(shards, SHARDS);
      IntStream.range(0, KEYS).forEach(key -> shards.count(ALL, "key-" + key, key + 1));
      ShardCalls calls = new ShardCalls(this, requests);
      var collected = new CollectedRankings(loop::nanoTime);
      var rankings = new OpenRankings(collected);
      var registry = new SimpleMeterRegistry();
      var collector =
          new Collector(
              this,
              calls,
              collected,
              rankings,
              new CollectorMetrics(registry, collected, clock),
              loop);
      queries =
          new Queries(
              clock,
              new NamespaceCache(calls, loop),
              collector,
              collected,
              rankings,
              calls,
              new ClusterScans(this, calls, loop),
              new ScanCache(loop::nanoTime, registry),
              new QueryMetrics(registry),
              requests);
      collector.start();
      // Loads the namespace.
      var _ = run(List.of(rankOf("key-0")));
      called.clear();
    }

    List<CompletableFuture<QueryResponse>> run(List<QueryRequest> concurrent) {
      List<CompletableFuture<QueryResponse>> results =
          concurrent.stream().map(query -> queries.run(query, Function.identity())).toList();
      while (!results.stream().allMatch(CompletableFuture::isDone)) {
        requests.advance(Duration.ZERO);
        if (!results.stream().allMatch(CompletableFuture::isDone)) {
          loop.advance(Duration.ofMillis(100));
        }
      }
      return results;
    }

    @Override
    public Channel channel(String address) {
      return new Channel() {
        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
          called.add(String.valueOf(method.getBareMethodName()));
          return cluster.channel(address).newCall(method, options);
        }

        @Override
        public String authority() {
          return address;
        }
      };
    }

    @Override
    public TopologySnapshot topology() {
      return cluster.topology();
    }

    @Override
    public Watch watch(Consumer<TopologySnapshot> listener) {
      return cluster.watch(listener);
    }

    @Override
    public void doubt() {}

    @Override
    public void close() {
      cluster.close();
    }
  }

  private static QueryRequest rankOf(String key) {
    return QueryRequest.newBuilder().setRankOf(ByteString.copyFromUtf8(key)).build();
  }

  @ParameterizedTest
  @CsvSource({"4, 30", "4, 100", "256, 30", "256, 100"})
  void ranksTakeTwoCallsPerShardWhateverTheRangesAndTheCallers(int ranges, int callers) {
    try (Aggregator aggregator = new Aggregator(ranges)) {
      var results =
          aggregator.run(
              IntStream.range(0, callers).mapToObj(key -> rankOf("key-" + key)).toList());
      assertThat(results)
          .extracting(result -> result.join().getTotal().getRows(0).getRank())
          .isEqualTo(IntStream.range(0, callers).mapToObj(key -> (long) KEYS - key).toList());
      assertThat(aggregator.called).containsOnly("Scan").hasSize(2 * SHARDS.length);
    }
  }

  @ParameterizedTest
  @CsvSource({"4, 30", "4, 100", "256, 30", "256, 100"})
  void countsTakeOneCallPerShardWhateverTheRangesAndTheCallers(int ranges, int callers) {
    try (Aggregator aggregator = new Aggregator(ranges)) {
      var results =
          aggregator.run(
              IntStream.range(0, callers)
                  .mapToObj(key -> ByteString.copyFromUtf8("key-" + key))
                  .map(key -> QueryRequest.newBuilder().addKeys(key).build())
                  .toList());
      assertThat(results).allMatch(result -> result.join().hasTotal());
      assertThat(aggregator.called).containsOnly("ReadRound").hasSize(SHARDS.length);
    }
  }

  @Test
  void aCombinedRankEqualsALoneOne() {
    try (Aggregator aggregator = new Aggregator(4)) {
      List<QueryRequest> ranks =
          List.of(rankOf("key-7"), rankOf("absent"), rankOf("key-99"), rankOf("key-7"));
      assertThat(aggregator.run(ranks).stream().map(CompletableFuture::join))
          .isEqualTo(
              ranks.stream().map(rank -> aggregator.run(List.of(rank)).get(0).join()).toList());
    }
  }

  @Test
  void anInvalidKeyOrAMissingRangeFailsOnlyItsOwnRank() {
    try (Aggregator aggregator = new Aggregator(4)) {
      aggregator.shards.firstRangeMissingUntilMillis = Long.MAX_VALUE;
      List<String> keys = IntStream.range(0, 20).mapToObj(key -> "key-" + key).toList();
      List<QueryRequest> ranks = new ArrayList<>(keys.stream().map(key -> rankOf(key)).toList());
      ranks.add(rankOf("k".repeat(10_000)));
      ranks.replaceAll(rank -> rank.toBuilder().setAllowPartial(true).build());
      List<ErrorReason> expected = new ArrayList<>();
      keys.forEach(key ->
          expected.add(
              aggregator.shards.rangeOf(key) == 0
                  ? ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE
                  : ErrorReason.ERROR_REASON_UNSPECIFIED));
      expected.add(ErrorReason.ERROR_REASON_BAD_KEY);
      assertThat(aggregator.run(ranks))
          .extracting(result ->
              result
                  .thenApply(response -> ErrorReason.ERROR_REASON_UNSPECIFIED)
                  .exceptionally(Errors::reasonOf)
                  .join())
          .isEqualTo(expected);
    }
  }
}
