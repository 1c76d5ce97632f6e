package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CancelDrainRequest;
import org.tallyring.proto.v1.CancelDrainResponse;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.DrainShardResponse;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;

/** The routes that show and change the assignment of ranges to shards. */
record PlacementResource(Cluster cluster, ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/shards",
        TopologyServiceGrpc.getGetTopologyMethod(),
        Routes.immediate(this::shards));
    routes.add(
        "POST /v1/shards/{shard}/drain",
        AdminServiceGrpc.getDrainShardMethod(),
        Routes.blocking(this::drain));
    routes.add(
        "DELETE /v1/shards/{shard}/drain",
        AdminServiceGrpc.getCancelDrainMethod(),
        Routes.blocking(this::cancelDrain));
    routes.add(
        "POST /v1/rebalance",
        AdminServiceGrpc.getRebalanceMethod(),
        Routes.blocking(this::rebalance));
    routes.add(
        "GET /v1/decisions",
        Routes.needing(RequiredPermission.ofCluster(Role.READ)),
        Routes.blocking(this::decisions));
  }

  /** Lists the shards with their states, including those that are down but not removed. */
  private RestResponse shards(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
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
  private RestResponse drain(RestRequest http) {
    String shard = http.param("shard");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody.of(http, List.of());
    DrainShardResponse response =
        admin.call(
            AdminServiceGrpc.getDrainShardMethod(),
            DrainShardRequest.newBuilder().setShardId(shard).build());
    return parameters
        .reply()
        .with(Json.object().put("shard", shard).put("left", response.getRangesLeft()));
  }

  /** Cancels the drain of a shard, which then gets its share back. */
  private RestResponse cancelDrain(RestRequest http) {
    String shard = http.param("shard");
    Parameters parameters = new Parameters(http, List.of());
    CancelDrainResponse response =
        admin.call(
            AdminServiceGrpc.getCancelDrainMethod(),
            CancelDrainRequest.newBuilder().setShardId(shard).build());
    return parameters
        .reply()
        .with(Json.object().put("shard", shard).put("cancelled", response.getCancelled()));
  }

  /** Rebalances the ranges, or only returns the planned moves in a dry run. */
  private RestResponse rebalance(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    boolean dryRun = RequestBody.of(http, List.of("dry_run")).flag("dry_run");
    RebalanceResponse response = plan(dryRun);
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
  }

  /** Lists the controllers' recent decisions, newest first. */
  private RestResponse decisions(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    RebalanceResponse response = plan(true);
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
  }

  private RebalanceResponse plan(boolean dryRun) {
    return admin.call(
        AdminServiceGrpc.getRebalanceMethod(),
        RebalanceRequest.newBuilder().setDryRun(dryRun).build());
  }
}
