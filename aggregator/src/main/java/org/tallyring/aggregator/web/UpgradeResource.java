package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Post;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.UpgradeRequest;
import org.tallyring.proto.v1.UpgradeResponse;

/** The routes that hold and switch the storage format. */
record UpgradeResource(ForwardedAdminService admin) {

  @Post("/v1/upgrade/hold")
  @PermissionOf("AdminService/HoldUpgrade")
  public CompletableFuture<HttpResponse> hold(ServiceRequestContext context) {
    return call(context, AdminServiceGrpc.getHoldUpgradeMethod());
  }

  @Post("/v1/upgrade/finalize")
  @PermissionOf("AdminService/FinalizeUpgrade")
  public CompletableFuture<HttpResponse> finish(ServiceRequestContext context) {
    return call(context, AdminServiceGrpc.getFinalizeUpgradeMethod());
  }

  private CompletableFuture<HttpResponse> call(
      ServiceRequestContext context, MethodDescriptor<UpgradeRequest, UpgradeResponse> method) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(method, UpgradeRequest.getDefaultInstance())
        .thenApply(response ->
            Json.object()
                .put("storage_format", response.getStorageFormat())
                .put("newest_format", response.getNewestFormat()))
        .thenApply(document -> parameters.reply().with(document));
  }
}
