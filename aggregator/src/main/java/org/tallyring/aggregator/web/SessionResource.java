package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.Cookie;
import com.linecorp.armeria.common.CookieBuilder;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Post;
import java.util.List;
import org.tallyring.access.Authenticator;
import org.tallyring.access.Caller;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestAuthorizer;

/** The routes for the web UI's browser session. */
record SessionResource(Authenticator authenticator) {

  private static final String SAME_SITE = "Strict";

  /** Returns the caller's name and grants. */
  @Get("/v1/session")
  @Permission(Scope.AUTHENTICATED)
  public HttpResponse describe(ServiceRequestContext context) {
    return new Parameters(context, List.of())
        .reply()
        .with(document(RestAuthorizer.callerOf(context)));
  }

  /** Logs in: validates a token and stores it in a cookie. */
  @Post("/v1/session")
  @Permission(Scope.ANONYMOUS)
  public HttpResponse begin(ServiceRequestContext context, AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    String token = RequestBody.of(body, List.of("token")).required("token");
    Caller caller = authenticator.identify("Bearer " + token, null);
    // Without authentication any string gets here, and a cookie cannot hold every character.
    if (!token.matches("[\\p{Graph}&&[^\",;\\\\]]*")) {
      throw Parameters.bad(
          "token", "malformed (expected: a token of tally token create, or a JWT)");
    }
    return withCookie(parameters.reply().with(document(caller)), cookie(context, token).build());
  }

  /** Logs out by expiring the cookie. */
  @Delete("/v1/session")
  @Permission(Scope.ANONYMOUS)
  public HttpResponse end(ServiceRequestContext context) {
    return withCookie(
        new Parameters(context, List.of()).reply().with(Json.object()),
        cookie(context, "").maxAge(0).build());
  }

  private static HttpResponse withCookie(HttpResponse response, Cookie cookie) {
    return response.mapHeaders(headers ->
        headers.toBuilder().add(HttpHeaderNames.SET_COOKIE, cookie.toSetCookieHeader()).build());
  }

  private static CookieBuilder cookie(ServiceRequestContext context, String value) {
    return Cookie.builder(RestAuthorizer.COOKIE, value)
        .path("/")
        .httpOnly(true)
        .secure(context.sslSession() != null)
        .sameSite(SAME_SITE);
  }

  private static ObjectNode document(Caller caller) {
    ObjectNode document = Json.object().put("caller", caller.name());
    ArrayNode grants = document.putArray("may");
    caller.grants().forEach(grant -> grants.add(grant.toString()));
    return document;
  }
}
