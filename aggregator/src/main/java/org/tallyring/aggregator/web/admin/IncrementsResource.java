package org.tallyring.aggregator.web.admin;

import com.google.protobuf.ByteString;
import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.query.text.IncrementsDocument;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.ResponseFilter;

/** The route that lists the increments of a key. */
record IncrementsResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/events",
        AdminServiceGrpc.getListIncrementsMethod(),
        Routes.blocking(this::list));
  }

  /** A page of the counted increments of one key, latest first. */
  private RestResponse list(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters =
        new Parameters(http, List.of("key", "metric", "page_size", "page_token"));
    ListIncrementsRequest.Builder request =
        ListIncrementsRequest.newBuilder()
            .setNamespace(namespace)
            .setKey(ByteString.copyFromUtf8(parameters.text("key", "")))
            .setMetric(parameters.text("metric", ""))
            .setPageToken(parameters.text("page_token", ""));
    Integer pageSize = parameters.number("page_size", ErrorReason.ERROR_REASON_BAD_SIZE, "1..1000");
    if (pageSize != null) {
      request.setPageSize(pageSize);
    }
    Caller caller = http.caller();
    ListIncrementsResponse page =
        admin.call(AdminServiceGrpc.getListIncrementsMethod(), request.build());
    return parameters
        .reply()
        .with(
            Json.of(
                IncrementsDocument.of(request.build(), ResponseFilter.visibleTo(caller, page))));
  }
}
