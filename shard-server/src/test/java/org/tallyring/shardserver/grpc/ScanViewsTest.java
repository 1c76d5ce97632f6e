package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Ranks through a whole shard, which serves them from views. */
final class ScanViewsTest {

  private static final ScanPlan PLAN =
      Scans.plan("clicks", Interval.window(WindowLevel.ALL, 0), Map.of()).setRankKeys(true).build();

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private ShardCluster cluster;

  @BeforeEach
  void start() {
    cluster = new ShardCluster(grpc);
    record(1, 10);
    record(2, 20);
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(2);
  }

  private static ByteString key(int number) {
    return ShardCluster.key("default", 0, number);
  }

  private void record(int key, long delta) {
    RecordRequest.Builder click = RecordRequest.newBuilder();
    click.addIncrementsBuilder().setKey(key(key)).setMetric("clicks").setDelta(delta);
    CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST)).record(click.build());
  }

  private static ScanRequest.Builder top() {
    return ScanRequest.newBuilder()
        .setNamespace("default")
        .setPlan(PLAN)
        .setRows(RowSelection.newBuilder().setK(1))
        .addRanges(0);
  }

  private ScanResponse scan(String shard, ScanRequest.Builder request) {
    return ScanServiceGrpc.newBlockingStub(cluster.channel(shard)).scan(request.build());
  }

  private long rank(String shard, int key) {
    KeyRow row =
        scan(
                shard,
                top().setPlan(PLAN.toBuilder().addKeys(key(key))).setReuse(true).setRowOnly(true))
            .getGroups(0)
            .getRows(0);
    return scan(
                shard,
                top()
                    .setReuse(true)
                    .setRows(RowSelection.newBuilder().addProbes(Probe.newBuilder().setRow(row))))
            .getGroups(0)
            .getPositions(0)
            .getBefore()
        + 1;
  }

  @Test
  void aRankHasTheOwnWritesAtOnceAndThoseOfOtherKeysWithinASecond() {
    record(2, -15);
    record(3, 1);

    assertThat(rank(ShardCluster.FIRST, 2)).isEqualTo(2);
    assertThat(rank(ShardCluster.FIRST, 3)).isEqualTo(3);
    cluster.pass(Duration.ofSeconds(1));
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(1);
  }

  @Test
  void aResultThatTheCallerCachesIsNeverStale() {
    record(1, 100);

    assertThat(scan(ShardCluster.FIRST, top()).getGroups(0).getRows(0).getValue()).isEqualTo(110);
  }

  @Test
  void aReplacedOwnerDoesNotServeItsView() {
    long epoch = cluster.range(ShardCluster.FIRST, 0).epoch();

    assertThat(
            scan(ShardCluster.FIRST, top().setReuse(true).addMinEpochs(epoch + 1)).getRangesList())
        .isEmpty();
  }

  @Test
  void aRangeThatReturnsRebuildsItsView() {
    cluster.assign(0, ShardCluster.SECOND);
    record(3, 30);
    assertThat(rank(ShardCluster.SECOND, 1)).isEqualTo(3);

    cluster.assign(0, ShardCluster.FIRST);
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(3);
  }
}
