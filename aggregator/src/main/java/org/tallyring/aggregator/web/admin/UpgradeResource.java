package org.tallyring.aggregator.web.admin;

import io.grpc.MethodDescriptor;
import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.UpgradeRequest;
import org.tallyring.proto.v1.UpgradeResponse;

/** The routes that hold and switch the storage format. */
record UpgradeResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "POST /v1/upgrade/hold",
        AdminServiceGrpc.getHoldUpgradeMethod(),
        Routes.blocking(this::hold));
    routes.add(
        "POST /v1/upgrade/finalize",
        AdminServiceGrpc.getFinalizeUpgradeMethod(),
        Routes.blocking(this::finish));
  }

  private RestResponse hold(RestRequest http) {
    return call(http, AdminServiceGrpc.getHoldUpgradeMethod());
  }

  private RestResponse finish(RestRequest http) {
    return call(http, AdminServiceGrpc.getFinalizeUpgradeMethod());
  }

  private RestResponse call(
      RestRequest http, MethodDescriptor<UpgradeRequest, UpgradeResponse> method) {
    Parameters parameters = new Parameters(http, List.of());
    UpgradeResponse response = admin.call(method, UpgradeRequest.getDefaultInstance());
    return parameters
        .reply()
        .with(
            Json.object()
                .put("storage_format", response.getStorageFormat())
                .put("newest_format", response.getNewestFormat()));
  }
}
