package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.annotation.AnnotatedService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.overload.CallClass;
import org.tallyring.access.overload.Entrance;
import org.tallyring.access.overload.RequestMemory;
import org.tallyring.aggregator.grpc.RequestCharges;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.v1.CounterServiceGrpc;

/**
 * Admits REST requests before their bodies are read: by the limit on calls in flight, by admission
 * control, and by the heap for bodies. gRPC calls share all three, but have their own interceptors.
 */
public final class RestLimit extends SimpleDecoratingHttpService {
  /** Probes are exempt, or a supervisor would restart a server that is merely busy. */
  private static final Set<String> EXEMPT_PATHS =
      Set.of("/livez", "/readyz", "/healthz", "/metrics");

  /** Their namespace is in the body, and not authorized yet. So they all share one queue. */
  private static final Set<String> SEGMENT_PATHS = Set.of("/v1/batch", "/v1/track");

  private static final int MAX_AWAITED_BYTES = 16 << 10;

  private static final String RECORD_STREAM =
      "/" + CounterServiceGrpc.getRecordStreamMethod().getFullMethodName();

  /** There are only a few, and rendering one would cost more than the rest of a rejection. */
  private static final Map<StatusRuntimeException, AggregatedHttpResponse> REJECTIONS =
      new ConcurrentHashMap<>();

  private final InFlightCalls calls;
  private final Entrance entrance;

  private RestLimit(HttpService service, InFlightCalls calls, Entrance entrance) {
    super(service);
    this.calls = calls;
    this.entrance = entrance;
  }

  public static void guard(ServerBuilder server, InFlightCalls calls, Entrance entrance) {
    server.decorator(service -> new RestLimit(service, calls, entrance));
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    if (context.config().service().as(GrpcService.class) != null) {
      return serveGrpc(context, request);
    }
    if (EXEMPT_PATHS.contains(context.path())) {
      return unwrap().serve(context, request);
    }
    calls.begin();
    RequestMemory memory = new RequestMemory();
    RequestCharges.set(context, memory);
    CompletableFuture<?> ended = context.log().whenComplete();
    var unused =
        ended.thenRun(
            () -> {
              calls.end();
              memory.release();
            });
    HttpRequest charged = charge(context, request, memory);
    CallClass kind = classOf(context, request);
    if (kind == null) {
      return unwrap().serve(context, charged);
    }
    CompletableFuture<HttpResponse> response = new CompletableFuture<>();
    Runnable end =
        entrance.enter(
            SEGMENT_PATHS.contains(context.path())
                ? context.path()
                : RestAuthorizer.namespace(context, RequiredPermission.ANY_ROLE),
            kind,
            context.eventLoop(),
            () -> {
              if (!ended.isDone()) {
                start(context, charged, response);
              }
            },
            rejection -> response.complete(render(rejection).toHttpResponse()));
    unused = ended.thenRun(end);
    return response.isDone() && !response.isCompletedExceptionally()
        ? response.join()
        : HttpResponse.of(response);
  }

  static AggregatedHttpResponse render(StatusRuntimeException rejection) {
    return REJECTIONS.computeIfAbsent(rejection, RestErrors::render);
  }

  private void start(
      ServiceRequestContext context,
      HttpRequest request,
      CompletableFuture<HttpResponse> response) {
    try {
      response.complete(unwrap().serve(context, request));
    } catch (Exception failure) {
      response.completeExceptionally(failure);
    }
  }

  /** Charges a message while it arrives. From then on, the interceptor charges its decoded size. */
  private HttpResponse serveGrpc(ServiceRequestContext context, HttpRequest request)
      throws Exception {
    if (context.path().equals(RECORD_STREAM)) {
      // Its handler releases each message once it has passed it on.
      RequestMemory memory = RequestMemory.ofStreamedMessage();
      RequestCharges.set(context, memory);
      var unused = context.log().whenComplete().thenRun(memory::release);
      // A failure of the request itself would reset the stream, without a status.
      return unwrap()
          .serve(
              context,
              onArrival(
                  context, request, bytes -> Tasks.run(() -> memory.add(bytes), context::cancel)));
    }
    if (CallClass.of(context.path(), 0) == null) {
      return unwrap().serve(context, request);
    }
    RequestMemory memory = new RequestMemory();
    var unused = request.whenComplete().whenComplete((done, failure) -> memory.release());
    return unwrap().serve(context, onArrival(context, request, memory::add));
  }

  private static HttpRequest charge(
      ServiceRequestContext context, HttpRequest request, RequestMemory memory) {
    long bytes = request.headers().contentLength();
    // Such a body is read only once it is admitted, so neither a queue nor a stalled upload counts.
    if (bytes < 0
        || (bytes > RequestMemory.MAX_TINY_BYTES && bytes <= RequestMemory.MAX_SMALL_BYTES)) {
      return request.isEmpty() ? request : onArrival(context, request, memory::add);
    }
    // A body over the maximum gets its own error, which no retry would change.
    if (bytes <= context.maxRequestLength()) {
      memory.add(bytes);
    }
    return request;
  }

  private static HttpRequest onArrival(
      ServiceRequestContext context, HttpRequest request, IntConsumer charge) {
    HttpRequest charged = request.peekData(data -> charge.accept(data.length()));
    context.updateRequest(charged);
    return charged;
  }

  private static @Nullable CallClass classOf(ServiceRequestContext context, HttpRequest request) {
    AnnotatedService route = context.config().service().as(AnnotatedService.class);
    PermissionOf rpc = route == null ? null : route.method().getAnnotation(PermissionOf.class);
    String method =
        rpc != null ? rpc.value() : SEGMENT_PATHS.contains(context.path()) ? "Record" : "";
    return classOf(method, request.path(), request.headers().contentLength());
  }

  /** Classifies a request by its RPC, its path with the query, and the length of its body. */
  static @Nullable CallClass classOf(String method, String target, long bytes) {
    // The libraries send concurrent quota checks together, and a flood of batches must not stop
    // them.
    boolean awaited = bytes > 0 && bytes <= MAX_AWAITED_BYTES && target.contains("returning=");
    return CallClass.of(method, awaited ? 0 : bytes);
  }
}
