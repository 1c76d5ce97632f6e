package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.DeleteMetricKeysRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

final class MetricKeysDeletionTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  @Test
  void aDeletionNeedsAKnownMetric() {
    ShardCluster cluster = new ShardCluster(grpc);
    var admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    var counters = CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    counters.record(
        RecordRequest.newBuilder()
            .addIncrements(Increment.newBuilder().setMetric("clicks").setKey(key(2)))
            .build());
    GetCountsRequest count =
        GetCountsRequest.newBuilder()
            .setMetric("clicks")
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .addKeys(key(2))
            .build();
    DeleteMetricKeysRequest deletion =
        DeleteMetricKeysRequest.newBuilder().setMetric("clicks").addKeys(key(2)).build();

    for (String unknown : List.of("", "clikcs")) {
      assertThatThrownBy(
              () -> admin.deleteMetricKeys(deletion.toBuilder().setMetric(unknown).build()))
          .hasMessageStartingWith("NOT_FOUND");
    }
    assertThat(admin.deleteMetricKeys(deletion.toBuilder().setDryRun(true).build()).getKeys())
        .isOne();
    assertThat(counters.getCounts(count).getCounts(0).getCount()).isOne();

    assertThat(admin.deleteMetricKeys(deletion).getKeys()).isOne();
    assertThat(counters.getCounts(count).getCounts(0).getCount()).isZero();
  }
}
