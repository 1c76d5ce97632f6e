package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.Cookie;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;
import io.netty.util.AttributeKey;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.Authenticator;
import org.tallyring.access.AuthorizationContext;
import org.tallyring.access.Caller;
import org.tallyring.access.Grant;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Lets requests pass whose callers have what is needed. They show a token in {@code Authorization}
 * or, as pages do, in a cookie; or a certificate.
 */
public final class RestAuthorizer extends SimpleDecoratingHttpService {

  /** What a page is given for its token; no script can read it, and no other site can use it. */
  static final String COOKIE = "tallyring-token";

  private static final AttributeKey<Caller> CALLER = AttributeKey.valueOf("tallyring-caller");

  private static final AttributeKey<AuthorizationContext> AUTHORIZATION =
      AttributeKey.valueOf("tallyring-authorization");

  private final Authenticator gate;

  private RestAuthorizer(HttpService service, Authenticator gate) {
    super(service);
    this.gate = gate;
  }

  /** Guards a server that is being built; gRPC has a gate of its own. */
  static void guard(ServerBuilder server, Authenticator gate) {
    if (!gate.isOpen()) {
      server.decorator(service -> new RestAuthorizer(service, gate));
    }
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    // What browsers ask before they send anything; it carries no token.
    if (context.method() == HttpMethod.OPTIONS
        || context.config().service().as(GrpcService.class) != null) {
      return unwrap().serve(context, request);
    }
    RequiredPermission need =
        RestPermissions.of(context.method(), context.config().route().patternString());
    if (need == null) {
      throw Errors.of(
          Status.Code.PERMISSION_DENIED,
          ErrorReason.ERROR_REASON_NOT_PERMITTED,
          context.method() + " " + context.path() + " (expected: a route that this server allows)");
    }
    if (need.where() == RequiredPermission.Where.NOWHERE) {
      return unwrap().serve(context, request);
    }
    AuthorizationContext passage =
        AuthorizationContext.through(gate, need, shown(request.headers()), context.sslSession());
    if (need.dependsOnNamespace()) {
      passage.require(namespace(context, need));
    }
    context.setAttr(CALLER, passage.caller());
    context.setAttr(AUTHORIZATION, passage);
    return unwrap().serve(context, request);
  }

  private static String namespace(ServiceRequestContext context, RequiredPermission need) {
    String inPath = context.pathParam("namespace");
    if (inPath != null) {
      return inPath;
    }
    String ifNone =
        need.where() == RequiredPermission.Where.NAMESPACE_OR_ALL
            ? Grant.EVERYWHERE
            : Namespaces.DEFAULT;
    String asked = Parameters.first(context, "namespace");
    return asked == null || asked.isEmpty() ? ifNone : asked;
  }

  /** The header, or what it would be for the cookie. */
  static @Nullable String shown(RequestHeaders headers) {
    String authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
    WriteKey basic = WriteKey.ofBasic(authorization);
    if (basic != null) {
      // A route that names its namespace also takes the token alone as the user name.
      return "Bearer " + (basic.token() == null ? basic.namespace() : basic.token());
    }
    if (authorization != null) {
      return authorization;
    }
    for (Cookie cookie : headers.cookies()) {
      if (cookie.name().equals(COOKIE)) {
        return "Bearer " + cookie.value();
      }
    }
    return null;
  }

  /** Who makes a request; anybody where nobody is asked. */
  public static Caller callerOf(ServiceRequestContext context) {
    Caller caller = context.attr(CALLER);
    return caller == null ? Caller.ANYBODY : caller;
  }

  /** Returns null if the request needed no credential. */
  static @Nullable AuthorizationContext authorizationOf(ServiceRequestContext context) {
    return context.attr(AUTHORIZATION);
  }

  /** Sets the caller of a route that reads the credential from its body. */
  static void setCaller(ServiceRequestContext context, Caller caller) {
    context.setAttr(CALLER, caller);
  }

  /**
   * Refuses a caller who lacks a role in a namespace that only the request's body names.
   *
   * @throws io.grpc.StatusRuntimeException if he does
   */
  static void require(ServiceRequestContext context, Role role, String namespace) {
    RequiredPermission.require(callerOf(context), role, namespace);
  }
}
