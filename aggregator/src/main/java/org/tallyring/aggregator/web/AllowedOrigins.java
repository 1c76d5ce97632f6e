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
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Which pages in a browser may use this server besides its own. A browser lets any page send
 * requests to any server, the one on its user's machine too, and only says where they come from. So
 * whatever changes something is refused to pages of other sites, unless these are configured; they
 * may read the answers then, too. Programs say nothing of the kind and notice nothing.
 */
final class AllowedOrigins extends SimpleDecoratingHttpService {

  private static final Set<HttpMethod> HARMLESS =
      Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS);
  private static final String FETCH_SITE = "sec-fetch-site";
  private static final Duration KNOWN_FOR = Duration.ofMinutes(10);

  private final Set<String> allowed;

  private AllowedOrigins(HttpService service, Set<String> allowed) {
    super(service);
    this.allowed = allowed;
  }

  /**
   * Guards a server that is being built.
   *
   * @param allowed sites as a browser names them, {@code https://shop.example}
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
                  // A cookie of this site is not sent from theirs.
                  HttpHeaderNames.AUTHORIZATION,
                  HttpHeaderNames.CONTENT_TYPE,
                  HttpHeaderNames.IF_NONE_MATCH,
                  TopKStreamResource.LAST_EVENT_ID,
                  EventsDocument.REQUEST_ID_HEADER)
              .exposeHeaders(HttpHeaderNames.ETAG, HttpHeaderNames.RETRY_AFTER)
              .maxAge(KNOWN_FOR)
              .newDecorator());
    }
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    if (!HARMLESS.contains(request.method()) && isForeign(request.headers())) {
      throw Errors.of(
          Status.Code.PERMISSION_DENIED,
          ErrorReason.ERROR_REASON_FOREIGN_SITE,
          "origin: "
              + request.headers().get(HttpHeaderNames.ORIGIN, "unknown")
              + " (expected: this server's origin, or an origin listed in aggregator.sites)");
    }
    return unwrap().serve(context, request);
  }

  private boolean isForeign(RequestHeaders headers) {
    String origin = headers.get(HttpHeaderNames.ORIGIN, "");
    if (allowed.contains(origin)) {
      return false;
    }
    String site = headers.get(FETCH_SITE, "");
    // "none" is the user's own doing: an address typed in, a bookmark.
    return site.isEmpty()
        ? !origin.isEmpty() && !isOwn(origin, headers.authority())
        : !(site.equals("same-origin") || site.equals("none"));
  }

  private static boolean isOwn(String origin, @Nullable String authority) {
    int host = origin.indexOf("://");
    return host >= 0 && origin.substring(host + 3).equalsIgnoreCase(authority);
  }
}
