package org.tallyring.aggregator.web.http;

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
import com.linecorp.armeria.server.annotation.AnnotatedService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.AttributeKey;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.Authenticator;
import org.tallyring.access.AuthorizationContext;
import org.tallyring.access.Caller;
import org.tallyring.access.Grant;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.RpcPermissions;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Authenticates and authorizes REST requests. The credential is a token in {@code Authorization}, a
 * token in the web UI's cookie, or a client certificate.
 */
public final class RestAuthorizer extends SimpleDecoratingHttpService {

  /** The cookie with the web UI's token. It is HttpOnly and SameSite=Strict. */
  public static final String COOKIE = "tallyring-token";

  private static final AttributeKey<Caller> CALLER = AttributeKey.valueOf("tallyring-caller");

  private static final AttributeKey<AuthorizationContext> AUTHORIZATION =
      AttributeKey.valueOf("tallyring-authorization");

  private static final AttributeKey<Authenticator> AUTHENTICATOR =
      AttributeKey.valueOf("tallyring-authenticator");

  private final Authenticator authenticator;

  private RestAuthorizer(HttpService service, Authenticator authenticator) {
    super(service);
    this.authenticator = authenticator;
  }

  /** Installs the decorator if authentication is enabled. gRPC calls have their own interceptor. */
  public static void guard(ServerBuilder server, Authenticator authenticator) {
    if (!authenticator.isOpen()) {
      server.decorator(service -> new RestAuthorizer(service, authenticator));
    }
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    context.setAttr(AUTHENTICATOR, authenticator);
    // A CORS preflight carries no token.
    if (context.method() == HttpMethod.OPTIONS
        || context.config().service().as(GrpcService.class) != null) {
      return unwrap().serve(context, request);
    }
    RequiredPermission permission = permission(context.method(), context.config().service());
    if (permission == null) {
      throw Errors.of(
          Status.Code.PERMISSION_DENIED,
          ErrorReason.ERROR_REASON_NOT_PERMITTED,
          context.method() + " " + context.path() + " (expected: a route that this server allows)");
    }
    if (permission.scope() == RequiredPermission.Scope.ANONYMOUS) {
      return unwrap().serve(context, request);
    }
    AuthorizationContext authContext =
        AuthorizationContext.authenticate(
            authenticator, permission, credential(request.headers()), context.sslSession());
    if (permission.dependsOnNamespace()) {
      authContext.require(namespace(context, permission));
    }
    context.setAttr(CALLER, authContext.caller());
    context.setAttr(AUTHORIZATION, authContext);
    return unwrap().serve(context, request);
  }

  /** Returns the permission that a route declares; null if it has none, which denies it to all. */
  static @Nullable RequiredPermission permission(HttpMethod method, HttpService service) {
    AnnotatedService route = service.as(AnnotatedService.class);
    if (route == null) {
      ReadOnly readOnly = service.as(ReadOnly.class);
      return readOnly != null && (method == HttpMethod.GET || method == HttpMethod.HEAD)
          ? readOnly.permission
          : null;
    }
    PermissionOf rpc = route.method().getAnnotation(PermissionOf.class);
    if (rpc != null) {
      return RpcPermissions.of("tallyring.v1." + rpc.value());
    }
    Permission own = route.method().getAnnotation(Permission.class);
    return own == null ? null : new RequiredPermission(own.value(), own.role());
  }

  static String namespace(ServiceRequestContext context, RequiredPermission permission) {
    String inPath = context.pathParam("namespace");
    if (inPath != null) {
      return inPath;
    }
    String fallback =
        permission.scope() == RequiredPermission.Scope.NAMESPACE_OR_ALL
            ? Grant.EVERYWHERE
            : Namespaces.DEFAULT;
    String inQuery = Parameters.first(context, "namespace");
    return inQuery == null || inQuery.isEmpty() ? fallback : inQuery;
  }

  /** Returns the token from the header or the cookie as an Authorization value; null if none. */
  static @Nullable String credential(RequestHeaders headers) {
    String authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
    WriteKey basic = WriteKey.ofBasic(authorization);
    if (basic != null) {
      // A route that names its namespace also takes the token alone as the user name.
      return "Bearer " + (basic.token() == null ? basic.namespace() : basic.token());
    }
    // SameSite lets a browser send the cookie from another port or subdomain.
    if (authorization != null || RequestOrigin.isForeign(headers)) {
      return authorization;
    }
    for (Cookie cookie : headers.cookies()) {
      if (cookie.name().equals(COOKIE)) {
        return "Bearer " + cookie.value();
      }
    }
    return null;
  }

  /** Returns the request's caller, or {@link Caller#ANYBODY} if it was not authenticated. */
  public static Caller callerOf(ServiceRequestContext context) {
    Caller caller = context.attr(CALLER);
    return caller == null ? Caller.ANYBODY : caller;
  }

  /** Identifies a caller without failing the request. Returns null if the credential is invalid. */
  static @Nullable Caller identify(ServiceRequestContext context, @Nullable String credential) {
    Authenticator authenticator = context.attr(AUTHENTICATOR);
    try {
      return authenticator == null
          ? Caller.ANYBODY
          : authenticator.identify(credential, context.sslSession());
    } catch (StatusRuntimeException unauthenticated) {
      return null;
    }
  }

  /** Returns null if the request needed no credential. */
  static @Nullable AuthorizationContext authorizationOf(ServiceRequestContext context) {
    return context.attr(AUTHORIZATION);
  }

  /** Sets the caller of a route that reads the credential from its body. */
  public static void setCaller(ServiceRequestContext context, Caller caller) {
    context.setAttr(CALLER, caller);
  }

  /**
   * Checks the caller's role in a namespace that only the request body names.
   *
   * @throws io.grpc.StatusRuntimeException if the caller lacks the role
   */
  public static void require(ServiceRequestContext context, Role role, String namespace) {
    RequiredPermission.require(callerOf(context), role, namespace);
  }

  /** Declares the permission for GET and HEAD of a service that cannot be annotated. */
  public static final class ReadOnly extends SimpleDecoratingHttpService {
    private final RequiredPermission permission;

    public ReadOnly(RequiredPermission permission, HttpService service) {
      super(service);
      this.permission = permission;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
      return unwrap().serve(context, request);
    }
  }
}
