package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.grpc.Context;
import io.grpc.Status.Code;
import io.grpc.internal.testing.StreamRecorder;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.WatchEventsRequest;

/** Limits of a namespace that is spread over two shards. */
final class NamespaceLimitsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;
  private CounterServiceBlockingStub counters;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
  }

  private void limit(NamespaceLimits.Builder limits) {
    admin.setNamespaceLimits(SetNamespaceLimitsRequest.newBuilder().setLimits(limits).build());
    cluster.tell();
  }

  private GetNamespaceUseResponse use() {
    return admin.getNamespaceUse(GetNamespaceUseRequest.getDefaultInstance());
  }

  private RecordResponse record(ByteString... keys) {
    return counters.record(
        RecordRequest.newBuilder()
            .setOutcomesByRow(true)
            .addAllIncrements(
                Stream.of(keys)
                    .map(key -> Increment.newBuilder().setKey(key).setMetric("clicks").build())
                    .toList())
            .build());
  }

  @Test
  void rejectsRowsOverTheRateLimitAsRetryable() {
    limit(NamespaceLimits.newBuilder().setMaxRate(1));
    // The quota refills in real time, so this overdraws it by a minute.
    assertThat(record(Collections.nCopies(61, key(0)).toArray(ByteString[]::new)).getApplied())
        .isEqualTo(61);

    // The other shard still has quota.
    RecordResponse answer = record(key(0), key(2));
    assertThat(answer.getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_LEFT_OUT, RowOutcome.ROW_OUTCOME_APPLIED);
    Throwable error = Errors.fromProto(answer.getError());
    assertThat(Errors.reasonOf(error)).isEqualTo(ErrorReason.ERROR_REASON_NAMESPACE_BUSY);
    assertThat(Errors.retryDelayOf(error)).isPresent();

    admin.setNamespaceLimits(SetNamespaceLimitsRequest.newBuilder().addRemoved("max_rate").build());
    cluster.tell();
    assertThat(record(key(0)).getApplied()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"max_memory: 1", "max_rate: 1"})
  void aRequestWithAnIdThatALimitRejectsIsNotInDoubt(String limits) throws ParseException {
    limit(TextFormat.parse(limits, NamespaceLimits.class).toBuilder());
    RecordRequest.Builder request = RecordRequest.newBuilder().setOutcomesByRow(true);
    // The rate limit is then overdrawn by a minute.
    for (int row = 0; row < 61; row++) {
      request.addIncrementsBuilder().setKey(key(0)).setMetric("clicks");
    }
    RecordRequest first = request.setRequestId(ShardCluster.session(1)).build();
    assertThat(counters.record(first).getApplied()).isEqualTo(61);

    AtomicInteger ids = new AtomicInteger(1);
    RecordResponse rejected =
        await()
            .until(
                () ->
                    counters.record(
                        request.setRequestId(ShardCluster.session(ids.incrementAndGet())).build()),
                RecordResponse::hasError);

    assertThat(Errors.reasonOf(rejected.getError()))
        .isEqualTo(ErrorReason.ERROR_REASON_NAMESPACE_BUSY);
    assertThat(rejected.getOutcomesList()).containsOnly(RowOutcome.ROW_OUTCOME_LEFT_OUT);
    assertThat(counters.record(first).getDuplicate()).isEqualTo(61);
  }

  @Test
  void usageIsIncompleteWhileARangeIsBetweenOwners() {
    record(key("default", 0, 0), key("default", 2, 0));
    assertThat(List.of(use().getShardsIncluded(), use().getShardsTotal())).containsExactly(2, 2);

    cluster.abandon(2);
    GetNamespaceUseResponse moving = use();
    assertThat(moving.getKeys()).isEqualTo(1);
    assertThat(moving.getShardsTotal() - moving.getShardsIncluded()).isEqualTo(1);

    cluster.assign(2, FIRST);
    assertThat(use().getKeys()).isEqualTo(2);
    assertThat(List.of(use().getShardsIncluded(), use().getShardsTotal())).containsExactly(2, 2);
  }

  @Test
  void keysOnAllShardsCountTowardsTheLimit() {
    limit(NamespaceLimits.newBuilder().setMaxKeys(3));
    record(key("default", 0, 0), key("default", 0, 1), key("default", 1, 0));

    // The other shard learns of them within a second.
    int[] taken = {0};
    await()
        .pollInterval(20, TimeUnit.MILLISECONDS)
        .until(() -> {
          RecordResponse answer = record(key("default", 2, taken[0]));
          taken[0] += (int) answer.getApplied();
          return answer.getReasonsList().contains(ErrorReason.ERROR_REASON_NAMESPACE_FULL);
        });
    assertThat(use().getKeys()).isEqualTo(3 + taken[0]);
    assertThat(use().getShardsIncluded()).isEqualTo(2);

    RecordResponse known = record(key("default", 0, 1), key("default", 0, 2));
    assertThat(known.getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_LEFT_OUT, RowOutcome.ROW_OUTCOME_REJECTED);
    assertThat(record(key("default", 0, 1)).getApplied()).isEqualTo(1);
  }

  @Test
  void rejectsWatchersOverTheLimitUntilOneLeaves() {
    limit(NamespaceLimits.newBuilder().setMaxWatchers(1));
    WatchEventsRequest request = WatchEventsRequest.newBuilder().setNamespace("default").build();
    Context.CancellableContext watching = Context.current().withCancellation();
    watching.run(() ->
        AdminServiceGrpc.newStub(cluster.channel(FIRST))
            .watchEvents(request, StreamRecorder.create()));
    await().until(() -> use().getWatchers() == 1);

    assertRejected(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_NAMESPACE_BUSY,
        () -> admin.watchEvents(request).next());
    watching.cancel(null);
    await().until(() -> use().getWatchers() == 0);
  }

  @Test
  void rejectsInvalidLimits() {
    for (long wrong : List.of(0L, -1L, Long.MAX_VALUE)) {
      assertThat(
              assertRejected(
                  Code.INVALID_ARGUMENT,
                  ErrorReason.ERROR_REASON_BAD_PARAMETER,
                  () -> limit(NamespaceLimits.newBuilder().setMaxKeys(wrong))))
          .hasMessageContaining("max_keys: " + wrong + " (expected: 1..");
    }
    assertThat(
            assertRejected(
                Code.INVALID_ARGUMENT,
                ErrorReason.ERROR_REASON_BAD_PARAMETER,
                () ->
                    admin.setNamespaceLimits(
                        SetNamespaceLimitsRequest.newBuilder().addRemoved("max_speed").build())))
        .hasMessageContaining("removed: max_speed (expected: max_rate, max_keys, ");
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
        () ->
            admin.setNamespaceLimits(
                SetNamespaceLimitsRequest.newBuilder().setNamespace("absent").build()));
  }
}
