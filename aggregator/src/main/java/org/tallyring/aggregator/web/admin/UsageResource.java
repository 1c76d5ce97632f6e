package org.tallyring.aggregator.web.admin;

import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.query.text.MessageDocument;
import org.tallyring.rpc.authorization.UsageAccess;

/** The route of the usage report. Its fields are those of the RPC; unset ones are omitted. */
record UsageResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add("GET /v1/usage", AdminServiceGrpc.getGetUsageMethod(), Routes.blocking(this::usage));
  }

  /** Heap and disk by namespace, metric and kind. */
  private RestResponse usage(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("namespace", "limit"));
    GetUsageRequest.Builder request =
        GetUsageRequest.newBuilder().addAllNamespaces(parameters.names("namespace"));
    Integer limit = parameters.number("limit", ErrorReason.ERROR_REASON_BAD_PARAMETER, "1..100");
    if (limit != null) {
      request.setLimit(limit);
    }

    GetUsageResponse usage =
        admin.call(
            AdminServiceGrpc.getGetUsageMethod(),
            UsageAccess.permitted(http.caller(), request.build()));
    return parameters.reply().with(Json.of(MessageDocument.of(usage)).without("range_ids"));
  }
}
