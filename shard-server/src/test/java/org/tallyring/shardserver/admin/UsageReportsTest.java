package org.tallyring.shardserver.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceUsage;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordTaskSuccessRequest;
import org.tallyring.proto.v1.Rejections;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.Task;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.grpc.ShardCluster;

/** The usage report of two shards. */
final class UsageReportsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceGrpc.AdminServiceBlockingStub admin;
  private long uid;

  @BeforeEach
  void fillEveryRange() {
    cluster = new ShardCluster(grpc);
    cluster.assign(3, ShardCluster.SECOND);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST));
    CreateNamespaceRequest.Builder create = CreateNamespaceRequest.newBuilder();
    create.getNamespaceBuilder().setName("shop");
    uid = admin.createNamespace(create.build()).getNamespace().getUid();
    cluster.tell();

    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace("shop");
    for (int range = 0; range < 4; range++) {
      request.addIncrementsBuilder().setMetric("clicks").setKey(ShardCluster.key("shop", range, 0));
    }
    CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST)).record(request.build());
  }

  private GetUsageResponse usage(String... names) {
    return admin.getUsage(GetUsageRequest.newBuilder().addAllNamespaces(List.of(names)).build());
  }

  @Test
  void sumsAllRanges() {
    long heap = 0;
    for (int range = 0; range < 4; range++) {
      String owner = range < 2 ? ShardCluster.FIRST : ShardCluster.SECOND;
      var kinds = cluster.range(owner, range).read(engine -> engine.stats().usage(uid)).join();
      heap += Objects.requireNonNull(kinds).stream().mapToLong(kind -> kind.heapBytes()).sum();
    }

    GetUsageResponse usage = usage();

    long disk = usage.getKindsList().stream().mapToLong(KindUsage::getDiskBytes).sum();
    assertThat(disk).isPositive();
    assertThat(usage.getNamespaces(0))
        .isEqualTo(
            NamespaceUsage.newBuilder()
                .setNamespace("shop")
                .setHeapBytes(heap)
                .setDiskBytes(disk)
                .build());
    assertThat(usage.getKindsList().stream().mapToLong(KindUsage::getHeapBytes).sum())
        .isEqualTo(heap);
    assertThat(usage.getKindsList())
        .extracting(KindUsage::getKind)
        .containsOnlyOnce("keys", "counts", "journal");
    assertThat(usage.getShardsCount()).isEqualTo(2);
    assertThat(usage.getRangesIncluded()).isEqualTo(4);
    assertThat(usage.getMissingShardsList()).isEmpty();
  }

  @Test
  void namedNamespacesRevealNothingElse() {
    admin.recordTaskSuccess(
        RecordTaskSuccessRequest.newBuilder().setTask(Task.TASK_BACKUP).build());
    cluster.tell();
    GetUsageResponse.Builder expected =
        GetUsageResponse.newBuilder().setRangesTotal(4).setRangesIncluded(4);
    expected.addNamespacesBuilder().setNamespace("default");

    assertThat(usage().hasBackupAgeSeconds()).isTrue();
    assertThat(usage("default", "absent")).isEqualTo(expected.build());
    assertThatThrownBy(() -> usage("absent")).hasMessageContaining("NOT_FOUND");
  }

  @Test
  void countsRejections() {
    SetNamespaceLimitsRequest.Builder limit = SetNamespaceLimitsRequest.newBuilder();
    limit.getLimitsBuilder().setMaxKeys(1);
    admin.setNamespaceLimits(limit.build());
    cluster.tell();
    var counters = CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST));
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int i = 0; i < 2; i++) {
      request.addIncrementsBuilder().setMetric("clicks").setKey(ShardCluster.key("default", 2, i));
    }

    assertThatThrownBy(() -> counters.record(request.build())).hasMessageContaining("max_keys");

    assertThat(usage().getRejectionsList())
        .containsExactly(
            Rejections.newBuilder()
                .setShard(ShardCluster.SECOND)
                .setReason("NAMESPACE_FULL")
                .setIncrements(1)
                .build());
    assertThat(usage("shop").getRejectionsList()).isEmpty();
  }

  @Test
  void reportsAMissingShard() {
    cluster.unplug(ShardCluster.SECOND);

    GetUsageResponse usage = usage();

    assertThat(usage.getMissingShardsList()).containsExactly(ShardCluster.SECOND);
    assertThat(usage.getRangesIncluded()).isEqualTo(2);
  }

  @Test
  void returnsOnlyTheLargestOfManyNamespaces() {
    for (int i = 1; i <= 10_000; i++) {
      var namespace = NamespaceDefinition.newBuilder().setName("a" + i).setUid(100 + i).build();
      cluster
          .connection(ShardCluster.FIRST)
          .namespaces()
          .compareAndSet(Versioned.ABSENT, namespace)
          .join();
    }
    cluster.tell();

    GetUsageResponse usage = usage();

    assertThat(usage.getNamespacesList())
        .extracting(NamespaceUsage::getNamespace)
        .hasSize(20)
        .startsWith("shop");
    assertThat(usage.getNamespacesOmitted()).isEqualTo(9_982);
    assertThatThrownBy(() -> admin.getUsage(GetUsageRequest.newBuilder().setLimit(101).build()))
        .hasMessageContaining("limit: 101 (expected: 1..100)");
  }
}
