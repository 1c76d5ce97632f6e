package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import org.tallyring.proto.v1.AcceptBookieLossResponse;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.ListBookiesResponse;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.RemoveBookieResponse;
import org.tallyring.proto.v1.UpdateClusterRequest;
import org.tallyring.proto.v1.UpdateClusterResponse;

/** The routes that list and decommission bookies, and raise their replicas. */
record BookiesResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/bookies", AdminServiceGrpc.getListBookiesMethod(), Routes.blocking(this::list));
    routes.add(
        "POST /v1/bookies/{bookie}/accept-loss",
        AdminServiceGrpc.getAcceptBookieLossMethod(),
        Routes.blocking(this::acceptLoss));
    routes.add(
        "PATCH /v1/cluster",
        AdminServiceGrpc.getUpdateClusterMethod(),
        Routes.blocking(this::updateCluster));
    routes.add(
        "DELETE /v1/bookies/{bookie}",
        AdminServiceGrpc.getRemoveBookieMethod(),
        Routes.blocking(this::remove));
  }

  /** Lists the bookies, including those that are down but not decommissioned. */
  private RestResponse list(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    ListBookiesResponse response =
        admin.call(
            AdminServiceGrpc.getListBookiesMethod(), ListBookiesRequest.getDefaultInstance());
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
  }

  /** Lets a bookie continue without the entries that it cannot repair. */
  private RestResponse acceptLoss(RestRequest http) {
    String bookie = http.param("bookie");
    Parameters parameters = new Parameters(http, List.of());
    AcceptBookieLossResponse response =
        admin.call(
            AdminServiceGrpc.getAcceptBookieLossMethod(),
            AcceptBookieLossRequest.newBuilder().setBookieId(bookie).build());
    return parameters
        .reply()
        .with(Json.object().put("bookie", bookie).put("problem", response.getProblem()));
  }

  /** Raises the cluster's replicas. */
  private RestResponse updateCluster(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("replicas"));
    String text = parameters.text("replicas", "");
    if (!text.matches("[0-9]{1,9}")) {
      throw Parameters.bad(
          "replicas",
          (text.isEmpty() ? "missing" : text) + " (expected: 3 or 5, as a query parameter)");
    }
    UpdateClusterResponse response =
        admin.call(
            AdminServiceGrpc.getUpdateClusterMethod(),
            UpdateClusterRequest.newBuilder().setReplicas(Integer.parseInt(text)).build());
    return parameters.reply().with(Json.object().put("replicas", response.getReplicas()));
  }

  /** Decommissions a bookie that is down, or reports how many ledgers still need re-replication. */
  private RestResponse remove(RestRequest http) {
    String bookie = http.param("bookie");
    Parameters parameters = new Parameters(http, List.of("replace"));
    RemoveBookieResponse response =
        admin.call(
            AdminServiceGrpc.getRemoveBookieMethod(),
            RemoveBookieRequest.newBuilder()
                .setBookieId(bookie)
                .setReplace(parameters.flag("replace"))
                .build());
    return parameters
        .reply()
        .with(
            Json.object()
                .put("bookie", bookie)
                .put("ledgers_left", response.getLedgersLeft())
                .put("removed", response.getLedgersLeft() == 0));
  }
}
