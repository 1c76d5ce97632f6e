package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;

/**
 * Responds to an unknown gRPC method with UNIMPLEMENTED instead of a REST error. It needs no
 * credential, because the default health check of an AWS load balancer expects that status.
 */
final class UnknownGrpcMethods implements DecoratingHttpServiceFunction {

  @Override
  public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    String type = request.headers().get(HttpHeaderNames.CONTENT_TYPE, "");
    if (!type.startsWith("application/grpc")
        || context.config().service().as(GrpcService.class) != null) {
      return next.serve(context, request);
    }
    return HttpResponse.of(
        ResponseHeaders.builder(HttpStatus.OK)
            .set(HttpHeaderNames.CONTENT_TYPE, type)
            .setInt("grpc-status", Status.Code.UNIMPLEMENTED.value())
            .set("grpc-message", "unknown method. Check its name and the release of the server")
            .endOfStream(true)
            .build());
  }
}
