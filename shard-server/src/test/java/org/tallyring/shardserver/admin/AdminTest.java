package org.tallyring.shardserver.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;

import io.grpc.Status.Code;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CancelDrainRequest;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.DrainShardResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MoveReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.grpc.ShardCluster;
import org.tallyring.shardserver.shard.RangeListing;

final class AdminTest {

  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .addMetrics(MetricDefinition.newBuilder().setName("views"))
          .build();

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
  }

  private NamespaceDefinition create(NamespaceDefinition definition) {
    return admin
        .createNamespace(CreateNamespaceRequest.newBuilder().setNamespace(definition).build())
        .getNamespace();
  }

  private NamespaceDefinition addMetric(String namespace, String metric) {
    return admin
        .createMetric(
            CreateMetricRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(MetricDefinition.newBuilder().setName(metric))
                .build())
        .getNamespace();
  }

  private NamespaceDefinition get(String name) {
    return admin
        .getNamespace(GetNamespaceRequest.newBuilder().setName(name).build())
        .getNamespace();
  }

  private void delete(String name) {
    admin.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName(name).build());
  }

  private static List<String> metrics(NamespaceDefinition namespace) {
    return namespace.getMetricsList().stream().map(MetricDefinition::getName).toList();
  }

  @Test
  void failsFastWithoutZooKeeper() {
    cluster.connection(FIRST).suspend();

    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NO_SESSION,
        () -> admin.listBookies(ListBookiesRequest.getDefaultInstance()));
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NO_SESSION,
        () -> admin.drainShard(DrainShardRequest.newBuilder().setShardId(SECOND).build()));
  }

  @Test
  void createNamespaceIsIdempotent() {
    NamespaceDefinition first = create(SHOP.toBuilder().setUid(-5).build());
    assertThat(first.getUid()).isPositive();
    assertThat(metrics(first)).containsExactly("views");
    assertThat(create(SHOP)).isEqualTo(first);
    // The cluster view does not include it yet.
    assertThat(get("shop")).isEqualTo(first);

    assertRejected(
        Code.ALREADY_EXISTS,
        ErrorReason.ERROR_REASON_NAMESPACE_EXISTS,
        () -> create(SHOP.toBuilder().setLatenessMillis(5).build()));
    assertThat(get("shop")).isEqualTo(first);
  }

  @Test
  void theReasonOfAConflictNamesWhatTheCallCreates() {
    create(SHOP);
    MetricDefinition.Builder other = SHOP.getMetrics(0).toBuilder().setScale(2);

    assertRejected(
        Code.ALREADY_EXISTS,
        ErrorReason.ERROR_REASON_METRIC_EXISTS,
        () ->
            admin.createMetric(
                CreateMetricRequest.newBuilder().setNamespace("shop").setMetric(other).build()));
    assertRejected(
        Code.ALREADY_EXISTS,
        ErrorReason.ERROR_REASON_NAMESPACE_EXISTS,
        () -> create(SHOP.toBuilder().setMetrics(0, other).build()));
  }

  @Test
  void aNamespaceWithoutMetricsGetsTheMetricClicks() {
    assertThat(metrics(create(NamespaceDefinition.newBuilder().setName("shop").build())))
        .containsExactly("clicks");
  }

  private NamespaceStore store() {
    return cluster.connection(SECOND).namespaces();
  }

  @Test
  void aNamespaceDeletedWhileItIsCreatedAgainIsCreated() {
    NamespaceDefinition other = create(SHOP.toBuilder().setLatenessMillis(5).build());
    cluster
        .coordination
        .namespaces()
        .happensAfterNextConflict(() -> store().delete(new Versioned<>(0, other)));
    NamespaceDefinition created = create(SHOP);

    assertThat(created.getUid()).isNotEqualTo(other.getUid());
    assertThat(created.hasLatenessMillis()).isFalse();
  }

  @Test
  void storesTwoConcurrentlyAddedMetrics() {
    NamespaceDefinition shop = create(SHOP);
    NamespaceDefinition meanwhile =
        shop.toBuilder().addMetrics(MetricDefinition.newBuilder().setName("likes")).build();
    cluster.coordination.namespaces().happensBeforeNext(() -> store().compareAndSet(0, meanwhile));

    assertThat(metrics(addMetric("shop", "sales"))).containsExactly("views", "likes", "sales");
    assertThat(addMetric("shop", "sales")).isEqualTo(get("shop"));
    assertThat(get("shop").getUid()).isEqualTo(shop.getUid());
  }

  @Test
  void aMetricWithoutANamespaceGoesToDefault() {
    assertThat(metrics(addMetric("", "sales"))).containsExactly("clicks", "sales");
  }

  @Test
  void aDeletedNamespaceIsGoneButDefaultStays() {
    create(SHOP);
    delete("shop");
    for (String absent : List.of("shop", "never")) {
      assertRejected(
          Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND, () -> delete(absent));
      assertRejected(
          Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND, () -> get(absent));
      assertRejected(
          Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
          () -> addMetric(absent, "sales"));
    }
    assertRejected(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_NAMESPACE_PROTECTED,
        () -> delete("default"));
    assertThat(get("default")).isEqualTo(ShardCluster.DEFAULT);
  }

  @Test
  void rejectsInvalidDefinitions() {
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_NAME,
        () -> create(NamespaceDefinition.getDefaultInstance()));
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_NAME,
        () -> create(SHOP.toBuilder().addMetrics(SHOP.getMetrics(0)).build()));
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        () -> create(SHOP.toBuilder().setLatenessMillis(-1).build()));
    NamespaceDefinition.Builder many = SHOP.toBuilder();
    for (int i = 0; i < 64; i++) {
      many.addMetrics(MetricDefinition.newBuilder().setName("metric-" + i));
    }
    assertRejected(
        Code.INVALID_ARGUMENT, ErrorReason.ERROR_REASON_BAD_SIZE, () -> create(many.build()));
    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_NAME,
        () -> addMetric("shop", "Bad Metric"));
    assertRejected(Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND, () -> get("shop"));
  }

  private static MetricDefinition tenSeconds() {
    MetricDefinition.Builder clicks = MetricDefinition.newBuilder().setName("clicks");
    clicks.getFixedWindowBuilder().setBucketMillis(10_000);
    return clicks.build();
  }

  @Test
  void reportsAnUnresponsiveStoreAsUnavailable() {
    cluster.connection(FIRST).suspend();
    for (Runnable call :
        List.<Runnable>of(
            () -> create(SHOP),
            () -> addMetric("default", "sales"),
            () -> delete("shop"),
            () -> get("shop"),
            () -> admin.swapMetric(SwapMetricRequest.newBuilder().setMetric(tenSeconds()).build()),
            () ->
                admin.setThreshold(
                    SetThresholdRequest.newBuilder()
                        .setRule(ThresholdRule.newBuilder().setName("busy"))
                        .build()),
            () ->
                admin.deleteThreshold(DeleteThresholdRequest.newBuilder().setName("busy").build()),
            () -> drain(SECOND),
            () -> admin.listSnapshots(ListSnapshotsRequest.getDefaultInstance()),
            () ->
                admin
                    .createSnapshot(CreateSnapshotRequest.newBuilder().setName("monday").build())
                    .forEachRemaining(progress -> {}),
            () ->
                admin
                    .restoreSnapshot(RestoreSnapshotRequest.newBuilder().setName("monday").build())
                    .forEachRemaining(progress -> {}),
            () ->
                admin.deleteSnapshot(
                    DeleteSnapshotRequest.newBuilder().setName("monday").build()))) {
      Throwable failure =
          assertRejected(Code.UNAVAILABLE, ErrorReason.ERROR_REASON_NO_SESSION, call::run);
      assertThat(failure).hasMessageNotContaining("out of touch");
    }
  }

  @Test
  void namespacesAreListedByName() {
    store().compareAndSet(Versioned.ABSENT, SHOP);
    store().compareAndSet(Versioned.ABSENT, SHOP.toBuilder().setName("art").build());
    cluster.tell();

    assertThat(admin.listNamespaces(ListNamespacesRequest.getDefaultInstance()).getNamespacesList())
        .extracting(NamespaceDefinition::getName)
        .containsExactly("art", "default", "shop");
  }

  @Test
  void listsRangesOfRespondingOwnersById() {
    assertThat(ranges(false)).containsExactly("0 " + FIRST, "1 " + FIRST, "2 " + SECOND);
    assertThat(ranges(true)).containsExactly("0 " + FIRST, "1 " + FIRST);
    cluster.unplug(SECOND);
    assertThat(ranges(false)).containsExactly("0 " + FIRST, "1 " + FIRST);
  }

  private List<String> ranges(boolean localOnly) {
    return admin
        .listRanges(ListRangesRequest.newBuilder().setLocalOnly(localOnly).build())
        .getRangesList()
        .stream()
        .map((RangeStatus range) -> range.getRangeId() + " " + range.getOwner())
        .toList();
  }

  private DrainShardResponse drain(String shard) {
    return admin.drainShard(DrainShardRequest.newBuilder().setShardId(shard).build());
  }

  @Test
  void storesADrainRequestOnceWithItsProcess() {
    assertThat(drain(SECOND).getRangesLeft()).isEqualTo(1);
    cluster.tell();
    int version = cluster.coordination.assignment().version();
    assertThat(drain(SECOND).getRangesLeft()).isEqualTo(1);

    AssignmentTarget stored = cluster.coordination.assignment().value();
    assertThat(stored.getDrainsList())
        .containsExactly(
            Drain.newBuilder().setShardId(SECOND).setIncarnation(SECOND.hashCode()).build());
    assertThat(stored.getOwners(2)).as("what the controller decides").isEqualTo(SECOND);
    assertThat(cluster.coordination.assignment().version()).isEqualTo(version);
  }

  private boolean cancelDrain(String shard) {
    return admin
        .cancelDrain(CancelDrainRequest.newBuilder().setShardId(shard).build())
        .getCancelled();
  }

  @Test
  void cancelsADrainOnce() {
    drain(SECOND);
    assertThat(cancelDrain(FIRST)).isFalse();
    assertThat(cluster.coordination.assignment().value().getDrainsList()).hasSize(1);

    assertThat(cancelDrain(SECOND)).isTrue();
    assertThat(cluster.coordination.assignment().value().getDrainsList()).isEmpty();
    assertThat(cancelDrain(SECOND)).isFalse();
    assertRejected(
        Code.NOT_FOUND, ErrorReason.ERROR_REASON_SHARD_NOT_FOUND, () -> cancelDrain("shard-9"));
  }

  @Test
  void rejectsDrainingAnUnknownOrTheLastShard() {
    assertRejected(
        Code.NOT_FOUND, ErrorReason.ERROR_REASON_SHARD_NOT_FOUND, () -> drain("shard-9"));
    assertRejected(
        Code.INVALID_ARGUMENT, ErrorReason.ERROR_REASON_BAD_NAME, () -> drain("no such/shard"));
    assertThat(cluster.coordination.assignment().value().getDrainsList()).isEmpty();
    drain(FIRST);
    cluster.tell();
    assertRejected(
        Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_LAST_SHARD, () -> drain(SECOND));
    assertThat(cluster.coordination.assignment().value().getDrainsList()).hasSize(1);
  }

  @Test
  void drainSurvivesAnotherAssignmentChange() {
    cluster
        .coordination
        .assignments()
        .happensBeforeNext(() ->
            cluster.coordination.assign(
                cluster.coordination.assignment().value().toBuilder().setReason("other").build()));
    drain(SECOND);

    assertThat(cluster.coordination.assignment().value().getReason()).isEqualTo("other");
    assertThat(cluster.coordination.assignment().value().getDrainsList()).hasSize(1);
  }

  @Test
  void forwardsRebalanceToTheController() {
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        () -> admin.rebalance(RebalanceRequest.getDefaultInstance()));
    cluster.elect(SECOND);
    RebalanceResponse dry = admin.rebalance(RebalanceRequest.newBuilder().setDryRun(true).build());
    cluster.elect(FIRST);
    admin.rebalance(RebalanceRequest.getDefaultInstance());

    assertThat(cluster.rebalanced).containsExactly(SECOND + " dry", FIRST);
    assertThat(dry.getMovesList())
        .containsExactly(
            RangeMove.newBuilder()
                .setRangeId(2)
                .setFrom(SECOND)
                .setTo(FIRST)
                .setReason(MoveReason.MOVE_REASON_HEAVY)
                .build());
    assertThat(dry.getRangesMoving()).isEqualTo(1);
    assertThat(dry.getDecisionsList())
        .extracting(Decision::getReason)
        .containsExactly("newer", "older");
    cluster.elect(SECOND);
    cluster.unplug(SECOND);
    assertRejected(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        () -> admin.rebalance(RebalanceRequest.getDefaultInstance()));
  }

  @Test
  void loadsAreKnownWhenEveryRangeWasMeasuredForHalfAMinute() {
    RangeStatus measured =
        RangeStatus.newBuilder().setMeasuredMillis(30_000).setIncrementsPerSecond(5_000).build();
    RangeStatus tooNew = measured.toBuilder().setMeasuredMillis(29_999).build();
    assertThat(RangeListing.loads(List.of(measured, measured), 2)).isPresent();
    assertThat(RangeListing.loads(List.of(measured, tooNew), 2)).isEmpty();
    assertThat(RangeListing.loads(List.of(measured, measured), 3)).isEmpty();
  }
}
