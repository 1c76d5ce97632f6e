package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpMethod;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.RpcPermissions;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Maps each route to its required permission, usually that of the equivalent RPC. */
final class RestPermissions {

  private static final String NAMESPACES = "/v1/namespaces";
  private static final String NAMESPACE = NAMESPACES + "/:namespace";
  private static final String METRIC = NAMESPACE + "/metrics/:metric";

  private static final RequiredPermission SEE_CLUSTER = RequiredPermission.ofCluster(Role.READ);

  private static final Map<String, RequiredPermission> BY_ROUTE = new HashMap<>();

  static {
    // The web UI's files are public; the UI prompts for a token.
    Pages.FILES.keySet().forEach(path -> put("GET", path, RequiredPermission.NOTHING));
    put("GET", "/docs/*", RequiredPermission.NOTHING);
    put("GET", "/healthz", RequiredPermission.NOTHING);
    put("GET", "/livez", RequiredPermission.NOTHING);
    put("GET", "/readyz", RequiredPermission.NOTHING);
    put("GET", "/v1/session", RequiredPermission.A_NAME);
    put("POST", "/v1/session", RequiredPermission.NOTHING);
    put("DELETE", "/v1/session", RequiredPermission.NOTHING);

    put("GET", "/top-k", TopKServiceGrpc.getGetTopKMethod());
    put("GET", METRIC + "/top-k", TopKServiceGrpc.getGetTopKMethod());
    put("GET", METRIC + "/top-k/stream", TopKServiceGrpc.getWatchTopKMethod());
    put("GET", METRIC + "/total", TopKServiceGrpc.getGetTopKMethod());
    put("GET", METRIC + "/ranking", TopKServiceGrpc.getListRankingMethod());
    put("GET", METRIC + "/trending", TopKServiceGrpc.getGetTrendingMethod());
    put("POST", NAMESPACE + "/query", QueryServiceGrpc.getQueryMethod());
    put("GET", NAMESPACE + "/funnel", QueryServiceGrpc.getQueryMethod());
    put("GET", METRIC + "/cohorts", QueryServiceGrpc.getQueryMethod());
    put("GET", METRIC + "/ranks", TopKServiceGrpc.getGetRankMethod());
    put("GET", METRIC + "/ranks/:key", TopKServiceGrpc.getGetRankMethod());
    put("GET", METRIC + "/counts", CounterServiceGrpc.getGetCountsMethod());
    put("GET", METRIC + "/counts/:key", CounterServiceGrpc.getGetCountsMethod());
    put("GET", METRIC + "/series", CounterServiceGrpc.getGetSeriesMethod());
    put("GET", METRIC + "/series/:key", CounterServiceGrpc.getGetSeriesMethod());
    put("POST", NAMESPACE + "/events", CounterServiceGrpc.getRecordMethod());
    // The token may be in the body; the resource checks it.
    put("POST", "/v1/batch", RequiredPermission.NOTHING);
    put("POST", "/v1/track", RequiredPermission.NOTHING);
    put("GET", "/v1/events", AdminServiceGrpc.getWatchEventsMethod());

    put("GET", NAMESPACES, AdminServiceGrpc.getListNamespacesMethod());
    // The namespace is in the body; the resource checks the role.
    put("POST", NAMESPACES, RequiredPermission.A_NAME);
    put("GET", NAMESPACE, AdminServiceGrpc.getGetNamespaceMethod());
    put("PUT", NAMESPACE + "/limits", AdminServiceGrpc.getSetNamespaceLimitsMethod());
    put("DELETE", NAMESPACE, AdminServiceGrpc.getDeleteNamespaceMethod());
    put("GET", NAMESPACE + "/metrics", AdminServiceGrpc.getGetMetricStatsMethod());
    put("POST", NAMESPACE + "/metrics", AdminServiceGrpc.getCreateMetricMethod());
    put("GET", METRIC, AdminServiceGrpc.getGetMetricStatsMethod());
    put("PUT", METRIC, AdminServiceGrpc.getSwapMetricMethod());
    put("PATCH", NAMESPACE, AdminServiceGrpc.getUpdateNamespaceMethod());
    put("DELETE", NAMESPACE + "/keys", AdminServiceGrpc.getDeleteKeysMethod());
    put("DELETE", NAMESPACE + "/keys/:key", AdminServiceGrpc.getDeleteKeysMethod());
    put("DELETE", METRIC, AdminServiceGrpc.getDeleteMetricMethod());
    put("PUT", METRIC + "/labels/:label", AdminServiceGrpc.getAddLabelMethod());
    put("GET", NAMESPACE + "/thresholds", RequiredPermission.of(Role.READ));
    put("PUT", NAMESPACE + "/thresholds/:rule", AdminServiceGrpc.getSetThresholdMethod());
    put("DELETE", NAMESPACE + "/thresholds/:rule", AdminServiceGrpc.getDeleteThresholdMethod());
    put("GET", NAMESPACE + "/webhooks", AdminServiceGrpc.getListWebhooksMethod());
    put("PUT", NAMESPACE + "/webhooks/:webhook", AdminServiceGrpc.getSetWebhookMethod());
    put("DELETE", NAMESPACE + "/webhooks/:webhook", AdminServiceGrpc.getDeleteWebhookMethod());

    put("GET", "/v1/snapshots", AdminServiceGrpc.getListSnapshotsMethod());
    // The namespace is in the body; the resource checks the role.
    put("POST", "/v1/snapshots", RequiredPermission.A_NAME);
    put("DELETE", "/v1/snapshots/:snapshot", AdminServiceGrpc.getDeleteSnapshotMethod());
    put("POST", "/v1/snapshots/:snapshot/restore", AdminServiceGrpc.getRestoreSnapshotMethod());

    put("GET", "/v1/cluster", TopologyServiceGrpc.getGetTopologyMethod());
    put("GET", "/v1/shards", TopologyServiceGrpc.getGetTopologyMethod());
    put("POST", "/v1/shards/:shard/drain", AdminServiceGrpc.getDrainShardMethod());
    put("GET", "/v1/ranges", AdminServiceGrpc.getListRangesMethod());
    put("GET", "/v1/decisions", SEE_CLUSTER);
    put("POST", "/v1/rebalance", AdminServiceGrpc.getRebalanceMethod());
    put("GET", "/v1/bookies", AdminServiceGrpc.getListBookiesMethod());
    put("DELETE", "/v1/bookies/:bookie", AdminServiceGrpc.getRemoveBookieMethod());
    // Metrics reveal the namespaces' names and traffic.
    put("GET", "/metrics", SEE_CLUSTER);
  }

