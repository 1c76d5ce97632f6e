package org.tallyring.aggregator.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.access.AbortableCall;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Takes a server out of service in two steps, {@link #begin} and {@link #rejectNewCalls}.
 * Thread-safe.
 *
 * <p>Armeria's own graceful shutdown waits for watches, which never end, and accepts new calls
 * until it closes the connections.
 */
final class GracefulShutdown implements DecoratingHttpServiceFunction, ServerInterceptor {
  private static final Set<String> READINESS = Set.of("/readyz", "/healthz");
  private static final Set<String> ALWAYS_SERVED = Set.of("/livez", "/metrics");
  private static final Set<String> ENDLESS_METHODS =
      Set.of(
          "Watch",
          "WatchEvents",
          "WatchQuery",
          "WatchTopK",
          "WatchTopology",
          "RecordStream",
          "ServerReflectionInfo");
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final OpenStreams streams;

  /** Closing one sends GOAWAY at once, and takes effect after its last call. */
  private final ChannelGroup http2 = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

  private final AtomicInteger inFlight = new AtomicInteger();
  private final CompletableFuture<Void> idle = new CompletableFuture<>();
  private volatile boolean begun;
  private volatile boolean rejecting;

  GracefulShutdown(OpenStreams streams) {
    this.streams = streams;
  }

  /** Registers an HTTP/2 connection, until it closes. */
  void track(Channel connection) {
    http2.add(connection);
  }

  /** Fails readiness, ends the streams and sends GOAWAY. Other calls are still served. */
  void begin() {
    begun = true;
    streams.endAll();
    var _ = http2.close();
  }

  /** Rejects new calls. The future completes when the last response has been written. */
  CompletableFuture<Void> rejectNewCalls() {
    rejecting = true;
    // A load balancer may have sent the clients back here.
    var _ = http2.close();
    if (inFlight.get() == 0) {
      idle.complete(null);
    }
    return idle;
  }

  @Override
  public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    if (begun && READINESS.contains(context.path())) {
      return HttpResponse.of(
          HttpStatus.SERVICE_UNAVAILABLE,
          MediaType.JSON_UTF_8,
          "{\"status\":\"not_serving\",\"warning\":\"the aggregator is shutting down\"}");
    }
    // Counted before the check, so that no accepted call is missed.
    inFlight.incrementAndGet();
    var _ = context.log().whenComplete().thenRun(this::finished);
    if (rejecting && !ALWAYS_SERVED.contains(context.path())) {
      throw shuttingDown();
    }
    return next.serve(context, request);
  }

  private void finished() {
    if (inFlight.decrementAndGet() == 0 && rejecting) {
      idle.complete(null);
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!isEndless(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    if (begun) {
      new AbortableCall<>(call).abort(shuttingDown());
      return new ServerCall.Listener<>() {};
    }
    AbortableCall<Q, R> stream = new AbortableCall<>(call);
    ServerCall.Listener<Q> handler = next.startCall(stream, headers);
    return stream.listener(handler, streams.add(() -> stream.abort(shuttingDown())));
  }

  private static boolean isEndless(MethodDescriptor<?, ?> method) {
    return method.getType() != MethodDescriptor.MethodType.UNARY
        && ENDLESS_METHODS.contains(method.getBareMethodName());
  }

  private static StatusRuntimeException shuttingDown() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "the aggregator is shutting down; retry, or use another aggregator",
        RETRY_DELAY);
  }
}
