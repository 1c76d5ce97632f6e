package org.tallyring.connection;

import static com.google.common.collect.Comparators.max;
import static com.google.common.collect.Comparators.min;

import com.google.common.base.Throwables;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.ClientCalls;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.transport.channel.ChannelCache;
import org.tallyring.transport.channel.ReleaseCheck;
import org.tallyring.transport.credential.Credentials;

/**
 * A blocking connection to one server, usually an aggregator. Thread-safe.
 *
 * <p>{@link #call} is for interactive use: it fails quickly, and distinguishes an unreachable
 * server from an error response. {@link #callWithin} retries for longer.
 */
public final class ServerConnection implements AutoCloseable {

  /** How long {@link #call} retries errors that carry a retry delay. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** How long handshake failures are tolerated, because the server may be starting. */
  private static final Duration STARTUP_GRACE = Duration.ofSeconds(1);

  /** The minimum connect timeout, so that an attempt at the deadline still finds the cause. */
  private static final Duration MIN_ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  /** Fits 10,000 keys of maximum length with their counts. */
  private static final int MAX_INBOUND_BYTES = 16 << 20;

  /** gRPC-Web gets this fraction of the connect timeout before a channel is tried. */
  private static final int GRPC_WEB_TIMEOUT_DIVISOR = 10;

  private final HostPort server;
  private final Timeouts timeouts;
  private final Credentials credentials;
  private final LazyChannel channel;
  private final GrpcWebInterceptor grpcWeb;

  /** False while a call uses gRPC-Web, and permanently once one has failed there. */
  private final AtomicBoolean grpcWebAvailable = new AtomicBoolean(true);

  private volatile boolean releaseChecked;

  private ServerConnection(HostPort server, Timeouts timeouts, Credentials credentials) {
    this.server = server;
    this.timeouts = timeouts;
    this.credentials = credentials;
    channel =
        new LazyChannel(
            server.toString(), new ChannelCache(address -> builder(address, credentials)));
    Duration webTimeout = timeouts.connection().dividedBy(GRPC_WEB_TIMEOUT_DIVISOR);
    grpcWeb =
        new GrpcWebInterceptor(
            new GrpcWebConnection(server, webTimeout, credentials, MAX_INBOUND_BYTES));
  }

  /**
   * Creates a connection, which is opened by the first call.
   *
   * @throws ConnectorException if a file of the login cannot be used
   */
  public static ServerConnection to(HostPort server, Timeouts timeouts, Login login) {
    return new ServerConnection(server, timeouts, login.credentials());
  }

  private static ManagedChannelBuilder<?> builder(String address, Credentials credentials) {
    return Grpc.newChannelBuilder(address, credentials.forChannel())
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        .disableRetry();
  }

  /** Returns the channel on which to create stubs. */
  public Channel channel() {
    return channel;
  }

  /** Returns a stub of the admin service, for streams and {@link #callWithin}. */
  public AdminServiceBlockingStub adminStub() {
    return AdminServiceGrpc.newBlockingStub(channel);
  }

  /**
   * Makes a unary call, over gRPC-Web if possible.
   *
   * @throws ConnectorException if the server is unreachable, times out or returns an error
   */
  public <S extends AbstractBlockingStub<S>, T> T call(S stub, Function<S, T> rpc) {
    if (grpcWebAvailable.compareAndSet(true, false)) {
      try {
        T response = rpc.apply(stub.withInterceptors(grpcWeb));
        grpcWebAvailable.set(true);
        return response;
      } catch (StatusRuntimeException useChannel) {
        grpcWeb.close();
      }
    }
    awaitConnected(timeouts.connection());
    long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    while (true) {
      Optional<String> token = credentials.token();
      try {
        return rpc.apply(withDeadline(stub, timeouts.answer()));
      } catch (StatusRuntimeException e) {
        if (isRenewed(token, e)) {
          continue;
        }
        if (Errors.retryDelayOf(e).isEmpty() || System.nanoTime() - deadline >= 0) {
          throw ErrorAdvice.of(server, e);
        }
        pause(Errors.retryDelayOf(e).orElse(RETRY_DELAY));
      }
    }
  }

