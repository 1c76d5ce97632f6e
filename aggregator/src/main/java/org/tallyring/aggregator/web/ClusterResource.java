package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Coverage;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.TopologySnapshot;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.query.text.MessageDocument;

/** The routes for the topology, range statistics and health probes. */
record ClusterResource(Cluster cluster, CollectedRankings rankings, ForwardedAdminService admin) {

  /** The diagnosis of the cluster. Its verdict does not change the HTTP status. */
  @Get("/v1/status")
  @PermissionOf("AdminService/GetStatus")
  public CompletableFuture<HttpResponse> status(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(AdminServiceGrpc.getGetStatusMethod(), GetStatusRequest.getDefaultInstance())
        .thenApply(status -> parameters.reply().with(Json.of(MessageDocument.of(status))));
  }

  /** The shards, and the ranges with their owners. */
  @Get("/v1/cluster")
  @PermissionOf("TopologyService/GetTopology")
  public HttpResponse cluster(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    TopologySnapshot snapshot = cluster.topology();
    if (!snapshot.isKnown()) {
      throw ShardCalls.noShard();
    }
    Topology topology = snapshot.topology();
    ObjectNode document = Json.object();
    document.put("cluster", topology.getCluster());
    document.put("cluster_id", topology.getClusterId());
    document.put("range_count", topology.getRangeCount());
    document.put("hash_name", topology.getHashName());
    document.put("controller", topology.getController());
    document.put("out_of_touch", topology.getOutOfTouch());
    document.put("under_replicated_ledgers", topology.getUnderReplicatedLedgers());
    document.put("replica_count_failed", topology.getReplicaCountFailed());
    ArrayNode shards = document.putArray("shards");
    for (ShardMember shard : topology.getShardsList()) {
      shards
          .addObject()
          .put("id", shard.getId())
          .put("address", shard.getAddress())
          .put("weight", Integer.toUnsignedLong(shard.getWeight()))
          .put("zone", shard.getZone())
          .put("state", shard.getState().name().replace("MEMBER_STATE_", ""))
          .put("version", shard.getVersion());
    }
    ArrayNode ranges = document.putArray("ranges");
    for (RangeOwnership range : topology.getRangesList()) {
      ranges
          .addObject()
          .put("range_id", range.getRangeId())
          .put("owner", range.getOwner())
          .put("epoch", range.getEpoch())
          .put("assigned", range.getAssigned())
          .put("serving", range.getServing())
          .put("unwritable", range.getUnwritable())
          .put("stored_replicas", snapshot.storedReplicas(range.getRangeId()));
    }
    return parameters.reply().with(document);
  }

  /** The statistics of the ranges whose owners respond, with the column names of the CLI. */
  @Get("/v1/ranges")
  @PermissionOf("AdminService/ListRanges")
  public CompletableFuture<HttpResponse> ranges(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(AdminServiceGrpc.getListRangesMethod(), ListRangesRequest.getDefaultInstance())
        .thenApply(response -> parameters.reply().with(document(response)));
  }

  private ObjectNode document(ListRangesResponse response) {
    TopologySnapshot topology = cluster.topology();
    ObjectNode document = Json.object();
    ArrayNode ranges = document.putArray("ranges");
    for (RangeStatus range : response.getRangesList()) {
      ranges
          .addObject()
          .put("range", range.getRangeId())
          .put("owner", range.getOwner())
          .put("epoch", range.getEpoch())
          .put("state", range.getState())
          .put("keys", range.getKeys())
          .put("increments", range.getIncrements())
          .put("journal_bytes", range.getJournalBytes())
          .put("copies", range.getCopies())
          .put("degraded", range.getDegraded())
          .put("increments_per_second", range.getIncrementsPerSecond())
          .put("bytes", range.getBytes())
          .put("stored_replicas", topology.storedReplicas(range.getRangeId()));
    }
    return document;
  }

  /** The liveness probe. A supervisor may restart a process that does not respond. */
  @Get("/livez")
  @Permission(Scope.ANONYMOUS)
  public HttpResponse life(ServiceRequestContext context) {
    new Parameters(context, List.of());
    return Json.response(HttpStatus.OK, Json.object().put("status", "alive"));
  }

  /** The readiness probe. A node adds its own conditions. */
  @Get("/readyz")
  @Permission(Scope.ANONYMOUS)
  public HttpResponse readiness(ServiceRequestContext context) {
    return health(context);
  }

  /**
   * Returns 200 while any query can be served, so that a write outage does not remove the
   * aggregator from a load balancer.
   */
  @Get("/healthz")
  @Permission(Scope.ANONYMOUS)
  public HttpResponse health(ServiceRequestContext context) {
    new Parameters(context, List.of());
    Coverage coverage = rankings.coverage();
    boolean serving = !coverage.isEmpty();
    ObjectNode document = Json.object();
    TopologySnapshot topology = cluster.topology();
    long unwritable = topology.unwritableRanges();
    int underReplicated = topology.topology().getUnderReplicatedLedgers();
    boolean countFailed = topology.topology().getReplicaCountFailed();
    // Without ZooKeeper, shards cannot report an outage.
    boolean disconnected = topology.topology().getOutOfTouch();
    boolean degraded =
        unwritable > 0
            || underReplicated > 0
            || countFailed
            || disconnected
            || coverage.rangesIncluded() < coverage.rangesTotal();
    document.put("status", !serving ? "not_serving" : degraded ? "degraded" : "serving");
    if (!serving) {
      document.put(
          "cause",
          topology.isKnown()
              ? "no shard returns a range; check tally shards and tally ranges"
              : "no shard has responded yet; check that the shards run and reach ZooKeeper, and on a separate aggregator check aggregator.seeds");
    }
    document.put("shards", topology.addresses().size());
    document.put("ranges_total", coverage.rangesTotal());
    document.put("ranges_included", coverage.rangesIncluded());
    if (unwritable > 0) {
      document.put("ranges_unwritable", unwritable);
    }
    if (underReplicated > 0) {
      document.put("under_replicated_ledgers", underReplicated);
    }
    if (countFailed) {
      document.put("replica_count_failed", true);
    }
    if (disconnected) {
      document.put("out_of_touch", true);
    }
    return Json.response(serving ? HttpStatus.OK : HttpStatus.SERVICE_UNAVAILABLE, document);
  }
}
