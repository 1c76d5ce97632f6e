package org.tallyring.aggregator.collect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Status.Code;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.merge.MergedTopK;
import org.tallyring.aggregator.merge.RangeMerge;
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.call.DirectMethods;

final class CollectorTest {

  private static final Instant NOW = Instant.parse("2026-01-15T10:30:00Z");
  private static final WindowKey ALL = FakeShards.window(WindowLevel.ALL, 0);
  private static final int RANGES = 4;

  /** The K-th highest count in {@link #collectWithAFloor}. */
  private static final long FLOOR = 10 + 2 * OpenRankings.K;

  private final ManualEventLoop loop = new ManualEventLoop();
  private final InstantSource clock = () -> NOW.plusNanos(loop.nanoTime());
  private final FakeShards shards = new FakeShards(clock, RANGES, "shard-1", "shard-2");
  private final FakeCluster cluster = new FakeCluster(shards, "shard-1", "shard-2");

  /** The number of readings of the rankings' clock up to the one that throws. */
  private final AtomicInteger readingsUntilBug = new AtomicInteger();

  private final CollectedRankings collected =
      new CollectedRankings(() -> {
        if (readingsUntilBug.decrementAndGet() == 0) {
          throw new NoClassDefFoundError("a bug");
        }
        return loop.nanoTime();
      });
  private final OpenRankings rankings = new OpenRankings(collected);
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final ShardCalls calls = new ShardCalls(cluster, loop);
  private final Collector collector =
      new Collector(
          cluster,
          calls,
          collected,
          rankings,
          new CollectorMetrics(registry, collected, clock),
          loop);

  @BeforeEach
  void seedCounts() {
    for (int i = 0; i < 20; i++) {
      shards.count(ALL, "key-" + i, 100 - i);
    }
  }

  @AfterEach
  void close() {
    collector.close();
    cluster.close();
  }

  @Test
  void theFirstCollectionCoversEveryRange() {
    assertThat(collector.complete()).isNotDone();

    collector.start();

    assertThat(collector.complete()).isCompleted();
    assertThat(collected.coverage()).isEqualTo(new Coverage(RANGES, RANGES, NOW.toEpochMilli()));
    assertThat(top(3)).containsExactly("key-0=100", "key-1=99", "key-2=98");
  }

  @Test
  void collectsANewCountWithinOnePeriod() {
    collector.start();
    shards.count(ALL, "key-19", 1000);
    assertThat(top(1)).containsExactly("key-0=100");

    loop.advance(Collector.PERIOD);

    assertThat(top(2)).containsExactly("key-19=1081", "key-0=100");
    assertThat(collected.coverage().asOfMillis())
        .isEqualTo(NOW.plus(Collector.PERIOD).toEpochMilli());
  }

  @Test
  void theFirstQueryAfterUnreadPollsWaitsForACollection() {
    collector.start();
    loop.advance(RankingDemand.LIFETIME.plus(Collector.UNREAD_PERIOD.multipliedBy(2)));
    assertThat(shards.collections("shard-1").getLast().getUnread()).isTrue();
    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(collector.quietNanos()).isNegative();
    shards.count(ALL, "key-19", 1000);

    assertThat(collector.catchUp()).isCompleted();

    assertThat(shards.collections("shard-1").getLast().getUnread()).isFalse();
    assertThat(top(1)).containsExactly("key-19=1081");
  }

  @Test
  void aQueryDuringAnUnreadPollWaitsForTheNextOne() {
    List<CompletableFuture<CollectTopKResponse>> polls = new ArrayList<>();
    collector.start();
    loop.advance(RankingDemand.LIFETIME.plus(Collector.UNREAD_PERIOD));
    addInProcessShard(
        "shard-2",
        request -> {
          polls.add(new CompletableFuture<>());
          return polls.getLast();
        });
    CollectTopKResponse response =
        shards.collect("shard-2", CollectTopKRequest.getDefaultInstance());
    while (polls.isEmpty()) {
      loop.advance(Collector.PERIOD);
    }

    CompletableFuture<Void> query = collector.catchUp();
    polls.get(0).complete(response);
    assertThat(query).isNotDone();
    polls.get(1).complete(response);

    assertThat(query).isCompleted();
  }

