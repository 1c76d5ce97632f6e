package org.tallyring.aggregator.collect;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.window.Intervals;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.call.DirectMethods;

final class ClusterScansTest {

  private static final InstantSource CLOCK = InstantSource.fixed(Instant.EPOCH);
  private static final WindowKey ALL = FakeShards.window(WindowLevel.ALL, 0);
  private static final int RANGES = 4;
  private static final int KEYS = 20;
  private static final Duration SHORT_DELAY = Duration.ofMillis(25);
  private static final ScanRequest SCAN_ALL_KEYS =
      ScanRequest.newBuilder()
          .setNamespace("default")
          .setRows(RowSelection.newBuilder().setK(KEYS))
          .setPlan(
              ScanPlan.newBuilder()
                  .setOutputs(1)
                  .setRankKeys(true)
                  .addColumns(ScanColumn.newBuilder().setMetric("clicks"))
                  .setPeriod(
                      Period.newBuilder()
                          .addAdded(Intervals.toProto(Interval.window(WindowLevel.ALL, 0)))))
          .build();

  private final CompletableFuture<Void> abandoned = new CompletableFuture<>();

  private final ManualEventLoop loop = new ManualEventLoop();
  private final FakeShards shards = new FakeShards(CLOCK, RANGES, "shard-1", "shard-2");
  private final FakeCluster cluster = new FakeCluster(shards, "shard-1", "shard-2");
  private final ShardCalls calls = new ShardCalls(cluster, loop);
  private final ClusterScans scans = new ClusterScans(cluster, calls, loop);

  @BeforeEach
  void seedCounts() {
    for (int i = 0; i < KEYS; i++) {
      shards.count(ALL, "key-" + i, 100 - i);
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void includesRangesThatMoveDuringTheScan() {
    shards.move(0, "nobody");
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);
    assertThat(result).isNotDone();

    shards.move(0, "shard-2");
    shards.move(1, "nobody");
    loop.advance(SHORT_DELAY);

    assertThat(result).isCompleted();
    assertThat(result.join().response().getRangesList()).hasSize(RANGES);
    assertThat(result.join().response().getGroups(0).getRowsList()).hasSize(KEYS);
  }

  private void overload(String shardId) {
    DirectMethods methods =
        DirectMethods.NONE.with(
            ScanServiceGrpc.getScanMethod(),
            (request, deadline, cancelled) -> {
              throw Errors.retryable(
                  Status.Code.RESOURCE_EXHAUSTED,
                  ErrorReason.ERROR_REASON_OVERLOADED,
                  "too many scans",
                  SHORT_DELAY);
            });
    calls.addInProcessShard(
        Objects.requireNonNull(cluster.topology().addresses().get(shardId)),
        new InProcessShard(methods, () -> true, loop, () -> loop));
  }

  @Test
  void anOverloadedShardFailsTheScanAtOnceWithItsRetryDelay() {
    shards.holdsScans = true;
    overload("shard-2");

    assertThat(
            scans
                .run(SCAN_ALL_KEYS, abandoned)
                .handle((none, failure) -> Errors.retryDelayOf(failure)))
        .isCompletedWithValue(Optional.of(SHORT_DELAY));
    assertThat(shards.scansCancelled).hasValue(1);
  }

  @Test
  void aShardThatIgnoresTheLevelsOfStepsFailsOnlyTheScansThatHaveThem() {
    calls.addInProcessShard(
        Objects.requireNonNull(cluster.topology().addresses().get("shard-1")),
        new InProcessShard(
            DirectMethods.NONE.with(
                ScanServiceGrpc.getScanMethod(),
                (request, deadline, cancelled) ->
                    CompletableFuture.completedFuture(
                        ScanResponse.newBuilder()
                            .addRanges(
                                RangeVersion.newBuilder().setEpoch(cluster.topology().epoch(0)))
                            .build())),
            () -> true,
            loop,
            () -> loop));
    ScanRequest.Builder request = SCAN_ALL_KEYS.toBuilder().addRanges(0);
    Period time = request.getPlan().getPeriod();
    request.getPlanBuilder().getColumnsBuilder(0).setLevel(true).setBaseline(time);
    assertThat(scans.run(request.build(), abandoned))
        .isCompletedWithValueMatching(ClusterScans.Result::isComplete);

    request.getPlanBuilder().addSlices(time).getColumnsBuilder(0).addSliceBaselines(time);
    assertThat(
            scans
                .run(request.build(), abandoned)
                .handle((none, failure) -> Errors.reasonOf(failure)))
        .isCompletedWithValue(ErrorReason.ERROR_REASON_UPGRADE_REQUIRED);
  }

  @Test
  void aNamedRangeIsReadOnlyAtItsOwner() {
    shards.pausedShard = "shard-2";

    assertThat(scans.run(SCAN_ALL_KEYS.toBuilder().addRanges(0).build(), abandoned))
        .isCompletedWithValueMatching(ClusterScans.Result::isComplete);
  }

  @Test
  void aNamedRangeIsFoundDespiteAStaleTopology() {
    shards.move(0, "shard-2");
    cluster.stop("shard-1");

    var result = scans.run(SCAN_ALL_KEYS.toBuilder().addRanges(0).build(), abandoned);
    loop.advance(ClusterScans.RETRY_DELAY);

    assertThat(result).isCompletedWithValueMatching(ClusterScans.Result::isComplete);
  }

  @Test
  void omitsARangeThatStaysUnowned() {
    shards.move(0, "nobody");
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);

    loop.advance(Duration.ofSeconds(1));

    assertThat(result).isCompleted();
    assertThat(result.join().response().getRangesList()).hasSize(RANGES - 1);
  }

