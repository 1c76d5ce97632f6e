package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import java.util.function.Predicate;

/**
 * Passes a request to the server's decorators when its headers arrive. Armeria would otherwise
 * buffer the whole body of a unary call first, before any limit. A response is streamed only if it
 * must be, because each of its pieces then takes a write of its own.
 */
public final class StreamedRequests extends SimpleDecoratingHttpService {

  private final Predicate<RoutingContext> streamsResponse;

  public StreamedRequests(HttpService service, Predicate<RoutingContext> streamsResponse) {
    super(service);
    this.streamsResponse = streamsResponse;
  }

  /** Decorates a gRPC service, which knows its streaming methods. */
  public static HttpService ofGrpc(HttpService service) {
    return new StreamedRequests(
        service, routing -> service.exchangeType(routing).isResponseStreaming());
  }

  /**
   * Whether an error may precede the end of an HTTP/2 request. The reset that follows such an error
   * makes curl 7 drop it, unless the response is streamed.
   */
  public static boolean mayBeReset(RoutingContext routing) {
    return routing.sessionProtocol().isMultiplex() && routing.method() == HttpMethod.POST;
  }

  @Override
  public ExchangeType exchangeType(RoutingContext routing) {
    return streamsResponse.test(routing)
        ? ExchangeType.BIDI_STREAMING
        : ExchangeType.REQUEST_STREAMING;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    return unwrap().serve(context, request);
  }
}