  @Test
  void pollsAgainAfterAnErrorInAnyStepOfACall() {
    collector.start();
    for (int reading = 1; reading <= 20; reading++) {
      for (int i = 0; i < 20; i++) {
        shards.count(ALL, "key-" + i, 1);
      }
      readingsUntilBug.set(reading);
      // The manual loop passes on what a real one logs.
      var _ = catchThrowable(() -> loop.advance(Collector.PERIOD));
      readingsUntilBug.set(0);
      loop.advance(Collector.UNREAD_PERIOD.plus(Collector.PERIOD));

      int added = reading;
      assertThat(top(20))
          .isEqualTo(
              IntStream.range(0, 20).mapToObj(i -> "key-" + i + "=" + (100 - i + added)).toList());
    }
  }

  @Test
  void dropsThePublicationsOfAReplacedCluster() {
    shards.move(shards.rangeOf("key-0"), "shard-1");
    collector.start();
    FakeShards restored = new FakeShards(clock, RANGES / 2, "shard-1");
    restored.count(ALL, "key-0", 7);

    collected.observe(TopologySnapshot.of(restored.topology()));
    collected.accept(
        "shard-1",
        List.of(),
        Set.of(),
        restored.collect("shard-1", CollectTopKRequest.getDefaultInstance()));

    assertThat(collected.coverage()).isEqualTo(new Coverage(2, 2, NOW.toEpochMilli()));
    assertThat(top(1)).containsExactly("key-0=7");
  }

  @Test
  void dropsTheRankingsThatAShardReplaces() {
    collector.start();
    for (String shard : List.of("shard-1", "shard-2")) {
      var response = shards.collect(shard, CollectTopKRequest.getDefaultInstance()).toBuilder();
      response.getRangesBuilderList().forEach(each -> each.clearRankings().setReplacesKnown(true));
      collected.accept(shard, collected.known(shard), Set.of(), response.build());
    }

    assertThat(top(1)).isEmpty();
  }

  @Test
  void requestsOnlyChangedRankings() {
    collector.start();
    loop.advance(Collector.PERIOD);

    List<RangeVersion> known = shards.collections("shard-1").get(1).getKnownList();
    assertThat(known).hasSize(2).allSatisfy(v -> assertThat(v.getVersion()).isPositive());
    assertThat(shards.collect("shard-1", shards.collections("shard-1").get(1)).getRangesList())
        .allSatisfy(range -> assertThat(range.getRankingsList()).isEmpty());
    assertThat(top(3)).containsExactly("key-0=100", "key-1=99", "key-2=98");
  }

  @Test
  void longPollsAShardThatHadNoChanges() {
    collector.start();
    loop.advance(Collector.PERIOD);
    loop.advance(Collector.PERIOD);
    shards.count(ALL, "key-19", 1000);
    loop.advance(Collector.PERIOD);
    loop.advance(Collector.PERIOD);

    int longPollMillis = Math.toIntExact(Collector.LONG_POLL_WAIT.toMillis());
    String busy = shards.rangeOf("key-19") % 2 == 0 ? "shard-1" : "shard-2";
    assertThat(shards.collections(busy))
        .extracting(CollectTopKRequest::getPatienceMillis)
        .containsExactly(0, 0, longPollMillis, longPollMillis, 0);
  }

  @Test
  void refreshesOnlyAChangedRangeInFullAndOnlyOnce() {
    collector.start();
    loop.advance(Collector.PERIOD);
    shards.count(ALL, "key-19", 1);
    loop.advance(CollectedRankings.REFRESH_PERIOD.multipliedBy(3));

    assertThat(
            Stream.of("shard-1", "shard-2").flatMap(id -> shards.collections(id).stream().skip(1)))
        .filteredOn(request -> request.getKnownCount() < 2)
        .extracting(CollectTopKRequest::getKnownCount)
        .containsExactly(1);
    assertThat(top(1)).containsExactly("key-0=100");
  }

  @Test
  void anIdleClusterCausesNoMerges() {
    collector.start();
    MergedTopK merged = rankings.read(ALL).topK();

    loop.advance(CollectedRankings.REFRESH_PERIOD.multipliedBy(3));

    assertThat(rankings.read(ALL).topK()).isSameAs(merged);
  }

  @Test
  void retainsTheRankingOfAMovedRangeUntilItsNewOwnerIsPolled() {
    collector.start();
    int range = shards.rangeOf("key-0");
    String newOwner = range % 2 == 0 ? "shard-2" : "shard-1";

    shards.move(range, newOwner);
    shards.count(ALL, "key-0", 1);
    collected.observe(TopologySnapshot.of(shards.topology()));

    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(top(1)).containsExactly("key-0=100");

    loop.advance(Collector.PERIOD);

    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(top(1)).containsExactly("key-0=101");
  }

