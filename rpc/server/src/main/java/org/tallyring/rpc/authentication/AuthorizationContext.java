package org.tallyring.rpc.authentication;

import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;

/**
 * Holds the authorization of one call. A long-lived call is checked again when the callers change
 * or its credential expires, so that it cannot outlive a revoked token. Thread-safe.
 */
public final class AuthorizationContext {

  private final Authenticator authenticator;
  private final RequiredPermission permission;
  private final @Nullable String authorization;
  private final @Nullable SSLSession connection;
  private volatile Caller caller;
  private volatile long seenChanges;

  /** The last namespace that passed the check, which is usually also the next one requested. */
  private volatile String permitted = "";

  /**
   * Authenticates the caller.
   *
   * @param authorization the {@code Bearer TOKEN} header value; null if absent
   * @param connection the TLS session; null for a plaintext connection
   * @throws StatusRuntimeException if that fails
   */
  public AuthorizationContext(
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

  /** Checks a permission that does not depend on a namespace. */
  public void requireCluster() {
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
