package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.UNOWNED;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import com.google.rpc.BadRequest;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.internal.testing.StreamRecorder;
import io.grpc.protobuf.StatusProto;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.hash.KeyHash;

final class RecordTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private CounterServiceBlockingStub counters;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
  }

  private static Increment increment(ByteString key) {
    return Increment.newBuilder().setKey(key).setMetric("clicks").build();
  }

  private static RecordRequest request(ByteString requestId, Increment... increments) {
    return RecordRequest.newBuilder()
        .setRequestId(requestId)
        .addAllIncrements(List.of(increments))
        .build();
  }

  private int entries() {
    int sum = 0;
    for (int rangeId = 0; rangeId < ShardCluster.TABLE.rangeCount(); rangeId++) {
      sum += cluster.journals.entryCount(rangeId);
    }
    return sum;
  }

  @Test
  void anyShardAcceptsAnyKeysAndDeduplicatesRetries() {
    RecordRequest request =
        request(
            ShardCluster.session(1),
            increment(key(0)),
            increment(key(2)),
            increment(key(1)),
            increment(key(2)));
    assertThat(counters.record(request))
        .isEqualTo(RecordResponse.newBuilder().setApplied(4).build());
    CounterServiceBlockingStub second = CounterServiceGrpc.newBlockingStub(cluster.channel(SECOND));
    assertThat(second.record(request))
        .isEqualTo(RecordResponse.newBuilder().setDuplicate(4).build());
    assertThat(entries()).isEqualTo(3);
  }

  @Test
  void forwardingLeavesAPausedOwnerWhenItDropsOut() throws Exception {
    cluster.pause(SECOND);
    Future<RecordResponse> response =
        CounterServiceGrpc.newFutureStub(cluster.channel(FIRST))
            .record(request(ShardCluster.session(1), increment(key(2))));

    cluster.drop(SECOND);
    cluster.assign(2, FIRST);

    assertThat(response.get()).isEqualTo(RecordResponse.newBuilder().setApplied(1).build());
  }

  @Test
  void withoutARequestIdEachCallCounts() {
    RecordRequest request = request(ByteString.EMPTY, increment(key(0)));
    assertThat(counters.record(request).getApplied()).isEqualTo(1);
    assertThat(counters.record(request).getApplied()).isEqualTo(1);
    assertThat(entries()).isEqualTo(2);
  }

  @Test
  void aReusedRequestIdConflictsInRangesThatSawIt() {
    counters.record(request(ShardCluster.session(1), increment(key(0)), increment(key(2))));

    RecordResponse response =
        counters.record(
            request(
                    ShardCluster.session(1),
                    increment(key(0)),
                    increment(key(1)),
                    increment(key(2)))
                .toBuilder()
                .setOutcomesByRow(true)
                .build());

    assertThat(response.getOutcomesList())
        .containsExactly(
            RowOutcome.ROW_OUTCOME_REJECTED,
            RowOutcome.ROW_OUTCOME_APPLIED,
            RowOutcome.ROW_OUTCOME_REJECTED);
    assertThat(response.getReasons(2)).isEqualTo(ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT);
    assertThat(response.getError().getCode()).isEqualTo(Code.ALREADY_EXISTS.value());
  }

  @Test
  void aRequestIdBelongsToItsNamespace() {
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .createNamespace(
            CreateNamespaceRequest.newBuilder()
                .setNamespace(NamespaceDefinition.newBuilder().setName("other"))
                .build());
    // Both requests go to one range.
    ByteString shared =
        IntStream.range(0, 1_000)
            .mapToObj(i -> ByteString.copyFromUtf8("k" + i))
            .filter(key ->
                Stream.of("default", "other")
                    .allMatch(name ->
                        ShardCluster.TABLE.rangeOf(new KeyHash(name).hash(key.toByteArray())) == 0))
            .findFirst()
            .orElseThrow();
    RecordRequest first = request(ShardCluster.session(1), increment(shared));
    RecordRequest second = first.toBuilder().setNamespace("other").build();

    assertThat(counters.record(first).getApplied()).isEqualTo(1);
    assertThat(counters.record(second).getApplied()).isEqualTo(1);
    assertThat(counters.record(second).getDuplicate()).isEqualTo(1);
    assertThat(counters.record(first).getDuplicate()).isEqualTo(1);
  }

  @Test
  void reportsAnInvalidIncrementByIndexAndRecordsNothing() throws Exception {
    Throwable failure =
        assertRejected(
            Code.INVALID_ARGUMENT,
            ErrorReason.ERROR_REASON_BAD_DELTA,
            () ->
                counters.record(
                    request(
                        ByteString.EMPTY,
                        increment(key(2)),
                        increment(key(0)),
                        increment(key(2)).toBuilder().setDelta(0).build())));
    assertThat(failure).hasMessageContaining("delta: 0 (expected: ");
    assertThat(StatusProto.fromThrowable(failure).getDetails(1).unpack(BadRequest.class))
        .extracting(bad -> bad.getFieldViolations(0).getField())
        .isEqualTo("increments[2].delta");
    assertThat(entries()).isZero();
  }

  @Test
  void reportsAnOverflowingIncrementByIndex() {
    Increment largest = increment(key(2)).toBuilder().setDelta(Long.MAX_VALUE).build();
    counters.record(request(ByteString.EMPTY, largest));
    Throwable failure =
        assertRejected(
            Code.OUT_OF_RANGE,
            ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
            () -> counters.record(request(ByteString.EMPTY, increment(key(0)), increment(key(2)))));
    assertThat(failure).hasMessageContaining("increments[1].delta: ");
  }

  @Test
  void theTextOfAUuidIsTheSameRequestIdAsItsBytes() {
    ByteString text = ByteString.copyFromUtf8("123E4567-e89b-42d3-a456-426614174000");
    ByteString bytes = ByteString.fromHex("123e4567e89b42d3a456426614174000");

    assertThat(counters.record(request(text, increment(key(0)))).getApplied()).isEqualTo(1);
    assertThat(counters.record(request(text, increment(key(0)))).getDuplicate()).isEqualTo(1);
    assertThat(counters.record(request(bytes, increment(key(0)))).getDuplicate()).isEqualTo(1);
  }

  @Test
  void aQuotaNeedsNoDelta() {
    Increment.Builder limited = increment(key(0)).toBuilder().clearDelta();
    limited.getLimitedBuilder().setPer(Window.WINDOW_ALL).getMaximumBuilder().setInteger(1);
    RecordRequest request = request(ByteString.EMPTY, limited.build());

    assertThat(counters.record(request).getCounts(0).getCount()).isEqualTo(1);
    assertRejected(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_ABOVE_MAXIMUM,
        () -> counters.record(request));
  }

  @Test
  void rejectsARetryThatNamesAnotherCluster() {
    RecordRequest first = request(ByteString.copyFromUtf8("sent before this"), increment(key(0)));
    assertRejected(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_SESSION_EXPIRED,
        () -> counters.record(first.toBuilder().setClusterId("replaced").build()));

    String id =
        TopologyServiceGrpc.newBlockingStub(counters.getChannel())
            .getTopology(GetTopologyRequest.getDefaultInstance())
            .getTopology()
            .getClusterId();
    assertThat(counters.record(first.toBuilder().setClusterId(id).build()).getApplied())
        .isEqualTo(1);
  }

  @Test
  void rejectsInvalidRequests() {
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_SIZE,
        () -> counters.record(RecordRequest.getDefaultInstance()));
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_SESSION,
        () -> counters.record(request(ByteString.copyFromUtf8("short"), increment(key(0)))));
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        () ->
            counters.record(
                request(
                    ByteString.EMPTY, increment(key(0)).toBuilder().setMetric("absent").build())));
    assertRejected(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
        () ->
            counters.record(
                request(ByteString.EMPTY, increment(key(0))).toBuilder()
                    .setNamespace("absent")
                    .build()));
    assertThat(entries()).isZero();
  }

  @Test
  void waitsForAnOwnerUntilTheDeadline() throws Exception {
    StreamRecorder<RecordResponse> waiting = StreamRecorder.create();
    CounterServiceGrpc.newStub(cluster.channel(FIRST))
        .record(request(ByteString.EMPTY, increment(key(UNOWNED))), waiting);
    assertThat(waiting.getValues()).isEmpty();
    cluster.assign(UNOWNED, SECOND);

    assertThat(waiting.awaitCompletion((int) Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(waiting.getError()).isNull();
    assertThat(waiting.getValues())
        .containsExactly(RecordResponse.newBuilder().setApplied(1).build());
  }

  @Test
  void rejectsCallsOverTheByteLimitWithARetryDelayUntilThereIsRoom() {
    ShardCluster small =
        new ShardCluster(grpc, new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, 50_000));
    Increment[] many = new Increment[1_000];
    Arrays.fill(many, increment(key(0)));
    RecordRequest request = request(ByteString.EMPTY, many);
    StreamRecorder<RecordResponse> held = StreamRecorder.create();
    small.journals.holdAcks(0);
    List<StatusRuntimeException> refused = new ArrayList<>();
    CounterServiceGrpc.newStub(small.channel(FIRST)).record(request, held);
    for (int i = 0; refused.isEmpty() && i < 100; i++) {
      StreamRecorder<RecordResponse> more = StreamRecorder.create();
      CounterServiceGrpc.newStub(small.channel(FIRST)).record(request, more);
      if (more.getError() instanceof StatusRuntimeException refusal) {
        refused.add(refusal);
      }
    }

    assertThat(refused).hasSize(1);
    assertThat(refused.get(0).getStatus().getCode()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(Errors.reasonOf(refused.get(0))).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    assertThat(Errors.retryDelayOf(refused.get(0))).isPresent();
    await().until(() -> small.journals.entryCount(0) > 0);
    small.journals.releaseAcks(0);
    await().until(() -> !held.getValues().isEmpty());
    await()
        .ignoreException(StatusRuntimeException.class)
        .until(() ->
            CounterServiceGrpc.newBlockingStub(small.channel(FIRST)).record(request).getApplied()
                == many.length);
  }

  private static Increment event(ByteString key, String id, long delta) {
    return increment(key).toBuilder()
        .setEventId(ByteString.copyFromUtf8(id))
        .setDelta(delta)
        .build();
  }

  private static RecordSummary summaryOf(Throwable failure) throws Exception {
    Status status = Objects.requireNonNull(StatusProto.fromThrowable(failure));
    return status.getDetails(status.getDetailsCount() - 1).unpack(RecordSummary.class);
  }

  private static RecordRequest byRow(RecordRequest request) {
    return request.toBuilder().setOutcomesByRow(true).build();
  }

  /** Rows 1 and 3 belong to the range that rejects row 1; the other rows belong to other ranges. */
  private static RecordRequest contradicted(ByteString requestId) {
    return request(
        requestId,
        increment(key(0)),
        event(key(2), "known", 7),
        increment(key(1)),
        increment(key("default", 2, 1)));
  }

  @Test
  void anErrorReportsCountedRowsConsistentlyAcrossRetries() throws Exception {
    counters.record(request(ByteString.EMPTY, event(key(2), "known", 1)));
    RecordRequest request = contradicted(ShardCluster.session(7));

    for (boolean repeated : List.of(false, true)) {
      RecordSummary summary =
          summaryOf(
              assertRejected(
                  Code.ALREADY_EXISTS,
                  ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT,
                  () -> counters.record(request)));
      assertThat(summary.getApplied()).isEqualTo(repeated ? 0 : 2);
      assertThat(summary.getDuplicate()).isEqualTo(repeated ? 2 : 0);
      assertThat(summary.getRejected()).isEqualTo(1);
      assertThat(summary.getLeftOut()).isEqualTo(1);
      assertThat(summary.getInDoubt()).isZero();
      assertThat(BitSet.valueOf(summary.getCountedRows().toByteArray()).stream())
          .containsExactly(0, 2);
      assertThat(summary.getInDoubtRows().isEmpty()).isTrue();
      assertThat(summary.getFailuresList()).extracting(RowFailure::getRow).containsExactly(1, 3);
    }
    assertThat(entries()).isEqualTo(3);
  }

  @Test
  void returnsRowOutcomesInsteadOfAnErrorOnRequest() {
    counters.record(request(ByteString.EMPTY, event(key(2), "known", 1)));

    RecordResponse answer = counters.record(byRow(contradicted(ByteString.EMPTY)));

    assertThat(answer.getOutcomesList())
        .containsExactly(
            RowOutcome.ROW_OUTCOME_APPLIED,
            RowOutcome.ROW_OUTCOME_REJECTED,
            RowOutcome.ROW_OUTCOME_APPLIED,
            RowOutcome.ROW_OUTCOME_LEFT_OUT);
    assertThat(answer.getReasonsList())
        .containsExactly(
            ErrorReason.ERROR_REASON_UNSPECIFIED,
            ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT,
            ErrorReason.ERROR_REASON_UNSPECIFIED,
            ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT);
    assertThat(answer.getFailures(0).getMessage()).contains("increments[1]");
    assertThat(Errors.reasonOf(answer.getError()))
        .isEqualTo(ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT);
    assertThat(counters.record(byRow(request(ByteString.EMPTY, increment(key(0))))))
        .isEqualTo(
            RecordResponse.newBuilder()
                .setApplied(1)
                .addOutcomes(RowOutcome.ROW_OUTCOME_APPLIED)
                .build());
  }

  /**
   * The rows without timestamps form the session's second batch. Sent alone, it would be mistaken
   * for the first.
   */
  @Test
  void skipsARangesSecondBatchIfTheFirstIsRejected() {
    Increment first = event(key(2), "known", 1).toBuilder().setEventTimeMillis(1_000).build();
    counters.record(request(ByteString.EMPTY, first));
    RecordRequest request =
        byRow(
            request(
                ShardCluster.session(8), first.toBuilder().setDelta(2).build(), increment(key(2))));

    for (int i = 0; i < 2; i++) {
      assertThat(counters.record(request).getOutcomesList())
          .containsExactly(RowOutcome.ROW_OUTCOME_REJECTED, RowOutcome.ROW_OUTCOME_LEFT_OUT);
    }
    assertThat(cluster.journals.entryCount(2)).isEqualTo(1);
  }

  @Test
  void reportsEveryInvalidIncrementAndSkipsTheOthers() {
    RecordResponse answer =
        counters.record(
            byRow(
                request(
                    ByteString.EMPTY,
                    increment(key(0)).toBuilder().setDelta(0).build(),
                    increment(key(1)),
                    increment(ByteString.copyFromUtf8("\n")))));
    assertThat(answer.getReasonsList())
        .containsExactly(
            ErrorReason.ERROR_REASON_BAD_DELTA,
            answer.getReasons(1),
            ErrorReason.ERROR_REASON_BAD_KEY);
    assertThat(answer.getOutcomes(1)).isEqualTo(RowOutcome.ROW_OUTCOME_LEFT_OUT);
    assertThat(answer.getRejected()).isEqualTo(2);
    assertThat(entries()).isZero();
  }

  /** By default, nginx accepts 4 KiB of headers, including each header's name and length. */
  @Test
  void theErrorOfTheLargestRequestFitsIntoItsTrailers() throws Exception {
    counters.record(request(ByteString.EMPTY, event(key(2), "known", 1)));
    Increment[] increments = new Increment[10_000];
    Arrays.fill(increments, increment(key(0)));
    for (int i = 1; i < increments.length; i += 2) {
      increments[i] = event(key(2), "known", 1 + i);
    }
    Throwable failure =
        assertRejected(
            Code.ALREADY_EXISTS,
            ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT,
            () -> counters.record(request(ByteString.EMPTY, increments)));

    RecordSummary summary = summaryOf(failure);
    assertThat(summary.getApplied()).isEqualTo(5_000);
    assertThat(summary.getRejected()).isEqualTo(5_000);
    assertThat(summary.getFailuresCount()).isGreaterThan(5);
    assertThat(BitSet.valueOf(summary.getCountedRows().toByteArray()).cardinality())
        .isEqualTo(5_000);
    Status status = Objects.requireNonNull(StatusProto.fromThrowable(failure));
    int details = Base64.getEncoder().encodeToString(status.toByteArray()).length();
    assertThat(details + status.getMessage().length()).isLessThanOrEqualTo(3_750);
  }

  @Test
  void rowsUnacknowledgedAtTheDeadlineAreInDoubt() {
    cluster.journals.holdAcks(1);
    RecordRequest request =
        byRow(request(ShardCluster.session(9), increment(key(0)), increment(key(1))));

    RecordResponse answer = counters.withDeadlineAfter(3, TimeUnit.SECONDS).record(request);

    assertThat(answer.getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_APPLIED, RowOutcome.ROW_OUTCOME_IN_DOUBT);
    assertThat(Errors.reasonOf(answer.getError())).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE);
    cluster.journals.releaseAcks(1);
    assertThat(counters.record(request).getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_DUPLICATE, RowOutcome.ROW_OUTCOME_DUPLICATE);
  }

  @Test
  void rejectsATimestampInSecondsUnlessExplicitlyAllowed() {
    Increment seconds = increment(key(0)).toBuilder().setEventTimeMillis(1_709_209_800).build();
    Throwable failure =
        assertRejected(
            Code.INVALID_ARGUMENT,
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            () -> counters.record(request(ByteString.EMPTY, increment(key(1)), seconds)));
    assertThat(failure)
        .hasMessageContaining(
            "increments[1].event_time_millis: 1709209800 looks like seconds, of"
                + " 2024-02-29T12:30:00Z (expected: milliseconds since");
    assertThat(entries()).isZero();

    RecordRequest meant =
        request(ByteString.EMPTY, seconds).toBuilder().setAllowEarly1970(true).build();
    assertThat(counters.record(meant).getApplied()).isEqualTo(1);
  }
}
