package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.NOW;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.DamagedHistory;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RepairHistoryRequest;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/** RepairHistory for a range of the second shard, called through the first. */
final class RepairHistoryTest {

  private static final int RANGE = 2;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private long file;

  @BeforeEach
  void flushOneEventId() {
    cluster =
        new ShardCluster(
            grpc, new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 16));
    record("order-1");
    await().until(() -> cluster.coordination.ranges().read(RANGE).join().value().hasSnapshot());
    file = cluster.journals.historyFiles().files().iterator().next();
  }

  private RecordResponse record(String eventId) {
    return CounterServiceGrpc.newBlockingStub(cluster.channel(SECOND))
        .record(
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder()
                        .setKey(key(RANGE))
                        .setMetric("clicks")
                        .setEventId(ByteString.copyFromUtf8(eventId)))
                .build());
  }

  private List<DamagedHistory> repair(Long... discard) {
    List<DamagedHistory> damaged = new ArrayList<>();
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .repairHistory(
            RepairHistoryRequest.newBuilder()
                .setRangeId(RANGE)
                .addAllDiscardFiles(List.of(discard))
                .build())
        .forEachRemaining(response -> damaged.addAll(response.getDamagedList()));
    return damaged;
  }

  @Test
  void aReadableFileIsNeverDiscarded() {
    assertThat(repair(file)).isEmpty();
    assertThat(record("order-1").getDuplicate()).isEqualTo(1);
  }

  @Test
  void damageIsReportedUntilItIsDiscarded() {
    cluster.journals.historyFiles().damage(file);
    DamagedHistory ids =
        DamagedHistory.newBuilder()
            .setFile(file)
            .setNamespace("default")
            .setEndMillis(NOW + 8_000)
            .setProblem("java.io.IOException: missing or damaged")
            .build();

    assertThat(repair()).containsExactly(ids);

    assertThat(repair(file)).containsExactly(ids);
    assertThat(repair()).isEmpty();
  }

  @Test
  void aRangeWhoseReplayNeedsTheFileOpensAfterTheDiscard() {
    // A duplicate adds nothing to the head, so it stays in the journal after the last snapshot.
    record("order-1");
    cluster.abandon(RANGE);
    cluster.journals.historyFiles().damage(file);
    cluster.reassign(RANGE, SECOND);

    assertThat(repair()).extracting(DamagedHistory::getFile).containsExactly(file);
    assertThat(repair(file)).hasSize(1);

    cluster.pass(Duration.ofMinutes(1));
    assertThat(record("order-2").getApplied()).isEqualTo(1);
  }

  @Test
  void aRangeThatALateEventInADamagedSketchHasFailedOpensAfterTheDiscard() {
    CreateMetricRequest.Builder users = CreateMetricRequest.newBuilder().setNamespace("default");
    users.getMetricBuilder().setName("users").getDistinctBuilder();
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST)).createMetric(users.build());
    cluster.tell();
    var counters = CounterServiceGrpc.newBlockingStub(cluster.channel(SECOND));
    RecordRequest.Builder late = RecordRequest.newBuilder();
    late.addIncrementsBuilder()
        .setKey(key(RANGE))
        .setMetric("users")
        .setUser(ByteString.copyFromUtf8("ann"))
        .setEventTimeMillis(NOW - Duration.ofHours(5).toMillis());
    var before = cluster.coordination.ranges().read(RANGE).join().value().getSnapshot();
    counters.record(late.build());
    await()
        .until(() ->
            !cluster.coordination.ranges().read(RANGE).join().value().getSnapshot().equals(before));
    Long[] files = cluster.journals.historyFiles().files().toArray(Long[]::new);
    List.of(files).forEach(cluster.journals.historyFiles()::damage);

    RangeHandle failing = cluster.range(SECOND, RANGE);
    var inDoubt = CounterServiceGrpc.newFutureStub(cluster.channel(SECOND)).record(late.build());
    await().until(() -> failing.state() == RangeState.LOST);
    inDoubt.cancel(true);

    assertThat(repair(files)).extracting(DamagedHistory::getMetric).contains("users");
    cluster.pass(Duration.ofMinutes(1));
    assertThat(counters.record(late.build()).getApplied()).isEqualTo(1);
    assertThat(repair()).isEmpty();
  }
}
