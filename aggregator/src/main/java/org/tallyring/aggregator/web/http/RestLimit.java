package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.annotation.AnnotatedService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.Caller;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.overload.CallClass;
import org.tallyring.access.overload.Entrance;
import org.tallyring.access.overload.RequestMemory;
import org.tallyring.aggregator.grpc.ClientDisconnects;
import org.tallyring.aggregator.grpc.GrpcErrors;
import org.tallyring.aggregator.grpc.RequestCharges;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.error.Errors;
import org.tallyring.topology.name.NameRules;

/**
 * Reads the body of each request within the heap of its tenant, and admits REST requests: by the
 * limit on calls in flight, and by admission control. gRPC calls have interceptors for those two.
 *
 * <p>A request queues only once it has arrived. An unread body would use up the flow-control window
 * of its HTTP/2 connection, and so stall the admitted requests.
 */
public final class RestLimit extends SimpleDecoratingHttpService {
  /** Probes are exempt, or a supervisor would restart a server that is merely busy. */
  private static final Set<String> EXEMPT_PATHS =
      Set.of("/livez", "/readyz", "/healthz", "/metrics");

  /** Any other anonymous route with a body is one of Segment's, and takes a write key. */
  private static final String LOGIN_PATH = "/v1/session";

  private static final int MAX_AWAITED_BYTES = 16 << 10;

  /** The heap that Armeria holds for an open request, without its headers. */
  private static final int CONTEXT_BYTES = 6 << 10;

  /** There are only a few, and rendering one would cost more than the rest of a rejection. */
  private static final Map<StatusRuntimeException, AggregatedHttpResponse> REJECTIONS =
      new ConcurrentHashMap<>();

  private final InFlightCalls calls;
  private final Entrance entrance;
  private final Predicate<HttpRequest> neverQueued;

  private RestLimit(
      HttpService service,
      InFlightCalls calls,
      Entrance entrance,
      Predicate<HttpRequest> neverQueued) {
    super(service);
    this.neverQueued = neverQueued;
    this.calls = calls;
    this.entrance = entrance;
  }

  /** Installs the decorator. The requests in {@code neverQueued} cost less than a rejection. */
  public static void guard(
      ServerBuilder server,
      InFlightCalls calls,
      Entrance entrance,
      Predicate<HttpRequest> neverQueued) {
    server.decorator(service -> new RestLimit(service, calls, entrance, neverQueued));
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    GrpcService grpc = context.config().service().as(GrpcService.class);
    if (grpc != null) {
      ExchangeType type = grpc.exchangeType(context.routingContext());
      String tenant = callerTenant(context, /* anonymousRoute= */ false);
      if (type != ExchangeType.UNARY && tenant.startsWith(RequestMemory.ANONYMOUS)) {
        // A health watch and reflection need no token, and never time out. They are charged before
        // they start, because a rejection after their first message could only reset the stream.
        chargeUntil(context.log().whenComplete(), context, tenant);
      }
      return type.isRequestStreaming()
          ? serveStream(context, request, tenant)
          : serveMessage(context, request, tenant);
    }
    if (EXEMPT_PATHS.contains(context.path())) {
      return unwrap().serve(context, request);
    }
    RequestMemory memory = new RequestMemory();
    RequestCharges.set(context, memory);
    var _ = context.log().whenComplete().thenRun(memory::release);
    AnnotatedService route = context.config().service().as(AnnotatedService.class);
    if (route == null) {
      // No such service reads a body.
      count(context);
      return unwrap().serve(context, request);
    }
    if (request.isEmpty()) {
      count(context);
      return neverQueued.test(request)
          ? start(context, request)
          : admit(context, request, route, null);
    }
    Permission own = route.method().getAnnotation(Permission.class);
    boolean anonymous = own != null && own.value() == RequiredPermission.Scope.ANONYMOUS;
    String namespace = context.pathParam("namespace");
    String tenant = anonymous || namespace == null ? callerTenant(context, anonymous) : namespace;
    Function<HttpData, HttpResponse> arrived =
        body -> {
          count(context);
          String keyed = null;
          if (anonymous && !context.path().equals(LOGIN_PATH)) {
            keyed = namespaceOfWriteKey(context, body);
            memory.assignTo(keyed);
          }
          return admit(context, HttpRequest.of(request.headers(), body), route, keyed);
        };
    return HttpResponse.of(
        read(context, request, memory, tenant)
            .whenComplete((body, failure) -> {
              if (anonymous && failure instanceof StatusRuntimeException) {
                // The status must show that Segment's batches may be lost.
                var unusedError = entrance.rejectUnread();
              }
            })
            .thenApply(context.makeContextAware(arrived)));
  }

