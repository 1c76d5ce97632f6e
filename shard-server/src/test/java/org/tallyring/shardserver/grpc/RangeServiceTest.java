package org.tallyring.shardserver.grpc;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.Interval;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.QueryCountsRequest;
import org.tallyring.proto.internal.v1.QueryCountsResponse;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeRevision;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceBlockingStub;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceFutureStub;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc.ScanServiceBlockingStub;
import org.tallyring.proto.internal.v1.UsualScoring;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.strategy.MorrisScale;
import org.tallyring.topology.window.WindowLevel;

final class RangeServiceTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private RangeServiceBlockingStub ranges;
  private ScanServiceBlockingStub scans;

  @BeforeEach
  void recordSome() {
    cluster = new ShardCluster(grpc);
    ranges = RangeServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    scans = ScanServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int n = 0; n < 3; n++) {
      request.addIncrements(
          Increment.newBuilder().setKey(key("default", 0, n)).setMetric("clicks").setDelta(10 + n));
    }
    request.addIncrements(Increment.newBuilder().setKey(key(2)).setMetric("clicks"));
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST)).record(request.build());
  }

  private static final Interval ALL = Interval.newBuilder().setBucket(Window.WINDOW_ALL).build();

  /** Ranks the keys of all time by the first metric, and includes the others. */
  private static ScanRequest.Builder topK(int k, String... metrics) {
    ScanRequest.Builder request = ScanRequest.newBuilder().setNamespace("default");
    request.getRowsBuilder().setK(k);
    ScanPlan.Builder plan = request.getPlanBuilder().setRankKeys(true).setOutputs(metrics.length);
    plan.getPeriodBuilder().addAdded(ALL);
    for (String metric : metrics) {
      plan.addColumnsBuilder().setMetric(metric);
    }
    return request;
  }

  /** Looks up the first key of range 0, as the first round of a rank query does. */
  private static ScanRequest lookup(String metric) {
    ScanRequest.Builder request = topK(1, metric);
    request.getPlanBuilder().addKeys(key(0));
    return request.addRanges(0).build();
  }

  private static List<KeyRow> rows(ScanResponse response) {
    return response.getGroups(0).getRowsList();
  }

  @Test
  void aCollectorGetsEveryRangeServedHereAndRankingsOnlyOnce() {
    CollectTopKResponse first =
        ranges.collectTopK(CollectTopKRequest.newBuilder().setSelective(true).build());
    assertThat(first.getShardId()).isEqualTo(FIRST);
    List<RangeVersion> versions =
        first.getRangesList().stream().map(CollectedRange::getVersion).toList();
    assertThat(versions).extracting(RangeVersion::getRangeId).containsExactlyInAnyOrder(0, 1);
    assertThat(rankings(first)).extracting(RangeRanking::getRangeId).containsOnly(0);
    assertThat(rankings(first))
        .extracting(RangeRanking::getWindow)
        .containsExactlyInAnyOrder(
            Window.WINDOW_HOUR, Window.WINDOW_DAY, Window.WINDOW_MONTH, Window.WINDOW_ALL);

    CollectTopKResponse second =
        ranges.collectTopK(
            CollectTopKRequest.newBuilder().setSelective(true).addAllKnown(versions).build());
    assertThat(second.getRangesCount()).isEqualTo(2);
    assertThat(rankings(second)).isEmpty();
  }

  /** An aggregator treats an epoch older than the topology's as stale. */
  @Test
  void collectsAReadOnlyRangeAtItsReadEpoch() {
    long epoch = cluster.range(FIRST, 0).epoch();
    cluster.journals.setWithoutBookies(true);
    cluster.journals.failNextAppend(0, false);
    RecordRequest lost =
        RecordRequest.newBuilder()
            .addIncrements(Increment.newBuilder().setKey(key(0)).setMetric("clicks"))
            .build();
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_IN_DOUBT,
        () -> CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST)).record(lost));
    await("the next ownership term, which has no epoch yet")
        .until(() -> cluster.range(FIRST, 0).epoch() == 0);

    assertThat(
            ranges
                .collectTopK(CollectTopKRequest.newBuilder().setSelective(true).build())
                .getRangesList())
        .extracting(CollectedRange::getVersion)
        .extracting(RangeVersion::getRangeId, RangeVersion::getEpoch)
        .contains(tuple(0, epoch));
    assertThat(scans.scan(topK(10, "clicks").build()).getRangesList())
        .extracting(RangeVersion::getRangeId, RangeVersion::getEpoch)
        .contains(tuple(0, epoch));
  }

  @Test
  void resendsAllRankingsAfterAnEpochChange() {
    RangeVersion other =
        RangeVersion.newBuilder().setRangeId(0).setEpoch(9).setVersion(1000).build();
    assertThat(
            rankings(
                ranges.collectTopK(
                    CollectTopKRequest.newBuilder().setSelective(true).addKnown(other).build())))
        .hasSize(4);
  }

  @Test
  void longPollReturnsOnAChange() throws Exception {
    CollectTopKRequest.Builder longPoll =
        CollectTopKRequest.newBuilder().setSelective(true).setPatienceMillis(10_000);
    CollectTopKResponse first = ranges.collectTopK(longPoll.build());
    assertThat(rankings(first)).as("nothing is known, so there is no waiting").isNotEmpty();
    first.getRangesList().forEach(range -> longPoll.addKnown(range.getVersion()));
    RangeServiceFutureStub async = RangeServiceGrpc.newFutureStub(cluster.channel(FIRST));
    // A poll returns early until the last write is published. This one waits for that.
    assertThat(rankings(ranges.collectTopK(longPoll.clone().setPatienceMillis(300).build())))
        .isEmpty();
    Future<CollectTopKResponse> response = async.collectTopK(longPoll.build());
    assertThat(response.isDone()).isFalse();

    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder().setKey(key("default", 0, 1)).setMetric("clicks"))
                .build());

    // Less than the poll's own timeout, which would also return the change.
    assertThat(response.get(5, SECONDS).getRangesCount()).isEqualTo(2);
  }

  @Test
  void longPollSeesChangesAfterAnIdlePeriod() {
    CollectTopKRequest.Builder longPoll =
        CollectTopKRequest.newBuilder().setSelective(true).setPatienceMillis(300);
    ranges
        .collectTopK(longPoll.build())
        .getRangesList()
        .forEach(range -> longPoll.addKnown(range.getVersion()));
    for (int poll = 0; poll < 3; poll++) {
      assertThat(rankings(ranges.collectTopK(longPoll.build()))).isEmpty();
    }

    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder().setKey(key("default", 0, 1)).setMetric("clicks"))
                .build());
    // The minimum interval between ranking rebuilds.
    cluster.pass(Duration.ofSeconds(1));

    // Wait until the change notification has passed, because it would end a long poll early.
    await()
        .pollDelay(Duration.ofMillis(300))
        .untilAsserted(
            () -> assertThat(rankings(ranges.collectTopK(longPoll.build()))).isNotEmpty());
  }

  @Test
  void rankingsCarryTheirBuildTime() {
    assertThat(publicationTimes()).containsOnly(ShardCluster.NOW);

    cluster.pass(Duration.ofMillis(199));
    assertThat(publicationTimes()).as("not rebuilt").containsOnly(ShardCluster.NOW);

    cluster.pass(Duration.ofMillis(1));
    assertThat(publicationTimes())
        .as("rebuilt without changes")
        .containsOnly(ShardCluster.NOW + 200);
  }

  private List<Long> publicationTimes() {
    return ranges
        .collectTopK(CollectTopKRequest.newBuilder().setSelective(true).build())
        .getRangesList()
        .stream()
        .map(CollectedRange::getPublishedAtMillis)
        .toList();
  }

  @Test
  void anHourThatOpensWhileIdleIncludesFutureDatedIncrements() {
    long nextHour = ShardCluster.NOW + Duration.ofMinutes(30).toMillis();
    cluster.pass(Duration.ofMinutes(30).minusSeconds(1));
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder()
                        .setKey(key(0))
                        .setMetric("clicks")
                        .setEventTimeMillis(nextHour))
                .build());
    CollectTopKRequest.Builder longPoll =
        CollectTopKRequest.newBuilder().setSelective(true).setPatienceMillis(250);
    ranges
        .collectTopK(longPoll.build())
        .getRangesList()
        .forEach(range -> longPoll.addKnown(range.getVersion()));
    for (int poll = 0; poll < 2; poll++) {
      assertThat(rankings(ranges.collectTopK(longPoll.build()))).isEmpty();
    }

    cluster.pass(Duration.ofSeconds(1));

    assertThat(rankings(ranges.collectTopK(longPoll.build())))
        .extracting(RangeRanking::getStartMillis)
        .containsExactly(nextHour);
  }

  private static List<RangeRanking> rankings(CollectTopKResponse response) {
    return response.getRangesList().stream()
        .flatMap(range -> range.getRankingsList().stream())
        .toList();
  }

  @Test
  void mergesTheRankingsOfItsRangesInDescendingOrder() {
    ScanResponse response = scans.scan(topK(2, "clicks").build());
    assertThat(response.getRangesList())
        .extracting(RangeVersion::getRangeId, RangeVersion::getEpoch)
        .containsExactlyInAnyOrder(tuple(0, 1L), tuple(1, 1L));
    assertThat(rows(response))
        .extracting(KeyRow::getKey, KeyRow::getValue)
        .containsExactly(tuple(key("default", 0, 2), 12L), tuple(key("default", 0, 1), 11L));
  }

  @Test
  void omitsCountsOfRemoteRanges() {
    QueryCountsResponse response =
        ranges.queryCounts(
            QueryCountsRequest.newBuilder()
                .setNamespace("default")
                .setMetric("clicks")
                .setInterval(ALL)
                .addKeys(key(2))
                .addKeys(key(0))
                .build());
    assertThat(response.getCountsList())
        .containsExactly(KeyCount.newBuilder().setKey(key(0)).setCount(10).build());
    assertThat(response.getRangesList()).containsExactly(RangeRevision.getDefaultInstance());
  }

  @Test
  void rejectsInvalidQueries() {
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        () -> scans.scan(topK(1).build()));
    ScanRequest.Builder unknownBucket = topK(1, "clicks");
    unknownBucket.getPlanBuilder().getPeriodBuilder().getAddedBuilder(0).setBucketValue(99);
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_WINDOW,
        () -> scans.scan(unknownBucket.build()));
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        () -> scans.scan(topK(1, "absent").build()));
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_SIZE,
        () -> ranges.queryCounts(QueryCountsRequest.getDefaultInstance()));
  }

  @Test
  void servesLaterPagesFromTheOriginalShardAfterAMove() {
    ScanResponse first = scans.scan(topK(1, "clicks").setPinId(17).addRanges(0).build());
    assertThat(rows(first)).extracting(KeyRow::getValue).containsExactly(12L);
    ScanRequest.Builder next = topK(5, "clicks").setPinId(17).setPinned(true).addRanges(0);
    next.getRowsBuilder().setAfter(rows(first).get(0));

    cluster.assign(0, ShardCluster.SECOND);
    record("clicks");

    ScanResponse rest = scans.scan(next.build());
    assertThat(rest.getRangesList()).isEqualTo(first.getRangesList());
    assertThat(rows(rest)).extracting(KeyRow::getValue).containsExactly(11L, 10L);
    ScanServiceBlockingStub newOwner =
        ScanServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.SECOND));
    assertThat(newOwner.scan(next.build()).getRangesList()).isEmpty();
    assertThat(scans.scan(next.setPinId(18).clearRanges().build()).getRangesList()).isEmpty();
  }

  @Test
  void pinsTheRankingOfNamedKeysButNeverReusesItForAFirstPage() {
    ScanRequest.Builder start = topK(1, "clicks").setPinId(17).addRanges(0);
    start.getPlanBuilder().addKeys(key(0)).addKeys(key("default", 0, 2));
    ScanRequest.Builder next = start.clone().setPinned(true);
    next.getRowsBuilder().setAfter(rows(scans.scan(start.build())).get(0));

    record("clicks", "clicks", "clicks");

    assertThat(rows(scans.scan(start.setPinId(19).build())))
        .extracting(KeyRow::getValue)
        .containsExactly(13L);
    assertThat(rows(scans.scan(next.build()))).extracting(KeyRow::getValue).containsExactly(10L);
  }

  @Test
  void lookupsPagesAndIncludedMetricsReportCountQuality() {
    define(
        MetricDefinition.newBuilder().setName("clicks"),
        MetricDefinition.newBuilder().setName("guesses").setMorris(Morris.getDefaultInstance()));
    record("guesses", "clicks");
    double error = new MorrisScale(MorrisScale.DEFAULT_BASE).standardError();

    assertThat(rows(scans.scan(lookup("guesses"))))
        .extracting(KeyRow::getValue)
        .containsExactly(1L);
    assertThat(scans.scan(lookup("clicks")).getQuality())
        .isEqualTo(CountQuality.getDefaultInstance());
    assertThat(
            List.of(
                lookup("guesses"),
                topK(5, "guesses").setPinId(17).build(),
                topK(5, "clicks", "guesses").build()))
        .extracting(request -> scans.scan(request).getQuality().getStandardError())
        .containsOnly(error);
  }

  @Test
  void rejectsAConditionOnHeavyHittersButIncludesTheirCounts() {
    define(
        MetricDefinition.newBuilder().setName("clicks"),
        MetricDefinition.newBuilder()
            .setName("hot")
            .setHeavyHitters(HeavyHitters.getDefaultInstance()));
    record("hot", "clicks");
    ScanRequest.Builder request = topK(5, "clicks", "hot");
    assertThat(rows(scans.scan(request.build())))
        .filteredOn(row -> row.getCounts(1) == 1)
        .extracting(KeyRow::getKey)
        .containsExactly(key(0));

    request
        .getPlanBuilder()
        .addConditionsBuilder()
        .setColumn(1)
        .setFilter(FilterText.parse("hot<1").get(0));
    assertRejected(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_BAD_STRATEGY,
        () -> scans.scan(request.build()));
  }

  @Test
  void includedMetricsMustAlsoBeRetained() {
    define(
        MetricDefinition.newBuilder().setName("clicks"),
        MetricDefinition.newBuilder()
            .setName("recent")
            .setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(60_000)));
    record("recent", "clicks");
    long start = WindowLevel.DAY.start(ShardCluster.NOW);
    ScanRequest.Builder day = topK(1, "clicks");
    day.getPlanBuilder().setPeriod(period(Window.WINDOW_DAY, start, WindowLevel.DAY.end(start)));
    assertThat(scans.scan(day.build()).getNotKeptList()).isEmpty();

    day.getPlanBuilder().setOutputs(2).addColumnsBuilder().setMetric("recent");
    ScanResponse mixed = scans.scan(day.build());

    assertThat(mixed.getNotKeptList()).extracting(KeptFrom::getRangeId).contains(0);
    assertThat(mixed.getRangesList()).extracting(RangeVersion::getRangeId).doesNotContain(0);
  }

  @Test
  void growthReportsRetentionOfTheHourAndTheBaseline() {
    define(
        MetricDefinition.newBuilder()
            .setName("recent")
            .setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(2_400_000)));
    record("recent");
    long hour = WindowLevel.HOUR.start(ShardCluster.NOW);
    ScanRequest.Builder growth = topK(1, "recent", "recent");
    ScanPlan.Builder plan =
        growth.getPlanBuilder().setPeriod(period(Window.WINDOW_HOUR, hour, hour + 3_600_000));
    plan.getColumnsBuilder(1).setBaseline(period(Window.WINDOW_MINUTE, hour - 3_600_000, hour));
    plan.getScoringBuilder()
        .addAllColumns(List.of(0, 1, 1))
        .setBaselineMillis(3_600_000)
        .setUsual(UsualScoring.newBuilder().addNoise(0));

    assertThat(scans.scan(growth.build()).getNotKeptList())
        .filteredOn(kept -> kept.getRangeId() == 0)
        .extracting(KeptFrom::getBucket, KeptFrom::getKeptFromMillis)
        .contains(
            tuple(Window.WINDOW_MINUTE, ShardCluster.NOW - 2_400_000 - 300_000),
            tuple(Window.WINDOW_HOUR, hour));
  }

  private static Period.Builder period(Window bucket, long startMillis, long endMillis) {
    return Period.newBuilder()
        .addAdded(
            Interval.newBuilder()
                .setBucket(bucket)
                .setStartMillis(startMillis)
                .setEndMillis(endMillis));
  }

  private void define(MetricDefinition.Builder... metrics) {
    NamespaceDefinition.Builder definition =
        ShardCluster.DEFAULT.toBuilder().setRevision(1).clearMetrics();
    for (MetricDefinition.Builder metric : metrics) {
      definition.addMetrics(metric);
    }
    cluster.coordination.namespaces().tamper(definition.getName(), before -> definition.build());
  }

  private void record(String... metrics) {
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (String metric : metrics) {
      request.addIncrements(Increment.newBuilder().setKey(key(0)).setMetric(metric));
    }
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST)).record(request.build());
  }

  /** Simulates a process pause during a read, in which another owner may have counted more. */
  @Test
  void omitsARangeThatWasClaimedDuringTheRead() throws Exception {
    CountDownLatch untilTheLeaseHasEnded = new CountDownLatch(1);
    cluster
        .range(FIRST, 0)
        .read(engine -> Uninterruptibles.awaitUninterruptibly(untilTheLeaseHasEnded, 20, SECONDS));
    RangeServiceFutureStub calls = RangeServiceGrpc.newFutureStub(cluster.channel(FIRST));
    var collected = calls.collectTopK(CollectTopKRequest.newBuilder().setSelective(true).build());
    var scanned =
        ScanServiceGrpc.newFutureStub(cluster.channel(FIRST)).scan(topK(1, "clicks").build());
    cluster.claimDuringPause(0);
    untilTheLeaseHasEnded.countDown();

    assertThat(collected.get(20, SECONDS).getRangesList())
        .extracting(range -> range.getVersion().getRangeId())
        .containsExactly(1);
    assertThat(scanned.get(20, SECONDS).getRangesList())
        .extracting(RangeVersion::getRangeId)
        .containsExactly(1);
  }
}
