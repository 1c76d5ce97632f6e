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
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ListIncidentsRequest;
import org.tallyring.proto.v1.ListIncidentsResponse;
import org.tallyring.proto.v1.OpenIncident;

/** The route for the open incidents of a namespace's threshold rules. */
record IncidentsResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/incidents",
        AdminServiceGrpc.getListIncidentsMethod(),
        Routes.blocking(this::list));
  }

  private RestResponse list(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    ListIncidentsResponse response =
        admin.call(
            AdminServiceGrpc.getListIncidentsMethod(),
            ListIncidentsRequest.newBuilder().setNamespace(namespace).build());
    ObjectNode document = Json.object();
    ArrayNode rows = document.putArray("incidents");
    for (OpenIncident incident : response.getIncidentsList()) {
      EventText.fields(incident).forEach(rows.addObject()::putPOJO);
    }
    return parameters.reply().with(document.put("omitted", response.getOmitted()));
  }
}
