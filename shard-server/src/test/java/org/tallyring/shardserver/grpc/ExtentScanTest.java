package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.List;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricDefinition.StrategyCase;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.query.plan.Extent;

/**
 * An aggregator scans the extent of a query's metrics to recognize an expired page token, and to
 * plan a series over all time. So no strategy may reject that scan.
 */
final class ExtentScanTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "STRATEGY_NOT_SET")
  void everyStrategyHasAnExtent(StrategyCase strategy) {
    ShardCluster cluster = new ShardCluster(grpc);
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    FieldDescriptor field =
        MetricDefinition.getDescriptor().findFieldByNumber(strategy.getNumber());
    metric.setField(field, metric.getField(field));
    if (metric.hasSlidingWindow()) {
      metric.getSlidingWindowBuilder().setHorizonMillis(60_000);
    }
    AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .createNamespace(
            CreateNamespaceRequest.newBuilder()
                .setNamespace(
                    NamespaceDefinition.newBuilder()
                        .setName("shop")
                        .addMetrics(metric)
                        .addMetrics(MetricDefinition.newBuilder().setName("other")))
                .build());
    cluster.tell();
    Increment.Builder increment =
        Increment.newBuilder().setKey(ShardCluster.key("shop", 0, 0)).setMetric("m");
    if (Values.areKeptBy(metric.build())) {
      increment.getValueBuilder().setInteger(1);
    }
    if (metric.hasDistinct()) {
      increment.setUser(ByteString.copyFromUtf8("ann"));
    }
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(RecordRequest.newBuilder().setNamespace("shop").addIncrements(increment).build());

    ScanResponse extent =
        ScanServiceGrpc.newBlockingStub(cluster.channel(FIRST))
            .scan(
                ScanRequest.newBuilder()
                    .setNamespace("shop")
                    .setPlan(Extent.scan(List.of("m", "other")))
                    .build());

    assertThat(extent.getRangesCount()).isEqualTo(2);
    // A sliding window has hits instead of buckets.
    assertThat(extent.getExtentsList().isEmpty()).isEqualTo(metric.hasSlidingWindow());
  }
}
