package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.NOW;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.UNOWNED;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.Status.Code;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.peer.Calls;

final class GetCountsTest {

  private static final ByteString NEVER_SEEN = key("default", 0, 9);
  private static final long HOUR_START = NOW - 30 * 60_000;
  private static final long HOUR = 3_600_000;
  private static final GetSourcePositionsRequest POSITIONS =
      GetSourcePositionsRequest.newBuilder().setSource("access.log").build();

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private CounterServiceBlockingStub counters;

  @BeforeEach
  void recordSome() {
    cluster = new ShardCluster(grpc);
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int rangeId = 0; rangeId < UNOWNED; rangeId++) {
      Increment.Builder increment =
          Increment.newBuilder().setKey(key(rangeId)).setMetric("clicks").setDelta(10 + rangeId);
      request.addIncrements(increment).addIncrements(increment.setEventTimeMillis(NOW - 2 * HOUR));
    }
    counters.record(request.build());
  }

  private static GetCountsRequest.Builder request(Window window, ByteString... keys) {
    return GetCountsRequest.newBuilder()
        .setMetric("clicks")
        .setWindow(WindowSelector.newBuilder().setWindow(window))
        .addAllKeys(List.of(keys));
  }

  private static KeyCount count(ByteString key, long count) {
    return KeyCount.newBuilder().setKey(key).setCount(count).build();
  }

  @Test
  void returnsCountsInRequestOrderAcrossOwners() {
    GetCountsRequest request =
        request(Window.WINDOW_ALL, key(2), NEVER_SEEN, key(0), key(1), key(2)).build();
    for (String shard : List.of(FIRST, SECOND)) {
      GetCountsResponse response =
          CounterServiceGrpc.newBlockingStub(cluster.channel(shard)).getCounts(request);
      assertThat(response.getCountsList())
          .containsExactly(
              count(key(2), 24),
              count(NEVER_SEEN, 0),
              count(key(0), 20),
              count(key(1), 22),
              count(key(2), 24));
      assertThat(response.getLabel())
          .isEqualTo(
              AnswerLabel.newBuilder()
                  .setWindow(Window.WINDOW_ALL)
                  .setAsOfTime(ProtoTimes.timestamp(NOW))
                  .setExact(true)
                  .setRangesTotal(3)
                  .setRangesIncluded(3)
                  .build());
    }
  }

  @Test
  void metadataReportsTheWindowAndItsFinality() {
    GetCountsRequest.Builder request = request(Window.WINDOW_HOUR, key(2));
    request.getWindowBuilder().setCurrent(true);
    GetCountsResponse current = counters.getCounts(request.build());
    assertThat(current.getCountsList()).containsExactly(count(key(2), 12));
    assertThat(current.getLabel().getStartTime()).isEqualTo(ProtoTimes.timestamp(HOUR_START));
    assertThat(current.getLabel().getEndTime()).isEqualTo(ProtoTimes.timestamp(HOUR_START + HOUR));
    assertThat(current.getLabel().getFinal()).isFalse();

    request.getWindowBuilder().setTime(ProtoTimes.timestamp(NOW - 2 * HOUR));
    GetCountsResponse past = counters.getCounts(request.build());
    assertThat(past.getCountsList()).containsExactly(count(key(2), 12));
    assertThat(past.getLabel().getFinal()).isTrue();
    assertThat(past.getLabel().getRevision()).isEqualTo(1);

    request.getWindowBuilder().clearAt();
    AnswerLabel latest = counters.getCounts(request.build()).getLabel();
    assertThat(latest.getStartTime()).isEqualTo(ProtoTimes.timestamp(HOUR_START - HOUR));
    assertThat(latest.getFinal()).isTrue();
  }

  @Test
  void includesRangesThatMoveInSuccession() throws Exception {
    CountDownLatch timers = cluster.holdTimers(FIRST);
    Future<GetCountsResponse> counts =
        CounterServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .getCounts(request(Window.WINDOW_ALL, key(UNOWNED), key(0)).build());

    cluster.assign(UNOWNED, SECOND);
    cluster.abandon(0);
    timers.countDown();

    assertThat(counts.get().getCountsList())
        .containsExactly(count(key(UNOWNED), 0), count(key(0), 20));
  }

  @Test
  void leavesAPausedOwnerWhenItDropsOut() throws Exception {
    CountDownLatch timers = cluster.holdTimers(FIRST);
    cluster.pause(SECOND);
    Future<GetCountsResponse> counts =
        CounterServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .getCounts(request(Window.WINDOW_ALL, key(2)).build());

    cluster.drop(SECOND);
    cluster.assign(2, FIRST);
    timers.countDown();

    assertThat(counts.get().getCountsList()).containsExactly(count(key(2), 24));
  }

  @Test
  void waitsForAMovingRange() throws Exception {
    CountDownLatch timers = cluster.holdTimers(FIRST);
    Future<GetSeriesResponse> series =
        CounterServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .getSeries(
                GetSeriesRequest.newBuilder()
                    .setKey(key(UNOWNED))
                    .setMetric("clicks")
                    .setStep(Window.WINDOW_HOUR)
                    .setStartTime(ProtoTimes.timestamp(HOUR_START))
                    .setEndTime(ProtoTimes.timestamp(HOUR_START + HOUR))
                    .build());
    Future<GetMetricStatsResponse> stats =
        AdminServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .getMetricStats(GetMetricStatsRequest.getDefaultInstance());

    cluster.assign(UNOWNED, SECOND);
    timers.countDown();

    assertThat(series.get().getLabel().getRangesIncluded()).isEqualTo(1);
    assertThat(stats.get().getRangesIncluded()).isEqualTo(4);
  }

  /** Range 0 is read at both of its owners, which must not make up for the unowned range. */
  @Test
  void aRangeThatMovesDuringAReadCountsOnce() throws Exception {
    CompletableFuture<Void> moved = new CompletableFuture<>();
    proxySecond(moved);
    Future<GetSourcePositionsResponse> positions =
        CounterServiceGrpc.newFutureStub(cluster.channel(FIRST)).getSourcePositions(POSITIONS);
    Future<GetMetricStatsResponse> stats =
        AdminServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .getMetricStats(GetMetricStatsRequest.getDefaultInstance());

    cluster.assign(0, SECOND);
    moved.complete(null);

    GetMetricStatsResponse sum = stats.get();
    assertSoftly(softly -> {
      softly.assertThat(sum.getRangesIncluded()).isEqualTo(3);
      softly.assertThat(sum.getMetrics(0).getHits()).isEqualTo(6);
      softly.assertThatThrownBy(positions::get).hasMessageContaining("only 3 of 4 ranges");
    });
  }

  /** Puts a proxy before the second shard that holds calls until {@code released} completes. */
  private void proxySecond(CompletableFuture<Void> released) {
    Channel second = cluster.channel(SECOND);
    cluster.unplug(SECOND);
    BindableService positions =
        new CounterServiceGrpc.CounterServiceImplBase() {
          @Override
          public void getSourcePositions(
              GetSourcePositionsRequest request, StreamObserver<GetSourcePositionsResponse> call) {
            Calls.respond(
                call,
                released.thenApply(ignored ->
                    CounterServiceGrpc.newBlockingStub(second).getSourcePositions(request)));
          }
        };
    BindableService stats =
        new AdminServiceGrpc.AdminServiceImplBase() {
          @Override
          public void getMetricStats(
              GetMetricStatsRequest request, StreamObserver<GetMetricStatsResponse> call) {
            Calls.respond(
                call,
                released.thenApply(
                    ignored -> AdminServiceGrpc.newBlockingStub(second).getMetricStats(request)));
          }
        };
    grpc.serve(cluster.address(SECOND), server -> server.addService(positions).addService(stats));
  }

  @Test
  void omitsKeysOfAMissingRangeAndReportsIt() {
    GetCountsRequest.Builder request = request(Window.WINDOW_ALL, key(UNOWNED), key(0), key(2));
    GetCountsResponse response = counters.getCounts(request.clone().setAllowPartial(true).build());
    assertThat(response.getCountsList()).containsExactly(count(key(0), 20), count(key(2), 24));
    assertThat(response.getLabel().getRangesTotal()).isEqualTo(3);
    assertThat(response.getLabel().getRangesIncluded()).isEqualTo(2);

    Throwable failure =
        assertRejected(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_INCOMPLETE,
            () -> counters.getCounts(request.build()));
    assertThat(Errors.retryDelayOf(failure)).isPresent();
  }

  @Test
  void aResultWithoutAnyRangeIsAnError() {
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        () -> counters.getCounts(request(Window.WINDOW_ALL, key(UNOWNED)).build()));

    IntStream.range(0, UNOWNED).forEach(cluster::abandon);
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_INCOMPLETE,
        () ->
            AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
                .getMetricStats(GetMetricStatsRequest.getDefaultInstance()));
  }

  @Test
  void treatsRangesOfAnUnresponsivePeerAsMissing() {
    cluster.unplug(SECOND);
    GetCountsResponse response =
        counters.getCounts(
            request(Window.WINDOW_ALL, key(2), key(0)).setAllowPartial(true).build());
    assertThat(response.getCountsList()).containsExactly(count(key(0), 20));
    assertThat(response.getLabel().getRangesIncluded()).isEqualTo(1);
  }

  @Test
  void servesReadsWithoutAZooKeeperSession() {
    cluster.connection(FIRST).suspend();
    cluster.outliveLeases();

    assertThat(counters.getCounts(request(Window.WINDOW_ALL, key(0)).build()).getCountsList())
        .containsExactly(count(key(0), 20));
  }

  @Test
  void rejectsInvalidRequests() {
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_SIZE,
        () -> counters.getCounts(request(Window.WINDOW_ALL).build()));
    Throwable badKey =
        assertRejected(
            Code.INVALID_ARGUMENT,
            ErrorReason.ERROR_REASON_BAD_KEY,
            () -> counters.getCounts(request(Window.WINDOW_ALL, key(0), ByteString.EMPTY).build()));
    assertThat(badKey).hasMessageContaining("keys[1]");
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_WINDOW,
        () -> counters.getCounts(request(Window.WINDOW_BUCKET, key(0)).build()));
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        () -> counters.getCounts(request(Window.WINDOW_ALL, key(0)).setMetric("absent").build()));
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
        () ->
            counters.getCounts(request(Window.WINDOW_ALL, key(0)).setNamespace("absent").build()));
  }
}