  /** Counts a request once it has arrived, or stalled uploads could take every slot. */
  private void count(ServiceRequestContext context) {
    calls.begin();
    var _ = context.log().whenComplete().thenRun(calls::end);
  }

  /**
   * Starts, queues or rejects a request that has arrived.
   *
   * @param keyed the namespace of its write key; null if its route takes none
   */
  private HttpResponse admit(
      ServiceRequestContext context,
      HttpRequest request,
      AnnotatedService route,
      @Nullable String keyed) {
    PermissionOf rpc = route.method().getAnnotation(PermissionOf.class);
    String method = keyed != null ? "Record" : rpc != null ? rpc.value() : "";
    CallClass kind = classOf(method, request.path(), request.headers().contentLength());
    if (kind == null) {
      return start(context, request);
    }
    CompletableFuture<?> ended = context.log().whenComplete();
    CompletableFuture<HttpResponse> response = new CompletableFuture<>();
    Entrance.Exit exit =
        entrance.enter(
            keyed != null ? keyed : RestAuthorizer.namespace(context, RequiredPermission.ANY_ROLE),
            kind,
            context.eventLoop(),
            () -> {
              if (!ended.isDone()) {
                response.complete(start(context, request));
              }
            },
            rejection -> response.complete(reject(context, rejection)));
    var _ = ended.thenRun(() -> exit.end(ClientDisconnects.hasLeft(context)));
    return response.isDone() ? response.join() : HttpResponse.of(response);
  }

  private static HttpResponse reject(
      ServiceRequestContext context, StatusRuntimeException rejection) {
    AggregatedHttpResponse response = render(rejection);
    // Before 3.1, Segment's Node.js SDK ignores Retry-After, and drops a batch after 4 quick
    // attempts. So the server waits for it.
    String agent = context.request().headers().get(HttpHeaderNames.USER_AGENT, "");
    return agent.startsWith("analytics-node")
        ? HttpResponse.delayed(
            response, Errors.retryDelayOf(rejection).orElse(Duration.ZERO), context.eventLoop())
        : response.toHttpResponse();
  }

  static AggregatedHttpResponse render(StatusRuntimeException rejection) {
    return REJECTIONS.computeIfAbsent(rejection, RestErrors::render);
  }

  private HttpResponse start(ServiceRequestContext context, HttpRequest request) {
    try {
      return unwrap().serve(context, request);
    } catch (Exception failure) {
      return HttpResponse.ofFailure(failure);
    }
  }

  /** Charges a message while it arrives. From then on, the interceptor charges its decoded size. */
  private HttpResponse serveMessage(
      ServiceRequestContext context, HttpRequest request, String tenant) {
    RequestMemory memory = new RequestMemory();
    Function<HttpData, HttpResponse> arrived =
        body -> start(context, HttpRequest.of(request.headers(), body));
    return HttpResponse.of(
        read(context, request, memory, tenant)
            .whenComplete((body, failure) -> memory.release())
            .thenApply(context.makeContextAware(arrived)));
  }

  /** The handler of a stream releases each message once it has passed it on. */
  private HttpResponse serveStream(
      ServiceRequestContext context, HttpRequest request, String tenant) {
    RequestMemory memory = RequestMemory.ofStreamedMessage();
    memory.assignTo(tenant);
    RequestCharges.set(context, memory);
    var _ = context.log().whenComplete().thenRun(memory::release);
    // A failure of the request itself would reset the stream, without a status.
    return start(
        context,
        request.peekData(data -> Tasks.run(() -> memory.add(data.length()), context::cancel)));
  }

