package org.tallyring.rpc.call;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.RequiredPermission.Scope;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;
import org.tallyring.rpc.overload.CallClass;

/** Has the policy of each RPC, for shards and aggregators. */
public final class MethodPolicies {

  private static final RequiredPermission SEE_CLUSTER = RequiredPermission.ofCluster(Role.READ);

  private static final RequiredPermission CHANGE_CLUSTER = RequiredPermission.ofCluster(Role.ADMIN);

  private static final MethodPolicy READ = MethodPolicy.of(RequiredPermission.of(Role.READ));
  private static final MethodPolicy INGEST =
      MethodPolicy.of(RequiredPermission.of(Role.INGEST)).runOnEventLoop();
  private static final MethodPolicy PEER = MethodPolicy.of(RequiredPermission.ofCluster(Role.PEER));

  /** Its requests are a name at most. */
  private static final MethodPolicy DISCOVERY =
      MethodPolicy.of(RequiredPermission.AUTHENTICATED).limitedTo(16 << 10);

  private static final MethodPolicy HEALTH =
      MethodPolicy.of(RequiredPermission.ANONYMOUS).limitedTo(4 << 10).runOnEventLoop();

  private static final Map<String, MethodPolicy> BY_METHOD = new HashMap<>();

  private MethodPolicies() {}

  static {
    put(CounterServiceGrpc.getRecordMethod(), INGEST.queuedAs(CallClass.BATCH));
    put(CounterServiceGrpc.getRecordStreamMethod(), INGEST.lasting(Lifetime.ENDLESS));
    // An attribute changes the results of all time, which a blind writer must not do.
    put(
        CounterServiceGrpc.getSetAttributesMethod(),
        MethodPolicy.of(RequiredPermission.of(Role.WRITE)).queuedAs(CallClass.BATCH));
    put(CounterServiceGrpc.getGetCountsMethod(), READ.queuedAs(CallClass.SINGLE).runOnEventLoop());
    put(CounterServiceGrpc.getGetSeriesMethod(), READ.queuedAs(CallClass.RANK));
    // A producer that imports a log needs its resume position.
    put(CounterServiceGrpc.getGetSourcePositionsMethod(), RequiredPermission.of(Role.WRITE));

    put(TopKServiceGrpc.getGetTopKMethod(), READ.queuedAs(CallClass.TOP));
    put(TopKServiceGrpc.getWatchTopKMethod(), READ.lasting(Lifetime.ENDLESS));
    put(TopKServiceGrpc.getGetRankMethod(), READ.queuedAs(CallClass.RANK));
    put(TopKServiceGrpc.getGetBreakdownMethod(), READ.queuedAs(CallClass.SCAN));
    put(TopKServiceGrpc.getListRankingMethod(), READ.queuedAs(CallClass.EXPORT));
    put(TopKServiceGrpc.getGetTrendingMethod(), READ.queuedAs(CallClass.SCAN));

    put(QueryServiceGrpc.getQueryMethod(), READ.queuedAs(CallClass.SCAN));
    put(QueryServiceGrpc.getWatchQueryMethod(), READ.lasting(Lifetime.ENDLESS));

    // Each read of a round is authorized as its own call would be.
    put(
        ReadRoundServiceGrpc.getReadRoundMethod(),
        MethodPolicy.of(RequiredPermission.AUTHENTICATED).runOnEventLoop());

    // Every client needs the topology to route its requests.
    put(TopologyServiceGrpc.getGetTopologyMethod(), DISCOVERY);
    put(TopologyServiceGrpc.getWatchTopologyMethod(), DISCOVERY.lasting(Lifetime.ENDLESS));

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
    put(
        AdminServiceGrpc.getRecordRecoveredMethod(),
        MethodPolicy.of(RequiredPermission.of(Role.ADMIN)).queuedAs(CallClass.BATCH));
    put(AdminServiceGrpc.getGetMetricStatsMethod(), RequiredPermission.of(Role.READ));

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
        MethodPolicy.of(new RequiredPermission(Scope.NAMESPACE_OR_ALL, Role.READ))
            .lasting(Lifetime.ENDLESS));
    put(AdminServiceGrpc.getCreateSnapshotMethod(), RequiredPermission.of(Role.ADMIN));

    // SnapshotAccess limits these two to the caller's namespaces.
    put(
        AdminServiceGrpc.getListSnapshotsMethod(),
        new RequiredPermission(Scope.CLUSTER_OR_OWN_NAMESPACES, Role.READ));
    put(
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        new RequiredPermission(Scope.CLUSTER_OR_OWN_NAMESPACES, Role.ADMIN));

    put(AdminServiceGrpc.getGetStatusMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getListRangesMethod(), SEE_CLUSTER);
    put(AdminServiceGrpc.getListBookiesMethod(), SEE_CLUSTER);

    put(
        AdminServiceGrpc.getReadCountedMethod(),
        MethodPolicy.of(CHANGE_CLUSTER).queuedAs(CallClass.SCAN));
    // ResponseFilter removes the ids.
    put(AdminServiceGrpc.getListIncrementsMethod(), READ.queuedAs(CallClass.EXPORT));

    // The rest is for the cluster's operator. It includes limits, so that a tenant cannot raise its
    // own, and whole journals, which contain the keys and users of all namespaces.
    AdminServiceGrpc.getServiceDescriptor().getMethods().stream()
        .filter(method -> !BY_METHOD.containsKey(method.getFullMethodName()))
        .forEach(method -> put(method, CHANGE_CLUSTER));

    RangeServiceGrpc.getServiceDescriptor()
        .getMethods()
        .forEach(method -> put(method, PEER.permission()));
    put(RangeServiceGrpc.getRecordForwardedMethod(), PEER.lasting(Lifetime.LONG).runOnEventLoop());
    put(RangeServiceGrpc.getTellTimeMethod(), PEER.runOnEventLoop());
    put(ScanServiceGrpc.getScanMethod(), PEER.runOnEventLoop());

    put(HealthGrpc.getCheckMethod(), HEALTH.lasting(Lifetime.PROBE));
    put(HealthGrpc.getWatchMethod(), HEALTH.lasting(Lifetime.ENDLESS));
    put(ServerReflectionGrpc.getServerReflectionInfoMethod(), DISCOVERY.lasting(Lifetime.ENDLESS));
  }

  private static void put(MethodDescriptor<?, ?> method, RequiredPermission permission) {
    boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
    put(method, MethodPolicy.of(permission).lasting(unary ? Lifetime.SHORT : Lifetime.LONG));
  }

  private static void put(MethodDescriptor<?, ?> method, MethodPolicy policy) {
    BY_METHOD.put(method.getFullMethodName(), policy);
  }

  /**
   * Returns the policy of an RPC.
   *
   * @throws IllegalArgumentException if it has none, so that no server starts with such a method
   */
  public static MethodPolicy of(MethodDescriptor<?, ?> method) {
    MethodPolicy policy = BY_METHOD.get(method.getFullMethodName());
    if (policy == null) {
      throw new IllegalArgumentException(
          method.getFullMethodName() + " has no policy; add it to MethodPolicies");
    }
    return policy;
  }
}