  @Test
  void dropsAnUnownedRangeAfterMaxAge() {
    collector.start();
    shards.move(shards.rangeOf("key-0"), "nobody");

    loop.advance(CollectedRankings.MAX_AGE);
    assertThat(top(1)).containsExactly("key-0=100");
    assertThat(collected.coverage().isComplete()).isTrue();

    loop.advance(Duration.ofMillis(1));
    assertThat(top(20)).doesNotContain("key-0=100");
    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES - 1);
  }

  @Test
  void acceptsAnOwnerThatIsNewerThanTheTopology() {
    collector.start();
    int range = shards.rangeOf("key-0");
    shards.move(range, range % 2 == 0 ? "shard-2" : "shard-1");
    shards.count(ALL, "key-0", 1);

    loop.advance(Collector.PERIOD);

    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(top(1)).containsExactly("key-0=101");
  }

  @Test
  void usesTheLastPublicationOfADeadShardUntilMaxAge() {
    collector.start();
    cluster.stop("shard-2");
    shards.leave("shard-2");
    cluster.publish();

    loop.advance(CollectedRankings.MAX_AGE);
    assertThat(collected.coverage().isComplete()).isTrue();

    loop.advance(Duration.ofMillis(1));
    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES / 2);
  }

  @Test
  void dropsTheRangesOfAnUnreachableShardAfterMaxAge() {
    collector.start();
    cluster.stop("shard-2");

    loop.advance(CollectedRankings.MAX_AGE);
    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES);

    loop.advance(Duration.ofMillis(1));
    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES / 2);
    assertThat(cluster.doubts()).isPositive();
    assertThat(registry.get("tallyring.collection.ranges.included").gauge().value())
        .isEqualTo(RANGES / 2);
  }

  @Test
  void countsOwnershipChanges() {
    collector.start();
    long before = collected.ownershipChanges();
    loop.advance(Collector.PERIOD.multipliedBy(4));
    assertThat(collected.ownershipChanges()).isEqualTo(before);

    shards.move(0, "shard-2");
    loop.advance(Collector.PERIOD);

    assertThat(collected.ownershipChanges()).isGreaterThan(before);
  }

  @Test
  void lateCorrectionsAreSummedOverRanges() {
    collector.start();
    assertThat(collected.lateCorrections(RankingKey.of(ALL))).hasValue(0);

    shards.correct(FakeShards.window(WindowLevel.HOUR, 0), "key-0", 1);
    shards.correct(FakeShards.window(WindowLevel.HOUR, 0), "key-1", 1);
    shards.correct(FakeShards.window(WindowLevel.HOUR, 0), "key-2", 1);
    loop.advance(Collector.PERIOD);

    assertThat(collected.lateCorrections(RankingKey.of(ALL))).hasValue(3);
  }

  @Test
  void selectsOnlyTheMostQueriedRankingsAtTheLimit() {
    RankingDemand demand = collected.demand();
    demand.recordQuery(RankingKey.of(ALL));
    for (int i = 0; i < RankingDemand.MIN_QUERIES; i++) {
      loop.advance(RankingDemand.BURST);
      for (int uid = 0; uid < 10_000; uid++) {
        demand.recordQuery(new RankingKey(uid, ALL.metric(), ALL.level()));
      }
    }

    assertThat(demand.select()).hasSize(RankingDemand.MAX_SELECTED).contains(RankingKey.of(ALL));
  }

  @Test
  void theFloorOmitsKeysThatCannotReachTheGlobalTopK() {
    for (int i = 0; i < 3 * OpenRankings.K; i++) {
      shards.count(ALL, "item-" + i, 10 + i);
    }
    collector.start();
    shards.count(ALL, "item-0", 10_000);

    loop.advance(Collector.PERIOD);

    List<CollectTopKRequest> requests = shards.collections("shard-1");
    assertThat(requests.get(0).getFloorsList()).isEmpty();
    assertThat(requests.get(1).getFloors(0).getCount()).isEqualTo(10 + 2 * OpenRankings.K);
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();
    assertThat(rankings.read(ALL).topK().ranking().size()).isEqualTo(OpenRankings.K);
    assertThat(top(2)).containsExactly("item-0=10010", "item-2999=3009");
    int rows = collected.read(ALL).parts().stream().mapToInt(part -> part.ranking().size()).sum();
    // Only the range of item-0 changed, so only it was sent again, with the floor.
    assertThat(rows).isLessThan(RANGES * OpenRankings.K);
  }

  @Test
  void halvesTheFloorWhenCountsFallBelowIt() {
    collectWithAFloor();
    countAllItems(-9);

    loop.advance(Collector.PERIOD);

    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isFalse();
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K - 9)).isTrue();

    countInEveryRange();
    loop.advance(Collector.PERIOD);

    assertThat(shards.collections("shard-1").get(3).getFloors(0).getCount()).isEqualTo(FLOOR / 2);
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();
  }

  @Test
  void halvesAnUnreachedFloorUntilItIsRemoved() {
    collectWithAFloor();
    for (int i = 0; i < 3 * OpenRankings.K; i++) {
      shards.count(ALL, "item-" + i, -10 - i);
    }
    int halvings = 64 - Long.numberOfLeadingZeros(FLOOR);
    for (int i = 0; i < halvings + 2; i++) {
      countInEveryRange();
      loop.advance(Collector.PERIOD);
      rankings.read(ALL);
    }

    List<CollectTopKRequest> requests = shards.collections("shard-1");
    assertThat(requests.get(halvings + 2).getFloors(0).getCount()).isEqualTo(1);
    assertThat(requests.get(halvings + 3).getFloorsList()).isEmpty();
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();
  }

  @Test
  void updatesTheFloorOfAnUnqueriedWindowPeriodically() {
    collectWithAFloor();
    countAllItems(5);

    loop.advance(Collector.PERIOD.multipliedBy(OpenRankings.FLOOR_REFRESH_ROUNDS - 2));

    assertThat(shards.collections("shard-1").stream().skip(1))
        .extracting(request -> request.getFloors(0).getCount())
        .endsWith(FLOOR, FLOOR + 5);
  }

  @Test
  void lowersAnUnreachedFloorWithoutQueries() {
    collectWithAFloor();
    for (int i = 0; i < 3 * OpenRankings.K; i++) {
      shards.count(ALL, "item-" + i, -10 - i);
    }
    int halvings = 64 - Long.numberOfLeadingZeros(FLOOR);
    for (int i = 0; i < halvings + OpenRankings.FLOOR_REFRESH_ROUNDS; i++) {
      countInEveryRange();
      loop.advance(Collector.PERIOD);
    }

    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();
  }

  @Test
  void aRangeMoveDoesNotLowerTheFloor() {
    collectWithAFloor();
    shards.move(0, "shard-2");
    collected.observe(TopologySnapshot.of(shards.topology()));
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();

    countInEveryRange();
    loop.advance(Collector.PERIOD);

    assertThat(shards.collections("shard-1").get(2).getFloors(0).getCount()).isEqualTo(FLOOR);
    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(rankings.read(ALL).topK().holds(OpenRankings.K)).isTrue();
  }

  /** Collects 3 * K keys twice, the second time with a floor. */
  private void collectWithAFloor() {
    for (int i = 0; i < 3 * OpenRankings.K; i++) {
      shards.count(ALL, "item-" + i, 10 + i);
    }
    collector.start();
    countInEveryRange();
    loop.advance(Collector.PERIOD);
    assertThat(shards.collections("shard-1").get(1).getFloors(0).getCount()).isEqualTo(FLOOR);
  }

  /** Changes every range, because shards send only changed rankings. */
  private void countInEveryRange() {
    for (int i = 0; i < 20; i++) {
      shards.count(ALL, "key-" + i, 1);
    }
  }

  private void countAllItems(long delta) {
    for (int i = 0; i < 3 * OpenRankings.K; i++) {
      shards.count(ALL, "item-" + i, delta);
    }
  }

  @Test
  void reusesAMergeUntilAPartChanges() {
    collector.start();
    MergedTopK first = rankings.read(ALL).topK();
    loop.advance(Collector.PERIOD);
    assertThat(rankings.read(ALL).topK()).isSameAs(first);

    shards.count(ALL, "key-0", 1);
    loop.advance(Collector.PERIOD);

    assertThat(rankings.read(ALL).topK()).isNotSameAs(first);
    assertThat(rankings.read(ALL).topK().ranking().count(0)).isEqualTo(101);
  }

  @Test
  void eagerlyMergesOnlyRecentlyQueriedWindows() {
    collector.start();
    rankings.read(ALL);
    shards.count(ALL, "key-0", 1);
    loop.advance(Collector.PERIOD);
    assertThat(rankings.isCurrent(ALL)).as("queried in the round before").isTrue();

    shards.count(ALL, "key-0", 1);
    loop.advance(Collector.PERIOD);
    assertThat(rankings.isCurrent(ALL)).as("queried two rounds ago").isFalse();
    assertThat(rankings.read(ALL).topK().ranking().count(0)).isEqualTo(102);
  }

  @Test
  void onlyTheLastResponsesOfARoundTriggerAMerge() {
    List.of("shard-3", "shard-4").forEach(cluster::start);
    cluster.publish();
    for (int range = 0; range < RANGES; range++) {
      shards.move(range, "shard-" + (range + 1));
    }
    collector.start();
    List<Runnable> responses = new ArrayList<>();
    cluster
        .topology()
        .addresses()
        .forEach((id, address) ->
            addInProcessShard(
                id,
                request ->
                    CompletableFuture.supplyAsync(
                        () -> shards.collect(id, request), responses::add)));
    rankings.read(ALL);
    loop.advance(Collector.PERIOD);

    List<Boolean> merged = new ArrayList<>();
    for (Runnable response : responses) {
      response.run();
      loop.runAll();
      merged.add(rankings.isCurrent(ALL));
    }

    assertThat(merged).containsExactly(false, true, true, true);
  }

  @Test
  void aMovePollsOnlyTheNewOwner() {
    collector.start();

    shards.move(0, "shard-2");
    cluster.publish();

    assertThat(shards.collections("shard-1")).hasSize(1);
    assertThat(shards.collections("shard-2")).hasSize(2);
  }

  @Test
  void aCachedMergeExpiresWhenCollectionStops() {
    collector.start();
    collector.close();
    loop.advance(CollectedRankings.MAX_AGE);
    assertThat(rankings.read(ALL).coverage().isComplete()).isTrue();

    loop.advance(Duration.ofMillis(1));

    assertThat(rankings.read(ALL).coverage().rangesIncluded()).isZero();
  }

  @Test
  void pollsAnInProcessShardWithoutGrpc() {
    collector.start();
    addInProcessShard("shard-2", request -> completedFuture(shards.collect("shard-2", request)));
    cluster.stop("shard-2");
    countInEveryRange();

    loop.advance(CollectedRankings.MAX_AGE.multipliedBy(2));

    assertThat(collected.coverage().isComplete()).isTrue();
    assertThat(top(20))
        .isEqualTo(IntStream.range(0, 20).mapToObj(i -> "key-" + i + "=" + (101 - i)).toList());
  }

  @Test
  void pollsAnInProcessShardAgainAfterATimeout() {
    collector.start();
    addInProcessShard("shard-2", request -> new CompletableFuture<>());
    loop.advance(CollectedRankings.MAX_AGE.plus(Collector.PERIOD));
    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES / 2);

    addInProcessShard("shard-2", request -> completedFuture(shards.collect("shard-2", request)));
    loop.advance(CollectedRankings.MAX_AGE);

    assertThat(collected.coverage().isComplete()).isTrue();
  }

  @Test
  void omitsTheRangesOfAnInProcessShardThatThrows() {
    collector.start();
    addInProcessShard(
        "shard-2",
        request -> {
          throw Errors.of(Code.UNAVAILABLE, ErrorReason.ERROR_REASON_NO_SESSION, "session: LOST");
        });

    loop.advance(CollectedRankings.MAX_AGE.plus(Collector.PERIOD));

    assertThat(collected.coverage().rangesIncluded()).isEqualTo(RANGES / 2);
  }

  private void addInProcessShard(
      String shardId, Function<CollectTopKRequest, CompletableFuture<CollectTopKResponse>> shard) {
    calls.addInProcessShard(
        requireNonNull(cluster.topology().addresses().get(shardId)),
        new InProcessShard(
            DirectMethods.NONE.with(
                RangeServiceGrpc.getCollectTopKMethod(),
                (request, deadline, cancelled) -> shard.apply(request)),
            () -> true,
            loop,
            () -> loop));
  }

  @Test
  void stopsPollingAfterClose() {
    collector.start();
    collector.close();
    int before = shards.collections("shard-1").size();

    loop.advance(Collector.PERIOD.multipliedBy(3));

    assertThat(shards.collections("shard-1")).hasSize(before);
  }

  private List<String> top(int k) {
    MergedTopK merged = RangeMerge.merge(collected.read(ALL).parts(), k);
    return IntStream.range(0, merged.ranking().size())
        .mapToObj(i -> new String(merged.ranking().key(i), UTF_8) + "=" + merged.ranking().count(i))
        .toList();
  }
}
