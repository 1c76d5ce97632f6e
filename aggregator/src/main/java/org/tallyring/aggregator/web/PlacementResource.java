package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Post;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.TopologySnapshot;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CancelDrainRequest;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;

/** The routes that show and change the assignment of ranges to shards. */
record PlacementResource(Cluster cluster, ForwardedAdminService admin) {

  /** Lists the shards with their states, including those that are down but not removed. */
  @Get("/v1/shards")
  @PermissionOf("TopologyService/GetTopology")
  public HttpResponse shards(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    TopologySnapshot snapshot = cluster.topology();
    if (!snapshot.isKnown()) {
      throw ShardCalls.noShard();
    }
    Topology topology = snapshot.topology();
    Map<String, Integer> serving = new HashMap<>();
    for (RangeOwnership range : topology.getRangesList()) {
      if (range.getServing()) {
        serving.merge(range.getOwner(), 1, Integer::sum);
      }
    }
    ObjectNode document = Json.object();
    ArrayNode rows = document.putArray("shards");
    topology.getShardsList().forEach(shard -> write(rows.addObject(), shard, topology, serving));
    topology
        .getGoneShardsList()
        .forEach(shard -> write(rows.addObject(), shard, topology, serving));
    return parameters.reply().with(document);
  }

  private static void write(
      ObjectNode row, ShardMember shard, Topology topology, Map<String, Integer> serving) {
    row.put("shard", shard.getId())
        .put("address", shard.getAddress())
        .put("weight", shard.getWeight())
        .put("zone", shard.getZone())
        .put("ranges", serving.getOrDefault(shard.getId(), 0))
        .put("controller", shard.getId().equals(topology.getController()))
        .put("state", shard.getState().name().replace("MEMBER_STATE_", ""))
        .put("version", shard.getVersion());
  }

  /** Starts draining a shard. {@code /v1/shards} shows the progress. */
  @Post("/v1/shards/{shard}/drain")
  @PermissionOf("AdminService/DrainShard")
  public CompletableFuture<HttpResponse> drain(
      ServiceRequestContext context, @Param("shard") String shard, AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody.of(body, List.of());
    return admin
        .call(
            AdminServiceGrpc.getDrainShardMethod(),
            DrainShardRequest.newBuilder().setShardId(shard).build())
        .thenApply(response ->
            parameters
                .reply()
                .with(Json.object().put("shard", shard).put("left", response.getRangesLeft())));
  }

  /** Cancels the drain of a shard, which then gets its share back. */
  @Delete("/v1/shards/{shard}/drain")
  @PermissionOf("AdminService/CancelDrain")
  public CompletableFuture<HttpResponse> cancelDrain(
      ServiceRequestContext context, @Param("shard") String shard) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getCancelDrainMethod(),
            CancelDrainRequest.newBuilder().setShardId(shard).build())
        .thenApply(response ->
            parameters
                .reply()
                .with(Json.object().put("shard", shard).put("cancelled", response.getCancelled())));
  }

  /** Rebalances the ranges, or only returns the planned moves in a dry run. */
  @Post("/v1/rebalance")
  @PermissionOf("AdminService/Rebalance")
  public CompletableFuture<HttpResponse> rebalance(
      ServiceRequestContext context, AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    boolean dryRun = RequestBody.of(body, List.of("dry_run")).flag("dry_run");
    return plan(dryRun)
        .thenApply(response -> {
          ObjectNode document = Json.object();
          ArrayNode moves = document.putArray("moves");
          for (RangeMove move : response.getMovesList()) {
            moves
                .addObject()
                .put("range", move.getRangeId())
                .put("from", move.getFrom())
                .put("to", move.getTo())
                .put("reason", move.getReason().name().replace("MOVE_REASON_", ""));
          }
          document.put("ranges_moving", response.getRangesMoving());
          document.put("loads_known", response.getLoadsKnown());
          return parameters.reply().with(document);
        });
  }

  /** Lists the controllers' recent decisions, newest first. */
  @Get("/v1/decisions")
  @Permission(Scope.CLUSTER)
  public CompletableFuture<HttpResponse> decisions(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return plan(true)
        .thenApply(response -> {
          ObjectNode document = Json.object();
          ArrayNode decisions = document.putArray("decisions");
          for (Decision decision : response.getDecisionsList()) {
            decisions
                .addObject()
                .put("time", EventText.time(ProtoTimes.millis(decision.getDecisionTime())))
                .put("controller", decision.getDecidedBy())
                .put("moves", decision.getMoves())
                .put("reason", decision.getReason());
          }
          return parameters.reply().with(document);
        });
  }

  private CompletableFuture<RebalanceResponse> plan(boolean dryRun) {
    return admin.call(
        AdminServiceGrpc.getRebalanceMethod(),
        RebalanceRequest.newBuilder().setDryRun(dryRun).build());
  }
}