  /** Caches the templates of Armeria's route patterns. */
  private static final Map<String, String> TEMPLATES = new ConcurrentHashMap<>();

  private RestPermissions() {}

  private static void put(String method, String route, RequiredPermission permission) {
    BY_ROUTE.put(method + " " + route, permission);
  }

  private static void put(String method, String route, MethodDescriptor<?, ?> call) {
    RequiredPermission permission = RpcPermissions.of(call.getFullMethodName());
    if (permission == null) {
      throw new IllegalStateException(
          call.getFullMethodName() + ": no permission is defined for this method");
    }
    put(method, route, permission);
  }

  /**
   * Returns the required permission, or null for an unlisted route, which is denied to all.
   *
   * @param pattern Armeria's pattern for the route
   */
  static @Nullable RequiredPermission of(HttpMethod method, String pattern) {
    String name = method == HttpMethod.HEAD ? HttpMethod.GET.name() : method.name();
    return BY_ROUTE.get(name + " " + TEMPLATES.computeIfAbsent(pattern, RestPermissions::template));
  }

  /** Converts a regex route to a template with named parameters. */
  private static String template(String pattern) {
    return pattern
        .replaceAll("^\\^|\\$$", "")
        .replaceAll("\\(\\?<(\\w+)>\\[\\^/]\\+\\)", ":$1")
        .replace("[^/]+", ":key");
  }
}
