package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowOutcome;

/**
 * Restores, swaps and returned counts of metrics with options, through the services of two shards.
 */
final class MetricOptionsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;
  private CounterServiceBlockingStub counters;

  @BeforeEach
  void start() {
    cluster = new ShardCluster(grpc);
    cluster.assign(ShardCluster.UNOWNED, ShardCluster.SECOND);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST));
    counters = CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST));
  }

  private void create(String name, String options) throws IOException {
    admin.createNamespace(
        TextFormat.parse(
            "namespace { name: '%s' limits { max_memory: 1600000 } metrics { name: 'm' %s } }"
                .formatted(name, options),
            CreateNamespaceRequest.class));
    cluster.tell();
  }

  private MetricDefinition metric() {
    return cluster
        .connection(ShardCluster.FIRST)
        .namespaces()
        .read("shop")
        .join()
        .value()
        .getMetrics(0);
  }

  private static Increment.Builder increment(String key) {
    return Increment.newBuilder().setMetric("m").setKey(ByteString.copyFromUtf8(key));
  }

  private static RecordRequest.Builder request(Increment.Builder... increments) {
    RecordRequest.Builder request =
        RecordRequest.newBuilder().setNamespace("shop").setOutcomesByRow(true);
    Stream.of(increments).forEach(request::addIncrements);
    return request;
  }

  private void snapshot() {
    var _ =
        Iterators.getLast(
            admin.createSnapshot(
                CreateSnapshotRequest.newBuilder().setName("saved").setNamespace("shop").build()));
  }

  private void restore(String namespace) {
    var _ =
        Iterators.getLast(
            admin.restoreSnapshot(
                RestoreSnapshotRequest.newBuilder()
                    .setName("saved")
                    .setNamespace(namespace)
                    .build()));
    cluster.tell();
  }

  @ParameterizedTest
  @CsvSource({
    "sampled: true, '', sampled",
    "'', minimum: 0, minimum",
    "minimum: -5, minimum: 0, minimum",
    "'', when_full: WHEN_FULL_HEAVY_HITTERS, when_full",
    "scale: 2, '', scale",
    "morris {}, '', strategy",
    "'', sampled: true, ''",
    "minimum: 0, fixed_window {} round: ROUNDING_HALF_UP, ''"
  })
  void aRestoreNeedsAMetricThatKeepsTheMeaningOfItsCounts(
      String saved, String present, String conflict) throws IOException {
    create("shop", saved);
    create("target", present);
    snapshot();

    if (conflict.isEmpty()) {
      restore("target");
    } else {
      assertThat(
              RpcAssertions.assertRejected(
                  Code.FAILED_PRECONDITION,
                  ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH,
                  () -> restore("target")))
          .hasMessageContaining("metric m with " + conflict);
    }
  }

  /** Adds long keys to many open minutes. None may be rejected. */
  private void overfill(int keyBytes, int requests) {
    List.of(ShardCluster.FIRST, ShardCluster.SECOND).forEach(cluster::followViews);
    for (int i = 0; i < requests; i++) {
      RecordRequest.Builder request = request();
      for (int row = 0; row < 100; row++) {
        request.addIncrements(
            increment(Strings.padEnd(i + "-" + row, keyBytes, 'x'))
                .setEventTimeMillis(ShardCluster.NOW - row % 11 * 60_000L));
      }
      assertThat(counters.record(request.build()).getError().getMessage()).isEmpty();
    }
    assertThat(metric().hasHeavyHitters()).isTrue();
  }

  @Test
  void sketchesOfLongKeysFitIntoMaxMemory() throws IOException {
    create("shop", "when_full: WHEN_FULL_HEAVY_HITTERS");
    overfill(250, 120);
  }

  @Test
  void aSnapshotFromBeforeTheSwapRestoresInPlace() throws IOException {
    create("shop", "when_full: WHEN_FULL_HEAVY_HITTERS");
    MetricDefinition exact = metric();
    counters.record(request(increment("k").setDelta(7)).build());
    snapshot();
    overfill(100, 80);

    restore("shop");

    assertThat(metric()).isEqualTo(exact);
    assertThat(
            counters
                .record(request(increment("k")).setReturnCounts(true).build())
                .getCounts(0)
                .getCount())
        .isEqualTo(8);
  }

  @Test
  void anAmountThatRoundsToZeroReturnsTheCount() throws IOException {
    create("shop", "scale: 2 round: ROUNDING_HALF_UP");
    Increment.Builder tiny = increment("k").setDecimalDelta("0.001");
    RecordRequest.Builder alone = request(tiny).setReturnCounts(true);
    RowCount count = RowCount.newBuilder().setScale(2).setCount(150).build();

    assertThat(
            counters
                .record(
                    request(increment("k").setDecimalDelta("1.5"), tiny)
                        .setReturnCounts(true)
                        .build())
                .getCountsList())
        .containsExactly(count, count);
    assertThat(
            counters
                .record(
                    alone.clone().setRequestId(ShardCluster.session(1)).setPartial(true).build())
                .getCountsList())
        .containsExactly(count);
    assertThat(counters.record(Marks.blind(alone.build())).getCountsList())
        .noneMatch(RowCount::hasCount);

    cluster.drop(ShardCluster.SECOND);
    alone.getIncrementsBuilder(0).setKey(ShardCluster.key("shop", 2, 0));
    assertThat(counters.record(alone.build()).getOutcomesList())
        .containsExactly(RowOutcome.ROW_OUTCOME_LEFT_OUT);
  }
}
