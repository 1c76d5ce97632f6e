package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ListIncidentsRequest;
import org.tallyring.proto.v1.OpenIncident;

/** The route for the open incidents of a namespace's threshold rules. */
record IncidentsResource(ForwardedAdminService admin) {

  @Get("/v1/namespaces/{namespace}/incidents")
  @PermissionOf("AdminService/ListIncidents")
  public CompletableFuture<HttpResponse> list(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getListIncidentsMethod(),
            ListIncidentsRequest.newBuilder().setNamespace(namespace).build())
        .thenApply(response -> {
          ObjectNode document = Json.object();
          ArrayNode rows = document.putArray("incidents");
          for (OpenIncident incident : response.getIncidentsList()) {
            EventText.fields(incident).forEach(rows.addObject()::putPOJO);
          }
          return parameters.reply().with(document.put("omitted", response.getOmitted()));
        });
  }
}
