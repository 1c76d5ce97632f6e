package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_APPLIED;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_DUPLICATE;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_REJECTED;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.Window;

/** A partial request that is retried under its id without that option. */
final class PartialRetryTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private static Increment.Builder increment(String metric, int range, long delta) {
    return Increment.newBuilder().setKey(key(range)).setMetric(metric).setDelta(delta);
  }

  static Stream<Arguments> requests() {
    ByteString longId = ByteString.copyFromUtf8("x".repeat(129));
    return Stream.of(0, 2)
        .flatMap(scale ->
            Stream.of(
                Arguments.of(scale, increment("typo", 0, 1), "METRIC_NOT_FOUND"),
                Arguments.of(scale, increment("sales", 0, -5), "BELOW_MINIMUM"),
                Arguments.of(scale, increment("sales", 0, 0).setDecimalDelta("0.005"), "BAD_DELTA"),
                Arguments.of(scale, increment("sales", 0, 1).setEventId(longId), "BAD_EVENT_ID")));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void whatHasCountedIsADuplicate(int scale, Increment.Builder invalid, String reason) {
    ShardCluster cluster = new ShardCluster(grpc);
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .createMetric(
            CreateMetricRequest.newBuilder()
                .setNamespace("default")
                .setMetric(
                    MetricDefinition.newBuilder().setName("sales").setScale(scale).setMinimum(0))
                .build());
    cluster.tell();
    var counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setRequestId(ShardCluster.session(1))
            .setMajorUnits(true)
            .setOutcomesByRow(true)
            .addIncrements(increment("sales", 0, 1))
            .addIncrements(invalid)
            .addIncrements(increment("sales", 2, 1));
    assertThat(counters.record(request.setPartial(true).build()).getOutcomesList())
        .containsExactly(ROW_OUTCOME_APPLIED, ROW_OUTCOME_REJECTED, ROW_OUTCOME_APPLIED);

    RecordResponse retry = counters.record(request.setPartial(false).build());

    assertThat(retry.getOutcomesList())
        .containsExactly(ROW_OUTCOME_DUPLICATE, ROW_OUTCOME_REJECTED, ROW_OUTCOME_DUPLICATE);
    assertThat(Errors.reasonOf(retry.getError()).name()).isEqualTo("ERROR_REASON_" + reason);
    GetCountsRequest.Builder counts =
        GetCountsRequest.newBuilder().setMetric("sales").addAllKeys(List.of(key(0), key(2)));
    counts.getWindowBuilder().setWindow(Window.WINDOW_ALL);
    assertThat(counters.getCounts(counts.build()).getCountsList())
        .map(KeyCount::getCount)
        .containsOnly(scale == 0 ? 1L : 100L);
  }
}
