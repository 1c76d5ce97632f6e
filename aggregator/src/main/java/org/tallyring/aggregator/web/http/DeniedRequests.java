package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Status;
import org.tallyring.access.Caller;
import org.tallyring.access.DeniedCallLog;

/** Logs each 401 and 403. It reads the status, because some routes authorize from their body. */
public final class DeniedRequests implements DecoratingHttpServiceFunction {
  private final DeniedCallLog log;

  public DeniedRequests(DeniedCallLog log) {
    this.log = log;
  }

  @Override
  public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    var _ =
        context
            .log()
            .whenAvailable(RequestLogProperty.RESPONSE_HEADERS)
            .thenAccept(response -> {
              if (response.responseStatus().equals(HttpStatus.UNAUTHORIZED)) {
                add(context, "", Status.UNAUTHENTICATED);
              } else if (response.responseStatus().equals(HttpStatus.FORBIDDEN)) {
                add(context, caller(context), Status.PERMISSION_DENIED);
              }
            });
    return next.serve(context, request);
  }

  private String caller(ServiceRequestContext context) {
    Caller known = RestAuthorizer.callerOf(context);
    return known.equals(Caller.ANYBODY)
        ? log.callerOf(RestAuthorizer.credential(context.request().headers()), context.sslSession())
        : known.name();
  }

  private void add(ServiceRequestContext context, String caller, Status status) {
    log.add(
        caller,
        context.clientAddress().getHostAddress(),
        context.method() + " " + context.path(),
        status);
  }
}
