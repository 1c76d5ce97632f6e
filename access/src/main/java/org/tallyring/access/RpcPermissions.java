package org.tallyring.access;

import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Maps each RPC to its required permission, for shards and aggregators. */
public final class RpcPermissions {

  private static final RequiredPermission SEE_CLUSTER = RequiredPermission.ofCluster(Role.READ);

  private static final RequiredPermission CHANGE_CLUSTER = RequiredPermission.ofCluster(Role.ADMIN);

  private static final Map<String, RequiredPermission> BY_METHOD = new HashMap<>();

  private RpcPermissions() {}

  static {
    put(CounterServiceGrpc.getRecordMethod(), RequiredPermission.of(Role.INGEST));
    put(CounterServiceGrpc.getRecordStreamMethod(), RequiredPermission.of(Role.INGEST));
    put(CounterServiceGrpc.getGetCountsMethod(), RequiredPermission.of(Role.READ));
    put(CounterServiceGrpc.getGetSeriesMethod(), RequiredPermission.of(Role.READ));
    // A producer that imports a log needs its resume position.
    put(CounterServiceGrpc.getGetSourcePositionsMethod(), RequiredPermission.of(Role.WRITE));

    put(TopKServiceGrpc.getGetTopKMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getWatchTopKMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetRankMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetBreakdownMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getListRankingMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetTrendingMethod(), RequiredPermission.of(Role.READ));

    put(QueryServiceGrpc.getQueryMethod(), RequiredPermission.of(Role.READ));
    put(QueryServiceGrpc.getWatchQueryMethod(), RequiredPermission.of(Role.READ));

    // Each read of a round is authorized as its own call would be.
    put(ReadRoundServiceGrpc.getReadRoundMethod(), RequiredPermission.AUTHENTICATED);

    // Every client needs the topology to route its requests.
    put(TopologyServiceGrpc.getGetTopologyMethod(), RequiredPermission.AUTHENTICATED);
    put(TopologyServiceGrpc.getWatchTopologyMethod(), RequiredPermission.AUTHENTICATED);

    put(AdminServiceGrpc.getCreateNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getListNamespacesMethod(), RequiredPermission.AUTHENTICATED);
    put(AdminServiceGrpc.getGetNamespaceMethod(), RequiredPermission.ANY_ROLE);
    put(AdminServiceGrpc.getDeleteNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getCreateMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getSwapMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getUpdateNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteKeysMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteMetricKeysMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getAddLabelMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getResetUndoneSourceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getRecordRecoveredMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getGetMetricStatsMethod(), RequiredPermission.of(Role.READ));
    // Only the cluster's operator sets limits, so that a tenant cannot raise its own.
    put(AdminServiceGrpc.getSetNamespaceLimitsMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getGetNamespaceUseMethod(), RequiredPermission.of(Role.READ));
    // UsageAccess limits it to the namespaces that the caller may read.
    put(AdminServiceGrpc.getGetUsageMethod(), RequiredPermission.AUTHENTICATED);
    put(AdminServiceGrpc.getSetThresholdMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteThresholdMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getSetWebhookMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteWebhookMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getTestWebhookMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getListIncidentsMethod(), RequiredPermission.of(Role.READ));
    // A webhook's URL may contain the receiver's secret.
    put(AdminServiceGrpc.getListWebhooksMethod(), RequiredPermission.of(Role.ADMIN));
    put(
        AdminServiceGrpc.getWatchEventsMethod(),
        new RequiredPermission(Scope.NAMESPACE_OR_ALL, Role.READ));
    put(AdminServiceGrpc.getCreateSnapshotMethod(), RequiredPermission.of(Role.ADMIN));

    // SnapshotAccess limits these two to the caller's namespaces.
    put(
        AdminServiceGrpc.getListSnapshotsMethod(),
        new RequiredPermission(Scope.CLUSTER_OR_OWN_NAMESPACES, Role.READ));
    put(
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        new RequiredPermission(Scope.CLUSTER_OR_OWN_NAMESPACES, Role.ADMIN));
    put(AdminServiceGrpc.getRestoreSnapshotMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getExportSnapshotMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getImportSnapshotMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getBackUpRangeMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRecordTaskSuccessMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getUpdateClusterMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getCountReplicasMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRepairTimeMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getHoldUpgradeMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getFinalizeUpgradeMethod(), CHANGE_CLUSTER);

    put(AdminServiceGrpc.getGetStatusMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getListRangesMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getListBookiesMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getRemoveBookieMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getAcceptBookieLossMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getDrainShardMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getCancelDrainMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRebalanceMethod(), CHANGE_CLUSTER);
    // These read whole journals, which contain the keys and users of all namespaces.
    put(AdminServiceGrpc.getVerifyRangesMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getReadLogMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRepairHistoryMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getReadCountedMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getHoldJournalMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getListHoldsMethod(), CHANGE_CLUSTER);
    // ResponseFilter removes the ids.
    put(AdminServiceGrpc.getListIncrementsMethod(), RequiredPermission.of(Role.READ));

    RangeServiceGrpc.getServiceDescriptor()
        .getMethods()
        .forEach(method -> put(method, RequiredPermission.ofCluster(Role.PEER)));
    put(ScanServiceGrpc.getScanMethod(), RequiredPermission.ofCluster(Role.PEER));
  }

  private static void put(MethodDescriptor<?, ?> method, RequiredPermission permission) {
    BY_METHOD.put(method.getFullMethodName(), permission);
  }

  /**
   * Returns the required permission, or null for an unlisted RPC, which is denied to all.
   *
   * @param method its full name, {@code tallyring.v1.CounterService/Record}
   */
  public static @Nullable RequiredPermission of(String method) {
    RequiredPermission permission = BY_METHOD.get(method);
    if (permission != null) {
      return permission;
    }
    if (method.startsWith("grpc.health.v1.Health/")) {
      return RequiredPermission.ANONYMOUS;
    }
    return method.startsWith("grpc.reflection.v1.ServerReflection/")
        ? RequiredPermission.AUTHENTICATED
        : null;
  }
}
