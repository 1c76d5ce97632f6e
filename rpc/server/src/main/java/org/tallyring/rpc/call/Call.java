package org.tallyring.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authentication.AuthorizationContext;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.RequiredPermission.Scope;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.CallClass;
import org.tallyring.transport.call.Tasks;

/**
 * One call, from its headers until its response has been written or its caller has left. It holds
 * the caller, the deadline and whatever the {@link Gate} has granted. Thread-safe.
 *
 * <p>A codec calls {@link #begin}, {@link #arrived}, {@link #admit} and {@link #end}, in this
 * order. Each step throws a {@link StatusRuntimeException} to reject the call.
 */
public final class Call {

  /** The timeout of a short call without a deadline. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private static final Context.Key<Call> KEY = Context.key("tallyring-call");

  private final Gate gate;
  private final MethodPolicy policy;
  private final Transport transport;
  private final Consumer<StatusRuntimeException> abort;
  private final CallMemory memory;

  /** Null if authentication is disabled, or the caller has no valid credential. */
  private volatile @Nullable AuthorizationContext authorization;

  private volatile @Nullable CallContext forwardedFor;
  private volatile long expiryNanos = System.nanoTime() + DEFAULT_TIMEOUT.toNanos();
  private volatile boolean arrived;
  private volatile boolean left;

  /** Null once the call has ended. */
  @GuardedBy("this")
  private @Nullable List<Runnable> endTasks = new ArrayList<>(6);

  Call(
      Gate gate, MethodPolicy policy, Transport transport, Consumer<StatusRuntimeException> abort) {
    this.gate = gate;
    this.policy = policy;
    this.transport = transport;
    this.abort = abort;
    memory = new CallMemory(this);
  }

  /** Returns the call that a handler of grpc-java serves, or that {@link #runBlocking} runs. */
  public static Call current() {
    return Objects.requireNonNull(currentOrNull(), "this thread serves no call");
  }

  public static @Nullable Call currentOrNull() {
    return KEY.get();
  }

  /**
   * Runs the handler of a cold call on a virtual thread, as the current call. The end of the call
   * cancels it; see {@link Blocking}.
   */
  public <T> CompletableFuture<T> runBlocking(Supplier<T> handler) {
    return whileOpen(Blocking.start(in(Context.ROOT).withCancellation(), handler));
  }

  Context in(Context context) {
    return context.withValue(KEY, this);
  }

  /**
   * Authenticates the caller, and checks a permission that does not depend on a namespace.
   *
   * @param credential the {@code Bearer TOKEN} header value; null if absent
   */
  public void begin(@Nullable String credential) {
    gate.shutdown().add(this);
    if (policy.permission().scope() == Scope.ANONYMOUS) {
      tryAuthenticate(credential);
    } else {
      authenticate(credential);
    }
    AuthorizationContext granted = authorization;
    if (granted != null && !policy.lifetime().timesOut()) {
      onEnd(granted.onRevocation(abort));
    }
    if (isStranger() && !policy.lifetime().timesOut()) {
      // A health watch needs no token. It is charged before it starts, and for as long as it lasts.
      onEnd(memory.chargeOpenRequest()::release);
    }
  }

  /** Authenticates the caller, also by a credential from the body. */
  public void authenticate(@Nullable String credential) {
    if (!gate.isOpen()) {
      var granted =
          new AuthorizationContext(
              gate.authenticator, policy.permission(), credential, transport.tlsSession());
      authorization = granted;
      granted.requireCluster();
    }
  }

  /** As {@link #authenticate}, but an invalid credential leaves the call without a caller. */
  public void tryAuthenticate(@Nullable String credential) {
    try {
      authenticate(credential);
    } catch (StatusRuntimeException unauthenticated) {
      authorization = null;
    }
  }

  /** Checks the method's permission in a namespace. */
  public void require(String namespace) {
    AuthorizationContext granted = authorization;
    if (granted != null) {
      granted.require(namespace);
    }
  }

  /** Authorizes the caller again if the callers have changed or its credential has expired. */
  void renew() {
    AuthorizationContext granted = authorization;
    if (granted != null) {
      granted.renew();
    }
  }

