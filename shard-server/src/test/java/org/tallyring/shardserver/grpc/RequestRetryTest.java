package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.NOW;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Partial requests, series of requests and ages, whose retries must not change what counts. */
final class RequestRetryTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private ShardCluster cluster;
  private CounterServiceBlockingStub counters;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
  }

  private static Increment.Builder increment(String metric, int range, long delta) {
    return Increment.newBuilder().setKey(key(range)).setMetric(metric).setDelta(delta);
  }

  private static RecordRequest.Builder request(long sequence, Increment.Builder... increments) {
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setRequestId(ShardCluster.session(1))
            .setSequence(sequence)
            .setPartial(true)
            .setMajorUnits(true);
    Stream.of(increments).forEach(request::addIncrements);
    return request;
  }

  /** For each increment, the reason of its failure, or else its outcome. */
  private List<String> record(RecordRequest.Builder request) {
    RecordResponse response = counters.record(request.build());
    return IntStream.range(0, response.getOutcomesCount())
        .mapToObj(row ->
            row < response.getReasonsCount() && response.getReasonsValue(row) != 0
                ? response.getReasons(row).name().replace("ERROR_REASON_", "")
                : response.getOutcomes(row).name().replace("ROW_OUTCOME_", ""))
        .toList();
  }

  private long count(String metric, int range, Window window) {
    return counters
        .getCounts(
            GetCountsRequest.newBuilder()
                .setMetric(metric)
                .setWindow(WindowSelector.newBuilder().setWindow(window).setCurrent(true))
                .addKeys(key(range))
                .build())
        .getCounts(0)
        .getCount();
  }

  private long count(String metric, int range) {
    return count(metric, range, Window.WINDOW_ALL);
  }

  private void createMetric(MetricDefinition.Builder metric) {
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .createMetric(
            CreateMetricRequest.newBuilder().setNamespace("default").setMetric(metric).build());
    cluster.tell();
  }

  @Test
  void aRetryRepeatsRejectionsWhoseCauseHasPassedEvenUnderAnotherOwner() {
    createMetric(MetricDefinition.newBuilder().setName("stock").setMinimum(0));
    RecordRequest.Builder request =
        request(
            0,
            increment("clicks", 0, 1),
            increment("revenue", 0, 5),
            increment("stock", 0, -1),
            increment("clicks", 0, 10).setEventTimeMillis(NOW),
            increment("clicks", 0, 1).setDecimalDelta("0.5"),
            increment("clicks", 2, 100));

    assertThat(record(request))
        .containsExactly(
            "APPLIED", "METRIC_NOT_FOUND", "BELOW_MINIMUM", "APPLIED", "BAD_DELTA", "APPLIED");
    createMetric(MetricDefinition.newBuilder().setName("revenue").setScale(2));
    record(request(0, increment("stock", 0, 7)).clearRequestId());
    cluster.abandon(0);
    cluster.assign(0, SECOND);

    assertThat(record(request))
        .containsExactly(
            "DUPLICATE",
            "METRIC_NOT_FOUND",
            "BELOW_MINIMUM",
            "DUPLICATE",
            "BAD_DELTA",
            "DUPLICATE");
    assertThat(
            List.of(count("clicks", 0), count("clicks", 2), count("revenue", 0), count("stock", 0)))
        .containsExactly(11L, 100L, 0L, 7L);
  }

  private static Increment.Builder order(int range, long revenue) {
    return Increment.newBuilder()
        .setKey(key(range))
        .putAmounts("clicks", Amount.newBuilder().setInteger(1).build())
        .putAmounts("revenue", Amount.newBuilder().setInteger(revenue).build());
  }

  /** An order is one row while its metric is missing, and then one per nonzero amount. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetryRejectsTheSameEventsAfterTheirMetricIsCreated(boolean returnsCounts) {
    RecordRequest.Builder request = request(0).setReturnCounts(returnsCounts);
    List<String> outcomes = new ArrayList<>();
    // The second range is on another shard.
    for (int range : List.of(0, 2)) {
      Stream.of(order(range, 5), order(range, 7), increment("clicks", range, 10), order(range, 0))
          .forEach(request::addIncrements);
      outcomes.addAll(
          List.of("METRIC_NOT_FOUND", "METRIC_NOT_FOUND", "APPLIED", "METRIC_NOT_FOUND"));
    }
    assertThat(record(request)).isEqualTo(outcomes);
    List<RowCount> counts = counters.record(request.build()).getCountsList();

    createMetric(MetricDefinition.newBuilder().setName("revenue"));
    cluster.abandon(0);
    cluster.assign(0, SECOND);

    outcomes.replaceAll(outcome -> outcome.replace("APPLIED", "DUPLICATE"));
    assertThat(record(request)).isEqualTo(outcomes);
    RecordResponse retry = counters.record(request.build());
    assertThat(retry.getCountsList()).isEqualTo(counts);
    assertThat(retry.getFailures(1).getMessage()).contains("metric: revenue");
    assertThat(List.of(count("clicks", 0), count("clicks", 2), count("revenue", 0)))
        .containsExactly(10L, 10L, 0L);
  }

  private void startWithRevenue() {
    cluster.assign(ShardCluster.UNOWNED, SECOND);
    createMetric(MetricDefinition.newBuilder().setName("revenue").setScale(2));
  }

  @Test
  void anOwnerRejectsAmountsThatALaggingShardConvertedWithAnotherScale() {
    startWithRevenue();
    cluster.followViews(SECOND);
    var admin = AdminServiceGrpc.newBlockingStub(cluster.channel(SECOND));
    admin.deleteMetric(
        DeleteMetricRequest.newBuilder().setNamespace("default").setMetric("revenue").build());
    admin.createMetric(
        CreateMetricRequest.newBuilder()
            .setNamespace("default")
            .setMetric(MetricDefinition.newBuilder().setName("revenue").setScale(4))
            .build());

    assertThat(record(request(1, increment("revenue", 2, 8), increment("clicks", 2, 1))))
        .containsExactly("METRIC_NOT_FOUND", "APPLIED");
    cluster.tell();
    assertThat(record(request(2, increment("revenue", 2, 8)))).containsExactly("APPLIED");
    assertThat(count("revenue", 2)).isEqualTo(80_000);
  }

  private void deleteRevenue() {
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .deleteMetric(
            DeleteMetricRequest.newBuilder().setNamespace("default").setMetric("revenue").build());
    cluster.tell();
  }

  private static RecordRequest.Builder plain(Increment.Builder... increments) {
    return request(0, increments).setPartial(false).setOutcomesByRow(true);
  }

  @Test
  void aRetryAfterAMetricIsDeletedReturnsTheFirstCounts() {
    startWithRevenue();
    RecordRequest.Builder request =
        request(
                0,
                order(0, 5),
                increment("clicks", 0, 10),
                increment("revenue", 0, 2),
                increment("typo", 0, 1))
            .setReturnCounts(true);
    assertThat(record(request))
        .containsExactly("APPLIED", "APPLIED", "APPLIED", "METRIC_NOT_FOUND");
    deleteRevenue();

    assertThat(record(request))
        .containsExactly("DUPLICATE", "DUPLICATE", "DUPLICATE", "METRIC_NOT_FOUND");
    assertThat(counters.record(request.build()).getCountsList().subList(1, 3))
        .containsExactly(
            RowCount.newBuilder().setCount(11).build(),
            RowCount.newBuilder().setCount(700).setScale(2).build());
    assertThat(count("clicks", 0)).isEqualTo(11);
  }

  @Test
  void anAmountOfZeroInADeletedMetricDoesNotTakeTheSequenceOfAnotherEvent() {
    startWithRevenue();
    RecordRequest.Builder request =
        request(
            0,
            order(0, 0).removeAmounts("clicks"),
            increment("clicks", 0, 5).setEventTimeMillis(NOW));
    assertThat(record(request)).containsExactly("APPLIED", "APPLIED");
    deleteRevenue();

    assertThat(record(request)).containsExactly("METRIC_NOT_FOUND", "DUPLICATE");
    assertThat(count("clicks", 0)).isEqualTo(5);
  }

  /** The first shard converts the request with a stale view, and the second reads the count. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aZeroIsRejectedIfItsMetricIsDeletedBeforeItsCountIsRead(boolean quota) {
    startWithRevenue();
    Increment.Builder zero = order(2, 0).removeAmounts("clicks");
    if (quota) {
      zero = increment("revenue", 2, 0);
      zero.getLimitedBuilder()
          .setPer(Window.WINDOW_DAY)
          .setMaximum(Amount.newBuilder().setInteger(1))
          .setDelta(Amount.newBuilder().setInteger(0));
    }
    RecordRequest.Builder request =
        request(0, zero, increment("clicks", 0, 5)).setReturnCounts(true);
    assertThat(record(request)).containsExactly("APPLIED", "APPLIED");
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .deleteMetric(
            DeleteMetricRequest.newBuilder().setNamespace("default").setMetric("revenue").build());
    cluster.connection(SECOND).releaseViews();

    RecordResponse during = counters.record(request.build());
    assertThat(record(request)).containsExactly("METRIC_NOT_FOUND", "DUPLICATE");
    cluster.tell();

    RecordResponse after = counters.record(request.build());
    assertThat(during.toBuilder().clearFailures().build())
        .isEqualTo(after.toBuilder().clearFailures().build());
  }

  @Test
  void aPlainRequestThatHasBecomeInvalidIsADuplicateOrInDoubt() {
    startWithRevenue();
    RecordRequest.Builder request = plain(increment("clicks", 0, 1), increment("revenue", 2, 1));
    assertThat(record(request)).containsExactly("APPLIED", "APPLIED");
    deleteRevenue();

    assertThat(record(request)).containsExactly("DUPLICATE", "DUPLICATE");
    RecordRequest another = request.clone().setRequestId(ShardCluster.session(2)).build();
    assertThat(counters.record(another).getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_LEFT_OUT, RowOutcome.ROW_OUTCOME_REJECTED);
    cluster.abandon(2);
    assertThat(
            counters
                .withDeadlineAfter(3, TimeUnit.SECONDS)
                .record(request.build())
                .getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_DUPLICATE, RowOutcome.ROW_OUTCOME_IN_DOUBT);
    assertThat(count("clicks", 0)).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQuotaDecisionRepeatsAfterAMetricIsDeleted(boolean partial) {
    startWithRevenue();
    Increment.Builder denied = increment("clicks", 0, 0);
    denied.getLimitedBuilder().setPer(Window.WINDOW_DAY).getMaximumBuilder().setInteger(1);
    RecordRequest.Builder request = plain(order(0, 5), denied).setPartial(partial);
    RecordResponse first = counters.record(request.build());
    deleteRevenue();

    assertThat(record(request)).containsExactly("DUPLICATE", "ABOVE_MAXIMUM");
    assertThat(counters.record(request.build()).getCountsList()).isEqualTo(first.getCountsList());
  }

  /** With a current view, a shard drops the replaced counts before the restore tells it to. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRequestIdSurvivesRestoresInPlace(boolean currentView) {
    startWithRevenue();
    RecordRequest.Builder request = request(0, increment("clicks", 0, 5), increment("typo", 0, 1));
    record(request);
    var admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    admin
        .createSnapshot(
            CreateSnapshotRequest.newBuilder().setNamespace("default").setName("s").build())
        .forEachRemaining(progress -> {});
    if (currentView) {
      cluster.followViews(FIRST);
    }
    for (int i = 0; i < 2; i++) {
      admin
          .restoreSnapshot(RestoreSnapshotRequest.newBuilder().setName("s").build())
          .forEachRemaining(progress -> {});
    }
    createMetric(MetricDefinition.newBuilder().setName("typo"));

    assertThat(record(request)).containsExactly("DUPLICATE", "METRIC_NOT_FOUND");
    assertThat(count("clicks", 0)).isEqualTo(5);
  }

  @Test
  void anAmountThatConvertsToThatOfAnotherRequestIsAConflict() {
    startWithRevenue();
    record(plain(increment("revenue", 0, 100)));

    assertThat(record(plain(increment("revenue", 0, 1)))).containsExactly("REQUEST_ID_CONFLICT");
  }

  private static Increment.Builder click(String eventId) {
    return increment("clicks", 0, 1).setEventId(ByteString.copyFromUtf8(eventId));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aShardsOwnRetryIsNoDuplicate(boolean blind) {
    record(request(0, click("old")));
    cluster.journals.failNextAppend(0, /* isInJournal= */ true);

    RecordRequest.Builder sent = request(1, click("new"), click("old"), click(""));
    assertThat(record(blind ? Marks.blind(sent.build()).toBuilder() : sent))
        .containsExactly("APPLIED", "DUPLICATE", "APPLIED");
    assertThat(count("clicks", 0)).isEqualTo(3);
  }

  @Test
  void anAggregatorsOwnRetryIsNoDuplicate() {
    record(request(0, click("old")));
    RecordRequest.Builder request = request(1, click("new"), click("old"), click(""));
    record(request);

    assertThat(record(Marks.resent(request.build()).toBuilder()))
        .containsExactly("APPLIED", "DUPLICATE", "APPLIED");
    assertThat(count("clicks", 0)).isEqualTo(3);
  }

  @Test
  void aRejectedEventLeavesItsOtherAmountsToLaterEvents() {
    createMetric(MetricDefinition.newBuilder().setName("a").setMinimum(0));
    createMetric(MetricDefinition.newBuilder().setName("b").setMinimum(0));
    record(request(0, increment("a", 0, 1)));

    assertThat(record(request(1, both(-1), increment("a", 0, -1))))
        .containsExactly("BELOW_MINIMUM", "APPLIED");
    assertThat(count("a", 0)).isZero();

    record(request(2, increment("a", 0, Long.MAX_VALUE - 1), increment("b", 0, Long.MAX_VALUE)));
    assertThat(record(request(3, both(1), increment("a", 0, 1))))
        .containsExactly("COUNT_OVERFLOW", "APPLIED");
    assertThat(count("a", 0)).isEqualTo(Long.MAX_VALUE);
  }

  private static Increment.Builder both(long delta) {
    Amount amount = Amount.newBuilder().setInteger(delta).build();
    return Increment.newBuilder().setKey(key(0)).putAmounts("a", amount).putAmounts("b", amount);
  }

  @Test
  void aFailedRequestCanBeRetriedAsAPartialOne() {
    createMetric(MetricDefinition.newBuilder().setName("stock").setMinimum(0));
    RecordRequest.Builder request =
        request(0, increment("clicks", 0, 1), increment("stock", 0, -1), increment("clicks", 2, 1));

    assertThat(record(request.setPartial(false).setOutcomesByRow(true)))
        .containsExactly("BELOW_MINIMUM", "BELOW_MINIMUM", "APPLIED");
    assertThat(record(request.setPartial(true)))
        .containsExactly("APPLIED", "BELOW_MINIMUM", "DUPLICATE");
    assertThat(List.of(count("clicks", 0), count("clicks", 2))).containsExactly(1L, 1L);
  }

  @Test
  void aRejectionIsNotRepeatedToOtherIncrementsWithTheSameRequestId() {
    record(request(0, increment("clicks", 0, 1), increment("typo", 0, 1)));

    assertThat(record(request(0, increment("clicks", 0, 5))))
        .containsExactly("REQUEST_ID_CONFLICT");
  }

  /** Each request skips some ranges, has one or two parts, and may have an invalid row. */
  @Test
  void eachRequestOfASeriesCountsOnceAndASupersededOneNever() {
    Random random = new Random(56);
    long[] expected = new long[ShardCluster.UNOWNED];
    List<RecordRequest.Builder> sent = new ArrayList<>();
    for (int sequence = 0; sequence < 60; sequence++) {
      RecordRequest.Builder request = request(sequence);
      List<String> outcomes = new ArrayList<>();
      for (int row = random.nextInt(3); row < 3; row++) {
        int range = random.nextInt(expected.length);
        boolean valid = random.nextInt(4) > 0;
        Increment.Builder increment = increment(valid ? "clicks" : "typo", range, 1);
        request.addIncrements(random.nextBoolean() ? increment.setEventTimeMillis(NOW) : increment);
        outcomes.add(valid ? "APPLIED" : "METRIC_NOT_FOUND");
        expected[range] += valid ? 1 : 0;
      }
      assertThat(record(request)).isEqualTo(outcomes);
      outcomes.replaceAll(outcome -> outcome.replace("APPLIED", "DUPLICATE"));
      assertThat(record(request)).isEqualTo(outcomes);
      sent.add(request);
      assertThat(record(sent.get(random.nextInt(sent.size())))).doesNotContain("APPLIED");
      if (sequence % 20 == 19) {
        cluster.abandon(0);
        cluster.assign(0, sequence % 40 == 19 ? SECOND : FIRST);
      }
    }

    assertThat(
            IntStream.range(0, expected.length)
                .mapToLong(range -> count("clicks", range))
                .toArray())
        .isEqualTo(expected);
  }

  @Test
  void anAgeMovesTheEventTimeButNotTheIdentityOfAnEventId() {
    Increment.Builder identified =
        increment("clicks", 0, 1).setEventId(ByteString.copyFromUtf8("order-1"));
    int hour = 3_600_000;

    assertThat(record(request(0, identified).setAgeMillis(hour))).containsExactly("APPLIED");
    assertThat(record(request(0, identified).setAgeMillis(2 * hour))).containsExactly("DUPLICATE");
    assertThat(record(request(1, identified))).containsExactly("DUPLICATE");
    assertThat(
            List.of(count("clicks", 0, Window.WINDOW_HOUR), count("clicks", 0, Window.WINDOW_DAY)))
        .containsExactly(0L, 1L);
  }

  @Test
  void theWaitForAnOwnerAddsToTheAge() throws Exception {
    int sinceTheHour = (int) (ShardCluster.NOW % 3_600_000);
    var waiting =
        CounterServiceGrpc.newFutureStub(counters.getChannel())
            .record(
                request(0, increment("clicks", ShardCluster.UNOWNED, 1))
                    .setAgeMillis(sinceTheHour)
                    .build());
    // Requests start in order, so the first has then found no owner.
    record(request(0, increment("clicks", 0, 1)).setRequestId(ShardCluster.session(2)));

    cluster.assign(ShardCluster.UNOWNED, FIRST);

    assertThat(waiting.get().getApplied()).isEqualTo(1);
    assertThat(count("clicks", ShardCluster.UNOWNED, Window.WINDOW_HOUR)).isZero();
    assertThat(count("clicks", ShardCluster.UNOWNED, Window.WINDOW_DAY)).isEqualTo(1);
  }
}
