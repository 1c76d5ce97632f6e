package org.tallyring.aggregator.query;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.call.DirectMethods;

/** Queries of a cluster whose shards publish only the selected rankings. */
final class SelectiveCollectionTest {

  private static final Instant NOW = Instant.parse("2026-01-15T10:30:00Z");
  private static final Duration PERIOD = Duration.ofMillis(250);
  private static final WindowKey OPEN = FakeShards.window(WindowLevel.HOUR, NOW.toEpochMilli());
  private static final WindowKey FINAL =
      FakeShards.window(WindowLevel.HOUR, NOW.minus(Duration.ofHours(5)).toEpochMilli());

  private final ManualEventLoop loop = new ManualEventLoop();
  private final InstantSource clock = () -> NOW.plusNanos(loop.nanoTime());
  private final FakeShards shards = new FakeShards(clock, 4, "shard-1", "shard-2");
  private final FakeCluster cluster = new FakeCluster(shards, "shard-1", "shard-2");
  private final ShardCalls calls = new ShardCalls(cluster, loop);
  private final CollectedRankings collected = new CollectedRankings(loop::nanoTime);
  private final OpenRankings rankings = new OpenRankings(collected);
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Collector collector =
      new Collector(
          cluster,
          calls,
          collected,
          rankings,
          new CollectorMetrics(registry, collected, clock),
          loop);

  /** How long the next query takes to reach its scan. */
  private final AtomicLong delayMillis = new AtomicLong();

  private final Queries queries =
      new Queries(
          () -> clock.instant().minusMillis(delayMillis.getAndSet(0)),
          new NamespaceCache(calls, loop),
          collector,
          collected,
          rankings,
          calls,
          new ClusterScans(cluster, calls, loop),
          new ScanCache(loop::nanoTime, registry),
          new QueryMetrics(registry),
          loop);

  @BeforeEach
  void start() {
    shards.selectiveShards = Set.of("shard-1", "shard-2");
    for (int i = 0; i < 20; i++) {
      shards.count(OPEN, "key-" + i, 5);
      shards.count(FINAL, "key-" + i, 1);
    }
    collector.start();
  }

  @AfterEach
  void close() {
    collector.close();
    cluster.close();
  }

  @Test
  void aBurstOfQueriesIsScannedAsFreshAsACollectionAndSelectsNothing() {
    for (int i = 0; i < 4; i++) {
      assertThat(top(OPEN).getTotalCount()).isEqualTo(100 + i);
      shards.count(OPEN, "key-0", 1);
    }
    loop.advance(Duration.ofSeconds(5));

    assertThat(shards.collections("shard-1")).allMatch(request -> request.getSelectedCount() == 0);
  }

  @Test
  void aPolledRankingIsCollectedAndEqualsItsScan() {
    QueryResponse.Builder scanned = top(OPEN).toBuilder();
    poll(OPEN);
    int scans = shards.queries();

    QueryResponse later = top(OPEN);

    assertThat(shards.queries()).isEqualTo(scans);
    scanned.getLabelBuilder().setAsOfTime(later.getLabel().getAsOfTime());
    assertThat(later).isEqualTo(scanned.build());
  }

  @Test
  void aRankingIsScannedAgainAfterItsDemandEnds() {
    poll(OPEN);
    loop.advance(Duration.ofSeconds(11));
    shards.count(OPEN, "key-0", 1);

    assertThat(top(OPEN).getTotalCount()).isEqualTo(101);
  }

  @Test
  void scansUnlessEveryShardPublishesEverything() {
    shards.selectiveShards = Set.of();
    loop.advance(PERIOD);
    assertThat(top(OPEN).getTotalCount()).isEqualTo(100);
    assertThat(shards.queries()).isZero();

    shards.selectiveShards = Set.of("shard-2");
    loop.advance(PERIOD);
    assertThat(top(OPEN).getTotalCount()).isEqualTo(100);
    assertThat(shards.queries()).isEqualTo(2);
  }

  @Test
  void aCollectedRankingStaysCompleteWhenAShardDies() {
    poll(OPEN);
    cluster.stop("shard-2");
    poll(OPEN);

    QueryResponse response = top(OPEN);
    assertThat(response.getLabel().getRangesIncluded()).isEqualTo(4);
    assertThat(response.getTotalCount()).isEqualTo(100);
  }

  @Test
  void aDeadShardThatNeverPublishedARankingIsReportedAsMissing() {
    cluster.stop("shard-2");

    for (int i = 0; i < 24; i++) {
      QueryResponse response = top(OPEN, QueryRequest.newBuilder().setAllowPartial(true));
      assertThat(response.getLabel().getRangesIncluded()).isEqualTo(2);
    }
  }

  @Test
  void aCorrectionInvalidatesAFinalWindowWhetherOrNotItIsCollected() {
    assertThat(top(FINAL).getTotalCount()).isEqualTo(20);
    shards.correct(FINAL, "key-0", 1);
    assertThat(top(FINAL).getTotalCount()).isEqualTo(21);

    poll(FINAL);
    int scans = shards.queries();
    poll(FINAL);
    assertThat(shards.queries()).isEqualTo(scans);

    shards.correct(FINAL, "key-0", 1);
    loop.advance(PERIOD);
    assertThat(top(FINAL).getTotalCount()).isEqualTo(22);
  }

