package org.tallyring.access;

import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.RequiredPermission.Where;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** What each gRPC call needs: the one table for shards and aggregators. */
public final class RpcPermissions {

  /** What reads or changes a cluster as a whole concerns everybody's counts. */
  private static final RequiredPermission SEE_CLUSTER = RequiredPermission.ofCluster(Role.READ);

  private static final RequiredPermission CHANGE_CLUSTER = RequiredPermission.ofCluster(Role.ADMIN);

  private static final Map<String, RequiredPermission> BY_METHOD = new HashMap<>();

  private RpcPermissions() {}

  static {
    put(CounterServiceGrpc.getRecordMethod(), RequiredPermission.of(Role.WRITE));
    put(CounterServiceGrpc.getRecordStreamMethod(), RequiredPermission.of(Role.WRITE));
    put(CounterServiceGrpc.getGetCountsMethod(), RequiredPermission.of(Role.READ));
    put(CounterServiceGrpc.getGetSeriesMethod(), RequiredPermission.of(Role.READ));
    // Who records out of a log asks where to go on.
    put(CounterServiceGrpc.getGetSourcePositionsMethod(), RequiredPermission.of(Role.WRITE));

    put(TopKServiceGrpc.getGetTopKMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getWatchTopKMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetRankMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetBreakdownMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getListRankingMethod(), RequiredPermission.of(Role.READ));
    put(TopKServiceGrpc.getGetTrendingMethod(), RequiredPermission.of(Role.READ));

    put(QueryServiceGrpc.getQueryMethod(), RequiredPermission.of(Role.READ));
    put(QueryServiceGrpc.getWatchQueryMethod(), RequiredPermission.of(Role.READ));

    // A client asks where to send what.
    put(TopologyServiceGrpc.getGetTopologyMethod(), RequiredPermission.A_NAME);
    put(TopologyServiceGrpc.getWatchTopologyMethod(), RequiredPermission.A_NAME);

    put(AdminServiceGrpc.getCreateNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getListNamespacesMethod(), RequiredPermission.A_NAME);
    put(AdminServiceGrpc.getGetNamespaceMethod(), RequiredPermission.A_ROLE);
    put(AdminServiceGrpc.getDeleteNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getCreateMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getSwapMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getUpdateNamespaceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteKeysMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteMetricMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getAddLabelMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getResetUndoneSourceMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getGetMetricStatsMethod(), RequiredPermission.of(Role.READ));
    // How much a namespace may take is for who runs the cluster to say, and not for who uses it.
    put(AdminServiceGrpc.getSetNamespaceLimitsMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getGetNamespaceUseMethod(), RequiredPermission.of(Role.READ));
    put(AdminServiceGrpc.getSetThresholdMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteThresholdMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getSetWebhookMethod(), RequiredPermission.of(Role.ADMIN));
    put(AdminServiceGrpc.getDeleteWebhookMethod(), RequiredPermission.of(Role.ADMIN));
    // Their addresses may hold secrets of those who get the alerts.
    put(AdminServiceGrpc.getListWebhooksMethod(), RequiredPermission.of(Role.ADMIN));
    put(
        AdminServiceGrpc.getWatchEventsMethod(),
        new RequiredPermission(Where.NAMESPACE_OR_ALL, Role.READ));
    put(AdminServiceGrpc.getCreateSnapshotMethod(), RequiredPermission.of(Role.ADMIN));

    // SnapshotAccess limits these two to the caller's namespaces.
    put(
        AdminServiceGrpc.getListSnapshotsMethod(),
        new RequiredPermission(Where.CLUSTER_OR_OWN_NAMESPACES, Role.READ));
    put(
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        new RequiredPermission(Where.CLUSTER_OR_OWN_NAMESPACES, Role.ADMIN));
    put(AdminServiceGrpc.getRestoreSnapshotMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getExportSnapshotMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getImportSnapshotMethod(), CHANGE_CLUSTER);

    put(AdminServiceGrpc.getListRangesMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getListBookiesMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getRemoveBookieMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getDrainShardMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRebalanceMethod(), CHANGE_CLUSTER);
    // They read whole journals, everybody's keys and users among them.
    put(AdminServiceGrpc.getVerifyRangesMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getReadLogMethod(), CHANGE_CLUSTER);
    put(AdminServiceGrpc.getRepairHistoryMethod(), CHANGE_CLUSTER);

    RangeServiceGrpc.getServiceDescriptor()
        .getMethods()
        .forEach(method -> put(method, RequiredPermission.ofCluster(Role.PEER)));
    put(ScanServiceGrpc.getScanMethod(), RequiredPermission.ofCluster(Role.PEER));
  }

  private static void put(MethodDescriptor<?, ?> method, RequiredPermission need) {
    BY_METHOD.put(method.getFullMethodName(), need);
  }

  /**
   * What a call needs; null for one that is not in the table, which nobody may make.
   *
   * @param method its full name, {@code tallyring.v1.CounterService/Record}
   */
  public static @Nullable RequiredPermission of(String method) {
    RequiredPermission need = BY_METHOD.get(method);
    if (need != null) {
      return need;
    }
    if (method.startsWith("grpc.health.v1.Health/")) {
      return RequiredPermission.NOTHING;
    }
    return method.startsWith("grpc.reflection.v1.ServerReflection/")
        ? RequiredPermission.A_NAME
        : null;
  }
}
