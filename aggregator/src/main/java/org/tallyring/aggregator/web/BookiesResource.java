package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Patch;
import com.linecorp.armeria.server.annotation.Post;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.UpdateClusterRequest;

/** The routes that list and decommission bookies, and raise their replicas. */
record BookiesResource(ForwardedAdminService admin) {

  /** Lists the bookies, including those that are down but not decommissioned. */
  @Get("/v1/bookies")
  @PermissionOf("AdminService/ListBookies")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(AdminServiceGrpc.getListBookiesMethod(), ListBookiesRequest.getDefaultInstance())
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
  @Post("/v1/bookies/{bookie}/accept-loss")
  @PermissionOf("AdminService/AcceptBookieLoss")
  public CompletableFuture<HttpResponse> acceptLoss(
      ServiceRequestContext context, @Param("bookie") String bookie) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getAcceptBookieLossMethod(),
            AcceptBookieLossRequest.newBuilder().setBookieId(bookie).build())
        .thenApply(
            response -> Json.object().put("bookie", bookie).put("problem", response.getProblem()))
        .thenApply(document -> parameters.reply().with(document));
  }

  /** Raises the cluster's replicas. */
  @Patch("/v1/cluster")
  @PermissionOf("AdminService/UpdateCluster")
  public CompletableFuture<HttpResponse> updateCluster(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of("replicas"));
    String text = parameters.text("replicas", "");
    if (!text.matches("[0-9]{1,9}")) {
      throw Parameters.bad(
          "replicas",
          (text.isEmpty() ? "missing" : text) + " (expected: 3 or 5, as a query parameter)");
    }
    return admin
        .call(
            AdminServiceGrpc.getUpdateClusterMethod(),
            UpdateClusterRequest.newBuilder().setReplicas(Integer.parseInt(text)).build())
        .thenApply(response -> Json.object().put("replicas", response.getReplicas()))
        .thenApply(document -> parameters.reply().with(document));
  }

  /** Decommissions a bookie that is down, or reports how many ledgers still need re-replication. */
  @Delete("/v1/bookies/{bookie}")
  @PermissionOf("AdminService/RemoveBookie")
  public CompletableFuture<HttpResponse> remove(
      ServiceRequestContext context, @Param("bookie") String bookie) {
    Parameters parameters = new Parameters(context, List.of("replace"));
    return admin
        .call(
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
