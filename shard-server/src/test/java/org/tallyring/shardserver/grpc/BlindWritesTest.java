package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.Window;

/** Blind writes to a range of another shard, whose responses must not depend on counts. */
final class BlindWritesTest {

  private static final long SECRET = 4711;
  private static final ByteString COUNTED = key("default", 2, 0);
  private static final ByteString EMPTY = key("default", 2, 1);

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
  }

  private void countSecret() {
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .createMetric(
            CreateMetricRequest.newBuilder()
                .setNamespace("default")
                .setMetric(MetricDefinition.newBuilder().setName("stock").setMinimum(0))
                .build());
    cluster.tell();
    send(request(COUNTED, "stock", SECRET).build());
  }

  private static RecordRequest.Builder request(ByteString key, String metric, long delta) {
    return RecordRequest.newBuilder()
        .setOutcomesByRow(true)
        .addIncrements(Increment.newBuilder().setKey(key).setMetric(metric).setDelta(delta));
  }

  private RecordResponse record(RecordRequest.Builder request) {
    return send(Marks.blind(request.build()));
  }

  private RecordResponse send(RecordRequest request) {
    return CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST)).record(request);
  }

  private List<RecordResponse> writesThatRead(ByteString key, boolean partial) {
    RecordRequest.Builder quota = request(key, "stock", 0);
    quota
        .getIncrementsBuilder(0)
        .setLimited(
            LimitedDelta.newBuilder()
                .setPer(Window.WINDOW_ALL)
                .setMaximum(Amount.newBuilder().setInteger(10)));
    RecordRequest.Builder amounts = request(key, "", 0);
    amounts
        .getIncrementsBuilder(0)
        .putAmounts("clicks", Amount.newBuilder().setInteger(1).build())
        .putAmounts("stock", Amount.newBuilder().setDecimal("-1").build());
    return Stream.of(
            quota,
            amounts,
            request(key, "stock", -1),
            request(key, "stock", 1).setReturnCounts(true))
        .map(request -> record(request.setPartial(partial)))
        .toList();
  }

  @Test
  void aWriteThatReadsIsRejectedWhateverTheCount() {
    countSecret();

    for (boolean partial : List.of(false, true)) {
      assertThat(writesThatRead(COUNTED, partial))
          .isEqualTo(writesThatRead(EMPTY, partial))
          .extracting(response -> response.getReasons(0))
          .containsOnly(ErrorReason.ERROR_REASON_NOT_PERMITTED);
    }
    assertThat(record(request(COUNTED, "clicks", -1)).getApplied()).isEqualTo(1);
    assertThat(record(request(COUNTED, "stock", 1)).getApplied()).isEqualTo(1);
  }

  @Test
  void aBlindRetryDoesNotGetTheCountsOfTheFirstAttempt() {
    countSecret();

    for (RecordRequest.Builder request :
        List.of(
            request(COUNTED, "stock", -9999).setRequestId(ShardCluster.session(1)),
            request(EMPTY, "stock", SECRET)
                .setRequestId(ShardCluster.session(2))
                .setReturnCounts(true))) {
      assertThat(send(request.setPartial(true).build()).toString()).contains("" + SECRET);
      assertThat(record(request).toString()).doesNotContain("" + SECRET);
    }
  }

  /** The sum of the powers of two that a key accepts in descending order, as in a binary search. */
  private long room(ByteString key, boolean blind) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setPartial(true);
    for (long delta = 1L << 62; delta > 0; delta /= 2) {
      request.addIncrements(request(key, "stock", delta).getIncrements(0));
    }
    return (blind ? record(request) : send(request.build()))
        .getOutcomesList().stream()
            .mapToLong(outcome -> outcome == RowOutcome.ROW_OUTCOME_APPLIED ? 1 : 0)
            .reduce(0, (sum, bit) -> 2 * sum + bit);
  }

  @Test
  void overflowsDoNotRevealTheCount() {
    countSecret();

    long added = room(COUNTED, true);

    assertThat(Long.MAX_VALUE - added).isNotEqualTo(SECRET);
    assertThat(Long.MAX_VALUE - added - room(COUNTED, false)).isEqualTo(SECRET);
    assertThat(record(request(EMPTY, "stock", (1L << 62) - 1)).getApplied()).isEqualTo(1);
  }
}
