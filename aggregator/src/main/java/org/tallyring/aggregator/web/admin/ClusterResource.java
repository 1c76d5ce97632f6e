package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.query.text.MessageDocument;

/** The routes for the topology, the status and range statistics. */
record ClusterResource(Cluster cluster, ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/status", AdminServiceGrpc.getGetStatusMethod(), Routes.blocking(this::status));
    routes.add(
        "GET /v1/cluster",
        TopologyServiceGrpc.getGetTopologyMethod(),
        Routes.immediate(this::cluster));
    routes.add(
        "GET /v1/ranges", AdminServiceGrpc.getListRangesMethod(), Routes.blocking(this::ranges));
  }

  /** The diagnosis of the cluster. Its verdict does not change the HTTP status. */
  private RestResponse status(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    GetStatusResponse status =
        admin.call(AdminServiceGrpc.getGetStatusMethod(), GetStatusRequest.getDefaultInstance());
    return parameters.reply().with(Json.of(MessageDocument.of(status)));
  }

  /** The shards, and the ranges with their owners. */
  private RestResponse cluster(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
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
  private RestResponse ranges(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    ListRangesResponse response =
        admin.call(AdminServiceGrpc.getListRangesMethod(), ListRangesRequest.getDefaultInstance());
    return parameters.reply().with(document(response));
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
}