  /** Takes a slot for a request that has arrived. Stalled uploads could otherwise take them all. */
  public void arrived() {
    if (!arrived) {
      arrived = true;
      memory.arrived();
      if (policy.lifetime() != Lifetime.PROBE && !policy.isBetweenServers()) {
        gate.inFlight.begin();
        onEnd(gate.inFlight::end);
      }
    }
  }

  /**
   * Starts or rejects the call, now or later. It must be authorized, or one tenant could fill the
   * queue of another.
   */
  public void admit(String namespace, CallClass kind, Runnable start) {
    Deadline deadline = transport.deadline();
    if (deadline != null && CallAdmitter.isLate(deadline, transport.unreadNanos())) {
      abort.accept(gate.admitter.rejection(namespace));
      return;
    }
    Runnable unlessEnded =
        () -> {
          if (!hasEnded()) {
            start.run();
          }
        };
    CallAdmitter.Permit permit = acquire(namespace, kind, unlessEnded, abort);
    onEnd(() -> permit.release(left));
  }

  CallAdmitter.Permit acquire(
      String namespace, CallClass kind, Runnable start, Consumer<StatusRuntimeException> reject) {
    return gate.admitter.admit(
        namespace, kind, transport.deadline(), transport.executor(), start, reject);
  }

  /** Counts an overload that has rejected the call before its namespace was known. */
  public void countUnread() {
    gate.admitter.countUnread();
  }

  /** Logs the outcome of the call, or of one of its messages, if that is a denial. */
  public void logIfDenied(Status status) {
    if (!gate.isOpen()
        && (status.getCode() == Status.Code.PERMISSION_DENIED
            || status.getCode() == Status.Code.UNAUTHENTICATED)) {
      gate.denials.add(caller().name(), transport.address(), transport.name(), status);
    }
  }

  /** Responds with an error, unless the call has its response. */
  public void abort(StatusRuntimeException error) {
    abort.accept(error);
  }

  /**
   * Releases all that the call holds. Repeated calls do nothing.
   *
   * @param callerLeft whether the caller has stopped waiting before the response
   */
  public void end(boolean callerLeft) {
    List<Runnable> tasks;
    synchronized (this) {
      tasks = endTasks;
      if (tasks == null) {
        return;
      }
      endTasks = null;
      left = callerLeft;
    }
    memory.release();
    tasks.forEach(task -> Tasks.run(task, logged -> {}));
  }

  /** Runs a task when the call ends, or at once if it has. The task must not block. */
  public void onEnd(Runnable task) {
    synchronized (this) {
      if (endTasks != null) {
        endTasks.add(task);
        return;
      }
    }
    task.run();
  }

  /** Cancels a future when the call ends, so that no work is done for a caller that has left. */
  public <T> CompletableFuture<T> whileOpen(CompletableFuture<T> work) {
    if (!work.isDone()) {
      onEnd(() -> work.cancel(false));
    }
    return work;
  }

  public synchronized boolean hasEnded() {
    return endTasks == null;
  }

  public boolean hasArrived() {
    return arrived;
  }

  /** Whether the server ends the call after its {@link #timeout}. */
  public boolean timesOut() {
    return policy.lifetime().timesOut();
  }

  /** The time that remains. It bounds the calls that this one causes. */
  public Duration timeout() {
    return Duration.ofNanos(expiryNanos - System.nanoTime());
  }

  public void setTimeout(Duration fromNow) {
    expiryNanos = System.nanoTime() + fromNow.toNanos();
  }

  public Caller caller() {
    AuthorizationContext granted = authorization;
    return granted != null ? granted.caller() : gate.isOpen() ? Caller.ANYBODY : Caller.NOBODY;
  }

  boolean isAuthenticated() {
    return authorization != null;
  }

  /** Whether nothing is known of the caller, who may then be one of many. */
  boolean isStranger() {
    return authorization == null && policy.permission().scope() == Scope.ANONYMOUS;
  }

  /** The caller for the audit log. */
  public CallContext origin() {
    CallContext forwarded = forwardedFor;
    return forwarded != null && caller().isPeer()
        ? forwarded
        : new CallContext(caller().name(), transport.address());
  }

  void setForwardedFor(@Nullable CallContext origin) {
    forwardedFor = origin;
  }

  public MethodPolicy policy() {
    return policy;
  }

  public Transport transport() {
    return transport;
  }

  public CallMemory memory() {
    return memory;
  }
}