  @Test
  void cancelsAnAbandonedScanOnEveryShard() {
    shards.holdsScans = true;
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);
    abandoned.complete(null);
    assertThat(shards.scansCancelled).hasValue(2);
    assertThat(result).isCompletedExceptionally();
  }

  @Test
  void waitsForASlowScanWhileItsShardRespondsToProbes() {
    shards.holdsScans = true;
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);
    loop.advance(ClusterScans.PROBE_PERIOD.multipliedBy(3));
    assertThat(result).isNotDone();

    shards.holdsProbes = true;
    loop.advance(ClusterScans.PROBE_PERIOD);

    assertThat(result)
        .succeedsWithin(Duration.ofSeconds(30))
        .extracting(ClusterScans.Result::isComplete)
        .isEqualTo(false);
  }

  @Test
  void readsTheRangesOfAPausedShardAtTheirNewOwner() {
    shards.pausedShard = "shard-2";
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);

    cluster.drop("shard-2");
    loop.advance(Duration.ofMillis(500));
    for (int range = 0; range < RANGES; range++) {
      if (!shards.topology().getRanges(range).getOwner().equals("shard-1")) {
        shards.move(range, "shard-1");
      }
    }
    cluster.publish();
    loop.advance(Duration.ofMillis(100));

    assertThat(result).isCompleted();
    assertThat(result.join().response().getGroups(0).getRowsList()).hasSize(KEYS);
  }

  @Test
  void discardsTheResponseOfAReplacedOwner() {
    shards.move(0, "shard-2");
    cluster.publish();
    shards.revert(0, "shard-1");

    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);
    loop.advance(Duration.ofSeconds(1));

    assertThat(result.join().response().getRangesList())
        .extracting(RangeVersion::getRangeId)
        .containsExactlyInAnyOrder(1, 2, 3);
  }

  @Test
  void doesNotWaitForTheRangesOfAnUnreachableShard() {
    cluster.stop("shard-2");
    CompletableFuture<ClusterScans.Result> result = scans.run(SCAN_ALL_KEYS, abandoned);

    loop.advance(ClusterScans.RETRY_DELAY);

    assertThat(result).isCompleted();
    assertThat(result.join().response().getRangesList()).hasSize(RANGES / 2);
  }
}