  @Test
  void withoutQueriesBusyShardsArePolledRarelyAndTheNextQueryIsFresh() {
    shards.selectiveShards = Set.of();
    writeForPeriods(60);
    int before = shards.collections("shard-1").size();
    writeForPeriods(40);
    assertThat(shards.collections("shard-1")).hasSize(before + 5);

    assertThat(top(OPEN).getTotalCount()).isEqualTo(100 + 100 * 20);
  }

  private void writeForPeriods(int periods) {
    for (int period = 0; period < periods; period++) {
      for (int i = 0; i < 20; i++) {
        shards.count(OPEN, "key-" + i, 1);
      }
      loop.advance(PERIOD);
      assertThat(collected.coverage().rangesIncluded()).isEqualTo(4);
    }
  }

  @Test
  void aRestoredNamespaceIsScannedUntilItsRankingsAreCollected() {
    shards.selectiveShards = Set.of();
    loop.advance(PERIOD);
    restoreWithTotal(42);

    assertThat(top(OPEN).getTotalCount()).isEqualTo(42);
    int scans = shards.queries();
    assertThat(top(OPEN).getTotalCount()).isEqualTo(42);
    assertThat(shards.queries()).isEqualTo(scans);
  }

  @Test
  void aCachedDefinitionDoesNotHideARestore() {
    shards.selectiveShards = Set.of();
    poll(OPEN);
    restoreWithTotal(42);
    loop.advance(PERIOD);

    assertThat(top(OPEN).getTotalCount()).isEqualTo(42);
  }

  @Test
  void readersOfDifferentSizesShareTheirRows() {
    poll(OPEN);
    QueryRequest.Builder request = QueryRequest.newBuilder().setRankKeys(true);
    request
        .getWindowBuilder()
        .setWindow(Window.WINDOW_HOUR)
        .setTime(ProtoTimes.timestamp(OPEN.startMillis()));
    QueryResponse first = queries.rerun(request.setK(3).build()).join();

    assertThat(queries.rerun(request.setK(5).build()).join().getTotal().getRowsCount())
        .isEqualTo(5);
    assertThat(queries.rerun(request.setK(3).build()).join().getTotal()).isSameAs(first.getTotal());
  }

  @Test
  void aCountGoesToItsOwner() {
    String owner =
        cluster.topology().ownerAddress("default", ByteString.copyFromUtf8("key-0").toByteArray());
    AtomicInteger lookups = new AtomicInteger();
    DirectMethods methods =
        DirectMethods.NONE.with(
            CounterServiceGrpc.getGetCountsMethod(),
            (request, deadline, cancelled) -> {
              lookups.incrementAndGet();
              return new CompletableFuture<>();
            });
    calls.addInProcessShard(
        Objects.requireNonNull(owner), new InProcessShard(methods, () -> true, loop, () -> loop));

    for (int i = 0; i < 4; i++) {
      var _ =
          queries.rerun(
              QueryRequest.newBuilder().addKeys(ByteString.copyFromUtf8("key-0")).build());
    }

    assertThat(lookups).hasValue(4);
  }

  @Test
  void aSlowQueryInvalidatesNoCachedScan() {
    poll(FINAL);
    int scans = shards.queries();

    delayMillis.set(6_000);
    top(FINAL);
    top(FINAL);

    assertThat(shards.queries()).isEqualTo(scans);
  }

  @Test
  void aWatcherThatThrowsFailsAlone() {
    QueryWatches watches = new QueryWatches(queries, loop);
    List<Throwable> failures = new ArrayList<>();
    AtomicLong results = new AtomicLong();
    Error bug = new NoClassDefFoundError("a bug");
    for (int i = 0; i < 2; i++) {
      watches.begin(
          QueryRequest.newBuilder().setRankKeys(true).build(),
          new QueryWatches.Watcher() {
            @Override
            public void onResult(QueryResponse result) {
              if (results.incrementAndGet() == 1) {
                throw bug;
              }
            }

            @Override
            public void failed(Throwable failure) {
              failures.add(failure);
            }
          });
    }

    loop.advance(PERIOD);

    assertThat(failures).containsExactly(bug);
    assertThat(results).hasValue(2);
  }

  private void restoreWithTotal(long total) {
    long uid = FakeShards.UID + 1;
    shards.count(new WindowKey(uid, OPEN.metric(), OPEN.level(), OPEN.startMillis()), "key", total);
    shards.define(
        NamespaceDefinition.newBuilder()
            .setName("default")
            .setUid(uid)
            .addMetrics(MetricDefinition.newBuilder().setName(OPEN.metric()))
            .build());
  }

  /** Queries for 3 s, as a watch does. */
  private void poll(WindowKey window) {
    for (int i = 0; i < 12; i++) {
      top(window);
    }
  }

  /** Runs a query, and lets one collection period pass. */
  private QueryResponse top(WindowKey window) {
    return top(window, QueryRequest.newBuilder());
  }

  private QueryResponse top(WindowKey window, QueryRequest.Builder request) {
    request
        .setRankKeys(true)
        .getWindowBuilder()
        .setWindow(Window.WINDOW_HOUR)
        .setTime(ProtoTimes.timestamp(window.startMillis()));
    CompletableFuture<QueryResponse> response = queries.rerun(request.build());
    loop.advance(PERIOD);
    assertThat(response).isDone();
    return response.join();
  }
}
