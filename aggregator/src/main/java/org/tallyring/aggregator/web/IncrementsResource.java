package org.tallyring.aggregator.web;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.Caller;
import org.tallyring.access.ResponseFilter;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.query.text.IncrementsDocument;

/** The route that lists the increments of a key. */
record IncrementsResource(ForwardedAdminService admin) {

  /** A page of the counted increments of one key, latest first. */
  @Get("/v1/namespaces/{namespace}/events")
  @PermissionOf("AdminService/ListIncrements")
  public CompletableFuture<HttpResponse> list(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters =
        new Parameters(context, List.of("key", "metric", "page_size", "page_token"));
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
    Caller caller = RestAuthorizer.callerOf(context);
    return admin
        .call(AdminServiceGrpc.getListIncrementsMethod(), request.build())
        .thenApply(page ->
            parameters
                .reply()
                .with(
                    Json.of(
                        IncrementsDocument.of(
                            request.build(), ResponseFilter.visibleTo(caller, page)))));
  }
}
