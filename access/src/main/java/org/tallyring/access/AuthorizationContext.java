package org.tallyring.access;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A caller's right to a call, as long as the call lasts. One that lives for days is looked at again
 * when callers have changed, so that nobody goes on after his token was taken back. Thread-safe.
 */
public final class AuthorizationContext {

  /** That of the call at hand, on the thread that begins it. */
  static final Context.Key<AuthorizationContext> KEY = Context.key("tallyring-passage");

  private final Authenticator gate;
  private final RequiredPermission need;
  private final @Nullable String authorization;
  private final @Nullable SSLSession connection;
  private volatile Caller caller;
  private volatile long seenChanges;

  /** The namespace asked for last, which is most often the next one too. */
  private volatile String permitted = "";

  private AuthorizationContext(
      Authenticator gate,
      RequiredPermission need,
      @Nullable String authorization,
      @Nullable SSLSession connection) {
    this.gate = gate;
    this.need = need;
    this.authorization = authorization;
    this.connection = connection;
    seenChanges = gate.changes();
    caller = gate.identify(authorization, connection);
  }

  /**
   * Lets somebody begin a call.
   *
   * @param authorization {@code Bearer} and a token; null for none
   * @param connection may know a certificate; null if it is not encrypted
   * @throws StatusRuntimeException if nobody known shows that, or he may not make such calls
   */
  public static AuthorizationContext through(
      Authenticator gate,
      RequiredPermission need,
      @Nullable String authorization,
      @Nullable SSLSession connection) {
    AuthorizationContext passage = new AuthorizationContext(gate, need, authorization, connection);
    passage.requireCluster();
    return passage;
  }

  /**
   * That of the call at hand, for a handler that looks at what it gets itself; null where everybody
   * may do everything.
   */
  public static @Nullable AuthorizationContext current() {
    return KEY.get();
  }

  /** Who calls. */
  public Caller caller() {
    return caller;
  }

  /**
   * Looks at the caller again if he may have lost what he had.
   *
   * @throws StatusRuntimeException if he has
   */
  public void renew() {
    long changes = gate.changes();
    if (changes != seenChanges || !gate.isKnown(caller)) {
      caller = gate.identify(authorization, connection);
      requireCluster();
      String asked = permitted;
      if (!asked.isEmpty()) {
        need.require(caller, asked);
      }
      // Set last, so that a failed check fails again on every thread.
      seenChanges = changes;
    }
  }

  /**
   * Reports that the caller's credential has expired or lost the role, even if the call is idle.
   * The check runs at each {@link Authenticator#readAgain}.
   *
   * @param revoked must not block; may be called more than once
   * @return stops the checks; run it when the call ends
   */
  public Runnable onRevocation(Consumer<StatusRuntimeException> revoked) {
    return gate.afterEachReload(
        () -> {
          try {
            renew();
          } catch (StatusRuntimeException denied) {
            revoked.accept(denied);
          }
        });
  }

  private void requireCluster() {
    if (!need.dependsOnNamespace()) {
      need.require(caller, Grant.EVERYWHERE);
    }
  }

  /**
   * Lets the call be about a namespace.
   *
   * @throws StatusRuntimeException if the caller lacks the role there
   */
  public void require(String namespace) {
    if (!namespace.equals(permitted)) {
      need.require(caller, namespace);
      permitted = namespace;
    }
  }
}
