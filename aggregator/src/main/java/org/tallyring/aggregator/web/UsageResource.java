package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.UsageAccess;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.query.text.MessageDocument;

/** The route of the usage report. Its fields are those of the RPC; unset ones are omitted. */
record UsageResource(ForwardedAdminService admin) {

  /** Heap and disk by namespace, metric and kind. */
  @Get("/v1/usage")
  @PermissionOf("AdminService/GetUsage")
  public CompletableFuture<HttpResponse> usage(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of("namespace", "limit"));
    GetUsageRequest.Builder request = GetUsageRequest.newBuilder();
    String namespace = parameters.text("namespace");
    if (namespace != null) {
      request.addNamespaces(namespace);
    }
    Integer limit = parameters.number("limit", ErrorReason.ERROR_REASON_BAD_PARAMETER, "1..100");
    if (limit != null) {
      request.setLimit(limit);
    }

    return admin
        .call(
            AdminServiceGrpc.getGetUsageMethod(),
            UsageAccess.permitted(RestAuthorizer.callerOf(context), request.build()))
        .thenApply(usage ->
            parameters.reply().with(Json.of(MessageDocument.of(usage)).without("range_ids")));
  }
}
