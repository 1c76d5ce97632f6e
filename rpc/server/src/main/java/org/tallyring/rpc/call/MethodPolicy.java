package org.tallyring.rpc.call;

import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.overload.CallClass;

/**
 * What the {@link Gate} enforces for the calls of an RPC or a REST route.
 *
 * @param admission where its calls queue; null if they never do, as the calls between servers and
 *     the admin calls with which an operator responds to an overload
 * @param maxBytes the size limit of a request message or a body, also after decompression
 * @param onEventLoop whether a shard runs its handler on the transport's thread. Such a handler
 *     never blocks, and passes on whatever is large
 */
public record MethodPolicy(
    RequiredPermission permission,
    @Nullable CallClass admission,
    Lifetime lifetime,
    int maxBytes,
    boolean onEventLoop) {

  /** The size limit of a gRPC message, unless its method has a lower one. */
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  /** How long a call lasts. */
  public enum Lifetime {
    /**
     * It returns at once. No limit on calls and no shutdown rejects it, or a supervisor would
     * restart a server that is merely busy.
     */
    PROBE,
    /** It times out. */
    SHORT,
    /** It lasts until its work is done. */
    LONG,
    /** It lasts until its caller leaves, or until a shutdown ends it. */
    ENDLESS;

    boolean timesOut() {
      return this == PROBE || this == SHORT;
    }
  }

  /** Returns the policy of a short call that never queues. */
  public static MethodPolicy of(RequiredPermission permission) {
    return new MethodPolicy(permission, null, Lifetime.SHORT, MAX_MESSAGE_BYTES, false);
  }

  public MethodPolicy queuedAs(CallClass kind) {
    return new MethodPolicy(permission, kind, lifetime, maxBytes, onEventLoop);
  }

  public MethodPolicy lasting(Lifetime other) {
    return new MethodPolicy(permission, admission, other, maxBytes, onEventLoop);
  }

  public MethodPolicy limitedTo(int bytes) {
    return new MethodPolicy(permission, admission, lifetime, bytes, onEventLoop);
  }

  MethodPolicy runOnEventLoop() {
    return new MethodPolicy(permission, admission, lifetime, maxBytes, true);
  }

  /** Calls between servers take no slot and no heap share, so no client can break up a cluster. */
  boolean isBetweenServers() {
    return permission.role() == Role.PEER;
  }
}