  /** Armeria's own aggregation would show a filter the pieces only after the last one. */
  private static CompletableFuture<HttpData> read(
      ServiceRequestContext context, HttpRequest request, RequestMemory memory, String tenant) {
    memory.assignTo(tenant);
    CompletableFuture<HttpData> whole = new CompletableFuture<>();
    ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    var _ =
        request
            .peekData(piece -> {
              if (body.size() + piece.length() > RequestBody.MAX_BYTES) {
                // Only gRPC gets here, because Armeria limits the other routes.
                throw GrpcErrors.tooLarge();
              }
              memory.add(piece.length());
              body.writeBytes(piece.array());
            })
            .peekError(whole::completeExceptionally)
            .subscribe(context.eventLoop())
            .thenRun(() -> whole.complete(HttpData.wrap(body.toByteArray())));
    // Most requests arrive whole within one turn of the event loop, and are never charged.
    context
        .eventLoop()
        .withoutContext()
        .execute(() ->
            Tasks.run(() -> chargeUntil(whole, context, tenant), whole::completeExceptionally));
    return whole;
  }

  /** Charges the request itself until {@code end}. Fails as {@link RequestMemory#add} does. */
  private static void chargeUntil(
      CompletableFuture<?> end, ServiceRequestContext context, String tenant) {
    if (end.isDone()) {
      return;
    }
    RequestMemory memory = RequestMemory.ofOpenRequest();
    var _ = end.whenComplete((result, failure) -> memory.release());
    memory.assignTo(tenant);
    memory.add(
        CONTEXT_BYTES
            + context.request().headers().stream()
                .mapToLong(header -> header.getKey().length() + header.getValue().length())
                .sum());
  }

  /**
   * Names the tenant of a request whose namespace is not known yet. Each address without a token is
   * one, so that a stranger's stalled uploads leave room for those with a write key in the body.
   */
  private static String callerTenant(ServiceRequestContext context, boolean anonymousRoute) {
    Caller caller =
        RestAuthorizer.identify(context, RestAuthorizer.credential(context.request().headers()));
    // No namespace has a space in its name.
    return caller == null || (anonymousRoute && caller.equals(Caller.ANYBODY))
        ? RequestMemory.ANONYMOUS + context.remoteAddress().getAddress().getHostAddress()
        : "caller " + caller.name();
  }

  /** Trusts only a valid key, or a stranger could fill the queue of any namespace. */
  private static String namespaceOfWriteKey(ServiceRequestContext context, HttpData body) {
    RequestHeaders headers = context.request().headers();
    boolean gzip = headers.get(HttpHeaderNames.CONTENT_ENCODING, "").contains("gzip");
    WriteKey key = WriteKey.inBody(body.array(), gzip);
    if (key == null) {
      key = WriteKey.ofBasic(headers.get(HttpHeaderNames.AUTHORIZATION));
    }
    if (key == null || NameRules.violation("writeKey", key.namespace()) != null) {
      return RequestMemory.ANONYMOUS;
    }
    Caller caller =
        RestAuthorizer.identify(
            context,
            key.token() == null ? RestAuthorizer.credential(headers) : "Bearer " + key.token());
    return caller != null && caller.may(Role.INGEST, key.namespace())
        ? key.namespace()
        : RequestMemory.ANONYMOUS;
  }

  /** Classifies a request by its RPC, its path with the query, and the length of its body. */
  static @Nullable CallClass classOf(String method, String target, long bytes) {
    // The libraries send concurrent quota checks together, and a flood of batches must not stop
    // them.
    boolean awaited = bytes > 0 && bytes <= MAX_AWAITED_BYTES && target.contains("returning=");
    return CallClass.of(method, target, awaited ? 0 : bytes);
  }
}
