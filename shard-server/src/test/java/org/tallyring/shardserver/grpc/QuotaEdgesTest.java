package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.NOW;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.Window;

/**
 * Quotas and the counts of spans, while keys and buckets expire and definitions change. The clock
 * starts on 2024-02-29 at 12:30, and the key is on another shard.
 */
final class QuotaEdgesTest {
  private static final ByteString KEY = ShardCluster.key("default", 2, 0);
  private static final ByteString OTHER = ShardCluster.key("default", 2, 1);
  private static final Duration DAY = Duration.ofDays(1);

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private ShardCluster cluster;
  private CounterServiceBlockingStub counters;
  private AdminServiceBlockingStub admin;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    cluster.assign(ShardCluster.UNOWNED, FIRST);
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
  }

  static Stream<Arguments> readQuotas() {
    LimitedDelta month = limit().setPer(Window.WINDOW_MONTH).build();
    LimitedDelta dates = between("2024-02-17", "2024-03-17");
    return Stream.of(
        Arguments.of(dates, 5, false),
        Arguments.of(dates, 5, true),
        Arguments.of(dates, 50, false),
        Arguments.of(month, 5, false),
        Arguments.of(LimitedDelta.newBuilder().addLimits(month).addLimits(dates).build(), 5, true));
  }

  @ParameterizedTest
  @MethodSource("readQuotas")
  void aKeyTtlDoesNotRefillAQuotaThatIsOnlyRead(LimitedDelta quota, long used, boolean readsFirst) {
    update(UpdateNamespaceRequest.newBuilder().setKeyTtlMillis(DAY.toMillis()));
    passDays(1);
    if (readsFirst) {
      assertThat(usage(quota)).isZero();
      record(click(KEY, used));
    } else {
      record(click(KEY, used));
      assertThat(usage(quota)).isEqualTo(used);
    }

    passDays(15);

    long applied = appliedRows();
    assertThat(usage(quota)).isEqualTo(used);
    assertThat(appliedRows()).as("only the first read of a period writes").isEqualTo(applied);
    passDays(18);
    assertThat(usage(limit().setPer(Window.WINDOW_ALL).build())).as("after the TTL").isZero();
  }

  static Stream<Arguments> raisedRetentions() {
    Retention days = Retention.newBuilder().setDayMillis(2 * DAY.toMillis()).build();
    Retention minutes = Retention.newBuilder().setMinuteMillis(3_600_000).build();
    return Stream.of(
        Arguments.of(days, between("2024-02-17", "2024-03-17"), false),
        Arguments.of(days, between("2024-02-01", "2024-03-01"), true),
        Arguments.of(days, between("2024-02-27", "2024-03-27"), true),
        Arguments.of(days, limit().setPer(Window.WINDOW_WEEK).build(), false),
        Arguments.of(days, limit().setPer(Window.WINDOW_MONTH).build(), true),
        Arguments.of(minutes, limit().setLastMillis(7_200_000).build(), false),
        Arguments.of(minutes, limit().setLastMillis(1_800_000).build(), true));
  }

  @ParameterizedTest
  @MethodSource("raisedRetentions")
  void aQuotaFailsIfItsCountsExpiredUnderAShorterRetention(
      Retention shorter, LimitedDelta quota, boolean retained) {
    update(
        UpdateNamespaceRequest.newBuilder()
            .setRetention(shorter.toBuilder().setHourMillis(2 * DAY.toMillis())));
    record(click(KEY, 1));
    update(
        UpdateNamespaceRequest.newBuilder()
            .setRetention(
                Retention.newBuilder()
                    .setMinuteMillis(DAY.toMillis())
                    .setDayMillis(400 * DAY.toMillis())));

    for (long delta : List.of(0L, 1L)) {
      RecordResponse response = decide(quota, delta);
      assertThat(List.of(response.getApplied(), response.getRejected()))
          .isEqualTo(retained ? List.of(1, 0) : List.of(0, 1));
      if (!retained) {
        assertThat(Errors.reasonOf(response.getError()))
            .isEqualTo(ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"60, 101", "1, 1"})
  void aSpanIsInexactWhileItsBucketsHaveIncrementsWithoutHits(int bucketSeconds, long count) {
    record(click(KEY, 100));
    cluster.pass(Duration.ofSeconds(5));
    record(click(OTHER, 1));
    swap(60, bucketSeconds);
    cluster.pass(Duration.ofSeconds(bucketSeconds == 60 ? 25 : 1));
    record(click(KEY, 1));

    assertLast(10, count, 100);
    cluster.pass(Duration.ofMinutes(1));
    record(click(KEY, 1));
    assertLast(10, 1, 0);
  }

  @Test
  void aSpanIsInexactBeyondTheHitsOfAShorterHorizon() {
    swap(10, 60);
    record(click(KEY, 100));
    cluster.pass(Duration.ofSeconds(1_830));
    record(click(KEY, 1));
    swap(3_600, 60);
    record(click(OTHER, 1));

    assertLast(1_810, 101, 100);
    assertLast(1_700, 1, 0);
  }

  @Test
  void aSpanExcludesAnEventUntilItsTime() {
    swap(60, 60);
    record(click(KEY, 1));
    record(click(KEY, 7).setEventTimeMillis(NOW + 30_000));

    assertLast(1, 1, 0);
    assertThat(usage(limit().setLastMillis(1_000).build())).isEqualTo(1);
    cluster.pass(Duration.ofSeconds(30));
    assertLast(1, 7, 0);
  }

  private void assertLast(int seconds, long count, long maxError) {
    GetCountsRequest.Builder request =
        GetCountsRequest.newBuilder().setMetric("clicks").addKeys(KEY);
    request.getWindowBuilder().getLastBuilder().setSeconds(seconds);
    GetCountsResponse response = counters.getCounts(request.build());
    assertThat(response.getCounts(0).getCount()).isEqualTo(count);
    assertThat(response.getLabel().getMaxError()).isEqualTo(maxError);
    assertThat(response.getLabel().getExact()).isEqualTo(maxError == 0);
  }

  private void swap(int horizonSeconds, int bucketSeconds) {
    SwapMetricRequest.Builder request =
        SwapMetricRequest.newBuilder().setNamespace("default").setDiscardCounts(true);
    request
        .getMetricBuilder()
        .setName("clicks")
        .getFixedWindowBuilder()
        .setHorizonMillis(1_000L * horizonSeconds)
        .setBucketMillis(1_000L * bucketSeconds);
    admin.swapMetric(request.build());
    cluster.tell();
  }

  private void update(UpdateNamespaceRequest.Builder request) {
    admin.updateNamespace(request.setNamespace("default").build());
    cluster.tell();
  }

  private long appliedRows() {
    return cluster
        .range(SECOND, 2)
        .read(engine -> engine.stats().increments())
        .thenApply(Objects::requireNonNull)
        .join();
  }

  private void passDays(int days) {
    for (int day = 0; day < days; day++) {
      cluster.pass(DAY);
      record(click(OTHER, 1));
    }
  }

  private static LimitedDelta.Builder limit() {
    return LimitedDelta.newBuilder().setMaximum(Amount.newBuilder().setInteger(20));
  }

  private static LimitedDelta between(String start, String end) {
    return limit().setStartDate(start).setEndDate(end).build();
  }

  private static Increment.Builder click(ByteString key, long delta) {
    return Increment.newBuilder().setKey(key).setMetric("clicks").setDelta(delta);
  }

  private void record(Increment.Builder increment) {
    counters.record(RecordRequest.newBuilder().addIncrements(increment).build());
  }

  private RecordResponse decide(LimitedDelta quota, long delta) {
    LimitedDelta.Builder limited =
        quota.toBuilder().setDelta(Amount.newBuilder().setInteger(delta));
    return counters.record(
        RecordRequest.newBuilder()
            .setOutcomesByRow(true)
            .addIncrements(click(KEY, 0).setLimited(limited))
            .build());
  }

  private long usage(LimitedDelta quota) {
    RecordResponse response = decide(quota, 0);
    assertThat(response.getApplied()).as("%s", response).isEqualTo(1);
    return response.getCounts(0).getCount();
  }
}
