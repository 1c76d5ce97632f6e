package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.cors.CorsPolicy;
import com.linecorp.armeria.server.cors.CorsService;
import com.linecorp.armeria.server.cors.CorsServiceBuilder;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.tallyring.aggregator.web.http.RequestOrigin;
import org.tallyring.aggregator.web.ingest.EventsResource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Protects against cross-site request forgery, and configures CORS.
 *
 * <p>A browser lets any page send requests to any server, including localhost, and only reports
 * their origin. So state-changing requests from other origins are rejected unless the origin is
 * allowed. Allowed origins may also read responses. Other clients send no origin, and are
 * unaffected.
 */
final class AllowedOrigins extends SimpleDecoratingHttpService {

  private static final Set<HttpMethod> SAFE_METHODS =
      Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS);
  private static final List<HttpMethod> METHODS =
      List.of(HttpMethod.GET, HttpMethod.POST, HttpMethod.PUT, HttpMethod.PATCH, HttpMethod.DELETE);
  private static final List<CharSequence> EXPOSED =
      List.of(HttpHeaderNames.ETAG, HttpHeaderNames.RETRY_AFTER, EventsResource.CLUSTER_HEADER);
  private static final List<String> BEACON_ROUTES =
      List.of(
          "/v1/namespaces/{namespace}/events",
          "/v1/track",
          "/v1/batch",
          EventsResource.SEGMENT_SDK_ROUTE);
  private static final long PREFLIGHT_MAX_AGE_SECONDS = Duration.ofMinutes(10).toSeconds();

  private final Set<String> allowed;

  private AllowedOrigins(HttpService service, Set<String> allowed) {
    super(service);
    this.allowed = allowed;
  }

  /**
   * Installs the decorators on a server.
   *
   * @param allowed origins, such as {@code https://shop.example}
   */
  static void guard(ServerBuilder server, Set<String> allowed) {
    server.decorator(service -> new AllowedOrigins(service, allowed));
    if (!allowed.isEmpty()) {
      // A beacon always includes credentials. No cookie authorizes a request from these origins.
      CorsServiceBuilder cors =
          CorsService.builder(allowed)
              .allowCredentials()
              .allowRequestMethods(METHODS)
              .allowAllRequestHeaders(true)
              .exposeHeaders(EXPOSED)
              .maxAge(PREFLIGHT_MAX_AGE_SECONDS);
      BEACON_ROUTES.forEach(cors::route);
      cors.addPolicy(
          CorsPolicy.builder(allowed)
              .allowRequestMethods(METHODS)
              .allowAllRequestHeaders(true)
              .exposeHeaders(EXPOSED)
              .maxAge(PREFLIGHT_MAX_AGE_SECONDS)
              .build());
      server.decorator(cors.newDecorator());
    }
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    if (!SAFE_METHODS.contains(request.method()) && isForbiddenOrigin(request.headers())) {
      throw Errors.of(
          Status.Code.PERMISSION_DENIED,
          ErrorReason.ERROR_REASON_FOREIGN_SITE,
          "origin: "
              + request.headers().get(HttpHeaderNames.ORIGIN, "unknown")
              + " (expected: this server's origin, or an origin listed in aggregator.sites)");
    }
    return unwrap().serve(context, request);
  }

  private boolean isForbiddenOrigin(RequestHeaders headers) {
    return !allowed.contains(headers.get(HttpHeaderNames.ORIGIN, ""))
        && RequestOrigin.isForeign(headers);
  }
}
