package org.tallyring.access;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Holds the authorization of one call. A long-lived call is checked again when the callers change
 * or its credential expires, so that it cannot outlive a revoked token. Thread-safe.
 */
public final class AuthorizationContext {

  /** Set on the thread that starts the call. */
  static final Context.Key<AuthorizationContext> KEY = Context.key("tallyring-passage");

  private final Authenticator authenticator;
  private final RequiredPermission permission;
  private final @Nullable String authorization;
  private final @Nullable SSLSession connection;
  private volatile Caller caller;
  private volatile long seenChanges;

  /** The last namespace that passed the check, which is usually also the next one requested. */
  private volatile String permitted = "";

  private AuthorizationContext(
      Authenticator authenticator,
      RequiredPermission permission,
      @Nullable String authorization,
      @Nullable SSLSession connection) {
    this.authenticator = authenticator;
    this.permission = permission;
    this.authorization = authorization;
    this.connection = connection;
    seenChanges = authenticator.changes();
    caller = authenticator.identify(authorization, connection);
  }

  /**
   * Authenticates the caller and checks permissions that do not depend on a namespace.
   *
   * @param authorization the {@code Bearer TOKEN} header value; null if absent
   * @param connection the TLS session; null for a plaintext connection
   * @throws StatusRuntimeException if authentication fails or the caller lacks the permission
   */
  public static AuthorizationContext authenticate(
      Authenticator authenticator,
      RequiredPermission permission,
      @Nullable String authorization,
      @Nullable SSLSession connection) {
    AuthorizationContext context =
        new AuthorizationContext(authenticator, permission, authorization, connection);
    context.requireCluster();
    return context;
  }

  /**
   * Returns the context of the current call, for handlers that authorize messages themselves; null
   * if authentication is disabled.
   */
  public static @Nullable AuthorizationContext current() {
    return KEY.get();
  }

  /**
   * Authorizes a request that the current call carries, as its own call would be.
   *
   * @param method the full name of its method
   * @throws StatusRuntimeException if the caller lacks the role
   */
  public static void requireCarried(String method, Object request) {
    AuthorizationContext carrier = current();
    if (carrier != null) {
      RequiredPermission needed = Objects.requireNonNull(RpcPermissions.of(method));
      RequestNamespaces.each(
          request,
          RequestNamespaces.fallback(needed),
          namespace -> needed.require(carrier.caller, namespace));
    }
  }

  public Caller caller() {
    return caller;
  }

  /**
   * Authorizes the caller again if the callers have changed or the credential has expired.
   *
   * @throws StatusRuntimeException if the caller is no longer authorized
   */
  public void renew() {
    long changes = authenticator.changes();
    if (changes != seenChanges || !authenticator.isUnexpired(caller)) {
      caller = authenticator.identify(authorization, connection);
      requireCluster();
      String lastNamespace = permitted;
      if (!lastNamespace.isEmpty()) {
        permission.require(caller, lastNamespace);
      }
      // Set last, so that a failed check fails again on every thread.
      seenChanges = changes;
    }
  }

  /**
   * Reports that the caller's credential has expired or lost the role, even if the call is idle.
   * The check runs at each {@link Authenticator#reload}.
   *
   * @param revoked must not block; may be called more than once
   * @return stops the checks; run it when the call ends
   */
  public Runnable onRevocation(Consumer<StatusRuntimeException> revoked) {
    return authenticator.afterEachReload(() -> {
      try {
        renew();
      } catch (StatusRuntimeException denied) {
        revoked.accept(denied);
      }
    });
  }

  private void requireCluster() {
    if (!permission.dependsOnNamespace()) {
      permission.require(caller, Grant.EVERYWHERE);
    }
  }

  /**
   * Checks the call's permission in a namespace.
   *
   * @throws StatusRuntimeException if the caller lacks the role there
   */
  public void require(String namespace) {
    if (!namespace.equals(permitted)) {
      permission.require(caller, namespace);
      permitted = namespace;
    }
  }
}
