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
import com.linecorp.armeria.server.cors.CorsService;
import io.grpc.Status;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.ingest.EventsDocument;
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
  private static final String FETCH_SITE = "sec-fetch-site";
  private static final Duration PREFLIGHT_MAX_AGE = Duration.ofMinutes(10);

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
      server.decorator(
          CorsService.builder(allowed)
              .allowRequestMethods(
                  HttpMethod.GET,
                  HttpMethod.POST,
                  HttpMethod.PUT,
                  HttpMethod.PATCH,
                  HttpMethod.DELETE)
              .allowRequestHeaders(
                  // The session cookie is not sent with cross-site requests.
                  HttpHeaderNames.AUTHORIZATION,
                  HttpHeaderNames.CONTENT_TYPE,
                  HttpHeaderNames.IF_NONE_MATCH,
                  TopKStreamResource.LAST_EVENT_ID,
                  EventsDocument.REQUEST_ID_HEADER)
              .exposeHeaders(HttpHeaderNames.ETAG, HttpHeaderNames.RETRY_AFTER)
              .maxAge(PREFLIGHT_MAX_AGE)
              .newDecorator());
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
    String origin = headers.get(HttpHeaderNames.ORIGIN, "");
    if (allowed.contains(origin)) {
      return false;
    }
    String site = headers.get(FETCH_SITE, "");
    // "none" marks a user-initiated request, such as a typed URL or a bookmark.
    return site.isEmpty()
        ? !origin.isEmpty() && !isSameOrigin(origin, headers.authority())
        : !(site.equals("same-origin") || site.equals("none"));
  }

  private static boolean isSameOrigin(String origin, @Nullable String authority) {
    int host = origin.indexOf("://");
    return host >= 0 && origin.substring(host + 3).equalsIgnoreCase(authority);
  }
}