  /** Calls the admin service through {@link #call}. */
  public <T> T admin(Function<AdminServiceBlockingStub, T> rpc) {
    return call(adminStub(), rpc);
  }

  /**
   * Reads the topology through {@link #call}.
   *
   * @throws ConnectorException also if the cluster's release is too old
   */
  public Topology topology() {
    Topology topology =
        call(
                TopologyServiceGrpc.newBlockingStub(channel),
                stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()))
            .getTopology();
    String outdated = ReleaseCheck.violation(topology);
    if (outdated != null) {
      throw ConnectorException.failed(server + ": " + outdated);
    }
    releaseChecked = true;
    return topology;
  }

  /** Fails if the cluster's release is too old. Makes at most one call per connection. */
  public void requireSupportedRelease() {
    if (!releaseChecked) {
      topology();
    }
  }

  /** Reads the definition of a namespace through {@link #call}. */
  public NamespaceDefinition namespace(String name) {
    GetNamespaceRequest request = GetNamespaceRequest.newBuilder().setName(name).build();
    return admin(stub -> stub.getNamespace(request)).getNamespace();
  }

  /**
   * Makes an idempotent call, and retries it until it succeeds or the time is up.
   *
   * @param limit the total time for all attempts
   * @param onWaiting notified once, of the first retryable failure
   * @throws ConnectorException on a non-retryable error, or when the time is up
   */
  public <S extends AbstractBlockingStub<S>, T> T callWithin(
      Duration limit, S stub, Function<S, T> rpc, Consumer<ConnectorException> onWaiting) {
    long deadline = System.nanoTime() + limit.toNanos();
    ConnectorException previous = null;
    while (true) {
      Duration remaining = Duration.ofNanos(deadline - System.nanoTime());
      Optional<String> token = credentials.token();
      ConnectorException failure;
      try {
        awaitConnected(min(max(remaining, MIN_ATTEMPT_TIMEOUT), timeouts.connection()));
        return rpc.apply(withDeadline(stub, min(max(remaining, Duration.ZERO), timeouts.answer())));
      } catch (StatusRuntimeException e) {
        if (isRenewed(token, e)) {
          continue;
        }
        failure = ErrorAdvice.of(server, e);
        if (!ErrorAdvice.isRetryable(e)) {
          throw failure;
        }
      } catch (ConnectorException unreachable) {
        failure = unreachable;
      }
      if (previous == null) {
        onWaiting.accept(failure);
      }
      if (System.nanoTime() - deadline >= 0) {
        // The limit may have cut the last attempt short, which then reports only a timeout.
        throw previous == null ? failure : previous;
      }
      previous = failure;
      pause(RETRY_DELAY);
    }
  }

  /**
   * Consumes a server stream without a deadline. Once a response has arrived, it reconnects
   * indefinitely after retryable failures.
   *
   * @param rpc starts the call, resuming after the responses consumed so far
   * @param onWaiting notified once per outage
   * @throws ConnectorException if the call fails before the first response, or with a non-retryable
   *     error
   */
  public <T> void follow(
      Supplier<Iterator<T>> rpc, Consumer<T> consumer, Consumer<ConnectorException> onWaiting) {
    boolean received = false;
    boolean notified = true;
    while (true) {
      Optional<String> token = credentials.token();
      ConnectorException failure;
      try {
        awaitConnected(timeouts.connection());
        Iterator<T> responses = rpc.get();
        while (responses.hasNext()) {
          consumer.accept(responses.next());
          received = true;
          notified = false;
        }
        return;
      } catch (StatusRuntimeException e) {
        if (isRenewed(token, e)) {
          continue;
        }
        failure = ErrorAdvice.of(server, e);
        if (!ErrorAdvice.isRetryable(e)) {
          throw failure;
        }
      } catch (ConnectorException unreachable) {
        failure = unreachable;
      }
      if (!received) {
        throw failure;
      }
      if (!notified) {
        notified = true;
        onWaiting.accept(failure);
      }
      pause(RETRY_DELAY);
    }
  }

  /**
   * Consumes a server stream without a deadline and without retries.
   *
   * @throws ConnectorException if the server is unreachable or returns an error
   */
  public <T> void read(Supplier<Iterator<T>> rpc, Consumer<T> consumer) {
    awaitConnected(timeouts.connection());
    try {
      rpc.get().forEachRemaining(consumer);
    } catch (StatusRuntimeException e) {
      throw ErrorAdvice.of(server, e);
    }
  }

  /**
   * Starts a bidirectional stream of alternating requests and responses.
   *
   * @throws ConnectorException if the server is unreachable
   */
  public <Q, R> Exchange<Q, R> exchange(MethodDescriptor<Q, R> method) {
    awaitConnected(timeouts.connection());
    return new Exchange<>(
        server, ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT));
  }

  /**
   * Whether the server rejected a token that its file has since replaced. The file is not reloaded
   * sooner, because the server may not know the new token yet.
   */
  private boolean isRenewed(Optional<String> sent, StatusRuntimeException failure) {
    if (failure.getStatus().getCode() != Status.Code.UNAUTHENTICATED) {
      return false;
    }
    credentials.reload();
    return !credentials.token().equals(sent);
  }

  private static <S extends AbstractBlockingStub<S>> S withDeadline(S stub, Duration limit) {
    return stub.withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Waits for the handshake, to distinguish an unreachable server from a slow response. The timeout
   * starts after the channel is created, so that this process's startup does not count.
   */
  private void awaitConnected(Duration limit) {
    ManagedChannel channel = this.channel.delegate();
    ConnectivityState state = channel.getState(true);
    long startNanos = System.nanoTime();
    long deadline = startNanos + limit.toNanos();
    while (state != ConnectivityState.READY) {
      long remaining = deadline - System.nanoTime();
      if (state == ConnectivityState.TRANSIENT_FAILURE) {
        ConnectorException reason = ConnectionDiagnosis.reason(server);
        if (reason != null) {
          throw reason;
        }
        if (System.nanoTime() - startNanos >= STARTUP_GRACE.toNanos()) {
          throw ErrorAdvice.notTallyring(
              server, credentials.isEncrypted(), certificateError(channel));
        }
        // The server may have started listening between the attempt and the diagnosis.
        pause(RETRY_DELAY);
        channel = this.channel.delegate();
        state = channel.getState(true);
        continue;
      }
      if (remaining <= 0) {
        throw ErrorAdvice.noResponse(server, limit);
      }
      if (state == ConnectivityState.SHUTDOWN) {
        // The connect timeout has closed the channel.
        channel = this.channel.delegate();
        state = channel.getState(true);
        continue;
      }
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      try {
        changed.await(remaining, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ConnectorException.failed("interrupted while connecting to " + server, e);
      }
      state = channel.getState(true);
    }
  }

  /** Probes the channel for a certificate error; null if it fails for another reason. */
  private static @Nullable Throwable certificateError(Channel channel) {
    try {
      HealthGrpc.newBlockingStub(channel)
          .withDeadlineAfter(MIN_ATTEMPT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
          .check(HealthCheckRequest.getDefaultInstance());
      return null;
    } catch (StatusRuntimeException failure) {
      return Throwables.getCausalChain(failure).stream()
          .filter(GeneralSecurityException.class::isInstance)
          .findFirst()
          .orElse(null);
    }
  }

  private static void pause(Duration pause) {
    LockSupport.parkNanos(pause.toNanos());
    if (Thread.currentThread().isInterrupted()) {
      throw ConnectorException.failed("interrupted");
    }
  }

  @Override
  public void close() {
    grpcWeb.close();
    channel.close();
  }
}
