package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.UpdateClusterRequest;

/** The routes that list and decommission bookies, and raise their replicas. */
record BookiesResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add("GET /v1/bookies", AdminServiceGrpc.getListBookiesMethod(), this::list);
    routes.add(
        "POST /v1/bookies/{bookie}/accept-loss",
        AdminServiceGrpc.getAcceptBookieLossMethod(),
        this::acceptLoss);
    routes.add("PATCH /v1/cluster", AdminServiceGrpc.getUpdateClusterMethod(), this::updateCluster);
    routes.add(
        "DELETE /v1/bookies/{bookie}", AdminServiceGrpc.getRemoveBookieMethod(), this::remove);
  }

  /** Lists the bookies, including those that are down but not decommissioned. */
  private CompletableFuture<RestResponse> list(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getListBookiesMethod(),
            ListBookiesRequest.getDefaultInstance())
        .thenApply(response -> {
          ObjectNode document = Json.object();
          ArrayNode rows = document.putArray("bookies");
          for (Bookie bookie : response.getBookiesList()) {
            rows.addObject()
                .put("bookie", bookie.getId())
                .put("address", bookie.getAddress())
                .put("zone", bookie.getZone())
                .put("state", bookie.getState().name().replace("BOOKIE_STATE_", ""))
                .put("problem", bookie.getProblem());
          }
          return parameters.reply().with(document);
        });
  }

  /** Lets a bookie continue without the entries that it cannot repair. */
  private CompletableFuture<RestResponse> acceptLoss(RestRequest http) {
    String bookie = http.param("bookie");
    Parameters parameters = new Parameters(http, List.of());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getAcceptBookieLossMethod(),
            AcceptBookieLossRequest.newBuilder().setBookieId(bookie).build())
        .thenApply(
            response -> Json.object().put("bookie", bookie).put("problem", response.getProblem()))
        .thenApply(document -> parameters.reply().with(document));
  }

  /** Raises the cluster's replicas. */
  private CompletableFuture<RestResponse> updateCluster(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("replicas"));
    String text = parameters.text("replicas", "");
    if (!text.matches("[0-9]{1,9}")) {
      throw Parameters.bad(
          "replicas",
          (text.isEmpty() ? "missing" : text) + " (expected: 3 or 5, as a query parameter)");
    }
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getUpdateClusterMethod(),
            UpdateClusterRequest.newBuilder().setReplicas(Integer.parseInt(text)).build())
        .thenApply(response -> Json.object().put("replicas", response.getReplicas()))
        .thenApply(document -> parameters.reply().with(document));
  }

  /** Decommissions a bookie that is down, or reports how many ledgers still need re-replication. */
  private CompletableFuture<RestResponse> remove(RestRequest http) {
    String bookie = http.param("bookie");
    Parameters parameters = new Parameters(http, List.of("replace"));
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getRemoveBookieMethod(),
            RemoveBookieRequest.newBuilder()
                .setBookieId(bookie)
                .setReplace(parameters.flag("replace"))
                .build())
        .thenApply(response ->
            parameters
                .reply()
                .with(
                    Json.object()
                        .put("bookie", bookie)
                        .put("ledgers_left", response.getLedgersLeft())
                        .put("removed", response.getLedgersLeft() == 0)));
  }
}
