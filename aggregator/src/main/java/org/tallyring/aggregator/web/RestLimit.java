package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.grpc.GrpcService;
import java.util.Set;
import org.tallyring.access.InFlightCalls;

/**
 * Rejects REST requests at the limit of calls in flight. gRPC calls share the limit, but have their
 * own interceptor.
 */
final class RestLimit extends SimpleDecoratingHttpService {

  /** Probes are exempt, or a supervisor would restart a server that is merely busy. */
  private static final Set<String> EXEMPT_PATHS =
      Set.of("/livez", "/readyz", "/healthz", "/metrics");

  private final InFlightCalls calls;

  private RestLimit(HttpService service, InFlightCalls calls) {
    super(service);
    this.calls = calls;
  }

  static void guard(ServerBuilder server, InFlightCalls calls) {
    server.decorator(service -> new RestLimit(service, calls));
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    if (EXEMPT_PATHS.contains(context.path())
        || context.config().service().as(GrpcService.class) != null) {
      return unwrap().serve(context, request);
    }
    calls.begin();
    var unused = context.log().whenComplete().thenRun(calls::end);
    return unwrap().serve(context, request);
  }
}
