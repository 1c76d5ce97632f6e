package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.handler.codec.http.cookie.CookieHeaderNames;
import io.netty.handler.codec.http.cookie.DefaultCookie;
import io.netty.handler.codec.http.cookie.ServerCookieEncoder;
import java.util.List;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestCredentials;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.call.MethodPolicy;

/** The routes for the web UI's browser session. */
final class SessionResource {

  /** A body has only a token, which must also fit into a header. */
  private static final MethodPolicy LOGIN =
      MethodPolicy.of(RequiredPermission.ANONYMOUS).limitedTo(64 << 10);

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/session",
        Routes.needing(RequiredPermission.AUTHENTICATED),
        Routes.immediate(this::describe));
    routes.add("POST /v1/session", LOGIN, Routes.immediate(this::begin));
    routes.add("DELETE /v1/session", LOGIN, Routes.immediate(this::end));
  }

  /** Returns the caller's name and grants. */
  private RestResponse describe(RestRequest http) {
    return new Parameters(http, List.of()).reply().with(document(http.caller()));
  }

  /** Logs in: validates a token and stores it in a cookie. */
  private RestResponse begin(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    String token = RequestBody.of(http, List.of("token")).required("token");
    http.call().authenticate("Bearer " + token);
    // Without authentication any string gets here, and a cookie cannot hold every character.
    if (!token.matches("[\\p{Graph}&&[^\",;\\\\]]*")) {
      throw Parameters.bad(
          "token", "malformed (expected: a token of tally token create, or a JWT)");
    }
    return parameters.reply().with(document(http.caller())).with("set-cookie", cookie(http, token));
  }

  /** Logs out by expiring the cookie. */
  private RestResponse end(RestRequest http) {
    return new Parameters(http, List.of())
        .reply()
        .with(Json.object())
        .with("set-cookie", cookie(http, ""));
  }

  /** An empty token expires the cookie. */
  private static String cookie(RestRequest http, String token) {
    var cookie = new DefaultCookie(RestCredentials.COOKIE, token);
    cookie.setPath("/");
    cookie.setHttpOnly(true);
    cookie.setSecure(http.call().transport().tlsSession() != null);
    cookie.setSameSite(CookieHeaderNames.SameSite.Strict);
    if (token.isEmpty()) {
      cookie.setMaxAge(0);
    }
    return ServerCookieEncoder.STRICT.encode(cookie);
  }

  private static ObjectNode document(Caller caller) {
    ObjectNode document = Json.object().put("caller", caller.name());
    ArrayNode grants = document.putArray("may");
    caller.grants().forEach(grant -> grants.add(grant.toString()));
    return document;
  }
}
