package org.tallyring.aggregator.web.http;

import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.Transport;
import org.tallyring.rpc.overload.RequestMemory;
import org.tallyring.topology.name.NameRules;

/**
 * Finds the token of a REST request: in {@code Authorization}, in the web UI's cookie, or in a
 * write key. Without one, a client certificate may still identify the caller.
 */
public final class RestCredentials {

  /** The cookie with the web UI's token. It is HttpOnly and SameSite=Strict. */
  public static final String COOKIE = "tallyring-token";

  private RestCredentials() {}

  /** Returns the token from the header or the cookie as an Authorization value; null if none. */
  static @Nullable String of(Transport request) {
    String authorization = request.header("authorization");
    WriteKey basic = WriteKey.ofBasic(authorization);
    if (basic != null) {
      // A route that names its namespace also takes the token alone as the user name.
      return "Bearer " + (basic.token() == null ? basic.namespace() : basic.token());
    }
    String cookies = request.header("cookie");
    // SameSite lets a browser send the cookie from another port or subdomain.
    if (authorization != null || cookies == null || RequestOrigin.isForeign(request)) {
      return authorization;
    }
    for (Cookie cookie : ServerCookieDecoder.STRICT.decodeAll(cookies)) {
      if (cookie.name().equals(COOKIE)) {
        return "Bearer " + cookie.value();
      }
    }
    return null;
  }

  /**
   * Identifies the caller by its write key before the body is parsed, and returns the namespace to
   * charge. It trusts only a valid key, or a stranger could fill the queue of any namespace.
   */
  static String namespaceOfWriteKey(RestRequest request) {
    boolean gzip = request.header("content-encoding", "").contains("gzip");
    WriteKey key = WriteKey.inBody(request.body(), gzip);
    if (key == null) {
      key = WriteKey.ofBasic(request.header("authorization"));
    }
    if (key == null || NameRules.violation("writeKey", key.namespace()) != null) {
      return RequestMemory.ANONYMOUS;
    }
    if (key.token() != null) {
      request.call().tryAuthenticate("Bearer " + key.token());
    }
    return request.caller().may(Role.INGEST, key.namespace())
        ? key.namespace()
        : RequestMemory.ANONYMOUS;
  }
}
