package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RemoveBookieRequest;

/** The routes that list and decommission bookies. */
final class BookiesResource {

  private final ShardCalls calls;

  BookiesResource(ShardCalls calls) {
    this.calls = calls;
  }

  /** Lists the bookies, including those that are down but not decommissioned. */
  @Get("/v1/bookies")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getListBookiesMethod(),
            ListBookiesRequest.getDefaultInstance(),
            NamespacesResource.timeout(context),
            ShardCalls.Retry.SAFE)
        .thenApply(
            response -> {
              ObjectNode document = Json.object();
              ArrayNode rows = document.putArray("bookies");
              for (Bookie bookie : response.getBookiesList()) {
                rows.addObject()
                    .put("bookie", bookie.getId())
                    .put("address", bookie.getAddress())
                    .put("zone", bookie.getZone())
                    .put("state", bookie.getState().name().replace("BOOKIE_STATE_", ""));
              }
              return parameters.reply().with(document);
            });
  }

  /** Decommissions a bookie that is down, or reports how many ledgers still need re-replication. */
  @Delete("/v1/bookies/{bookie}")
  public CompletableFuture<HttpResponse> remove(
      ServiceRequestContext context, @Param("bookie") String bookie) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getRemoveBookieMethod(),
            RemoveBookieRequest.newBuilder().setBookieId(bookie).build(),
            NamespacesResource.timeout(context),
            ShardCalls.Retry.SAFE)
        .thenApply(
            response ->
                parameters
                    .reply()
                    .with(
                        Json.object()
                            .put("bookie", bookie)
                            .put("ledgers_left", response.getLedgersLeft())
                            .put("removed", response.getLedgersLeft() == 0)));
  }
}
