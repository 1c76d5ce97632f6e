package org.tallyring.aggregator.web.http;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.Transport;

/**
 * Protects against cross-site request forgery and DNS rebinding, and adds the headers of CORS.
 *
 * <p>A browser lets any page send requests to any server, including localhost, and only reports
 * their origin. So state-changing requests from other origins are rejected unless the origin is
 * allowed. Allowed origins may also read responses. Other clients send no origin, and are
 * unaffected.
 *
 * <p>A page whose own name resolves to this server has no other origin. Only the {@code Host}
 * header shows that, so a server that relies on listening on loopback accepts only known names.
 */
public final class AllowedOrigins {

  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");
  private static final String METHODS = "GET,POST,PUT,PATCH,DELETE";
  private static final String EXPOSED = "etag,retry-after,tallyring-cluster-id";
  private static final Duration PREFLIGHT_MAX_AGE = Duration.ofMinutes(10);

  /** No DNS server can redirect these: IP addresses, and the names that RFC 6761 reserves. */
  private static final Pattern OWN_HOST =
      Pattern.compile("([0-9.]+|\\[.*]|(.+\\.)?localhost\\.?)(:[0-9]*)?", Pattern.CASE_INSENSITIVE);

  /** The routes that record events: the native one, and those of Segment's SDKs. */
  private static final Pattern BEACON_PATHS =
      Pattern.compile("/v1/(namespaces/[^/]+/events|track|batch|import/?|[abgipst])");

  private final Set<String> allowed;

  /** The further host names of the server, in lower case; null if it accepts any. */
  private final @Nullable Set<String> hosts;

  private final String vary;

  /**
   * Creates the checks of a server.
   *
   * @param allowed origins, such as {@code https://shop.example}
   * @param unprotectedHost the listen address, if only loopback protects the server; otherwise null
   * @param authenticates whether a response depends on its caller
   */
  public AllowedOrigins(
      Set<String> allowed, @Nullable String unprotectedHost, boolean authenticates) {
    this.allowed = allowed;
    hosts =
        unprotectedHost == null
            ? null
            : Stream.concat(Stream.of(unprotectedHost), allowed.stream())
                .map(AllowedOrigins::hostName)
                .collect(Collectors.toUnmodifiableSet());
    vary =
        "accept-encoding"
            + (allowed.isEmpty() ? "" : ", origin")
            + (authenticates ? ", authorization, cookie" : "");
  }

  private static String hostName(String originOrHost) {
    return originOrHost.replaceAll("^.*://|:[0-9]*$", "").toLowerCase(Locale.ROOT);
  }

  /** Throws FOREIGN_SITE if a foreign page may have sent a request that it must not. */
  public void admit(String method, Transport request) {
    String host = request.header("host");
    if (hosts != null
        && host != null
        && !OWN_HOST.matcher(host).matches()
        && !hosts.contains(hostName(host))) {
      throw foreign(
          "host: "
              + host
              + " (expected: localhost, an IP address, or the host of an origin listed in --sites"
              + " or aggregator.sites)");
    }
    String origin = request.header("origin");
    if ((!SAFE_METHODS.contains(method) || isPreflight(method, request))
        && (origin == null || !allowed.contains(origin))
        && RequestOrigin.isForeign(request)) {
      throw foreign(
          "origin: "
              + Objects.requireNonNullElse(origin, "unknown")
              + " (expected: this server's origin, or an origin listed in aggregator.sites)");
    }
  }

  private static boolean isPreflight(String method, Transport request) {
    return method.equals("OPTIONS") && request.header("access-control-request-method") != null;
  }

  private static StatusRuntimeException foreign(String message) {
    return Errors.of(Status.Code.PERMISSION_DENIED, ErrorReason.ERROR_REASON_FOREIGN_SITE, message);
  }

  /** Lets a page of an allowed origin read the response. */
  void addHeaders(RestRequest.Target target, Transport request) {
    String origin = allowed.isEmpty() ? null : request.header("origin");
    if (origin == null || !allowed.contains(origin)) {
      return;
    }
    request.setHeader("access-control-allow-origin", origin);
    // A beacon always includes credentials. No cookie authorizes a request from these origins.
    if (BEACON_PATHS.matcher(target.path()).matches()) {
      request.setHeader("access-control-allow-credentials", "true");
    }
    if (!isPreflight(target.method(), request)) {
      request.setHeader("access-control-expose-headers", EXPOSED);
      return;
    }
    request.setHeader("access-control-allow-methods", METHODS);
    request.setHeader("access-control-max-age", Long.toString(PREFLIGHT_MAX_AGE.toSeconds()));
    String headers = request.header("access-control-request-headers");
    if (headers != null) {
      request.setHeader("access-control-allow-headers", headers);
    }
  }

  /** The headers of a request by which a cache must tell responses apart. */
  String vary() {
    return vary;
  }
}
