package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.tallyring.access.InFlightCalls;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Rejects REST requests at the limit of calls in flight. gRPC calls share the limit, but have their
 * own interceptor. It also limits the total size of large bodies, because each is on the heap
 * several times until its request ends.
 */
public final class RestLimit extends SimpleDecoratingHttpService {

  /** Probes are exempt, or a supervisor would restart a server that is merely busy. */
  private static final Set<String> EXEMPT_PATHS =
      Set.of("/livez", "/readyz", "/healthz", "/metrics");

  private static final long MAX_LARGE_BODIES_BYTES = Runtime.getRuntime().maxMemory() / 32;

  /** Smaller bodies are exempt, so that bulk writers cannot displace other requests. */
  private static final int LARGE_BODY_BYTES = 64 << 10;

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final InFlightCalls calls;
  private final AtomicLong largeBodiesBytes;

  private RestLimit(HttpService service, InFlightCalls calls, AtomicLong largeBodiesBytes) {
    super(service);
    this.calls = calls;
    this.largeBodiesBytes = largeBodiesBytes;
  }

  public static void guard(ServerBuilder server, InFlightCalls calls) {
    AtomicLong largeBodiesBytes = new AtomicLong();
    server.decorator(service -> new RestLimit(service, calls, largeBodiesBytes));
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    if (EXEMPT_PATHS.contains(context.path())
        || context.config().service().as(GrpcService.class) != null) {
      return unwrap().serve(context, request);
    }
    calls.begin();
    var unused = context.log().whenComplete().thenRun(calls::end);
    long bytes = request.headers().contentLength();
    // A body over the maximum gets its own error, which no retry would change.
    if (bytes > LARGE_BODY_BYTES && bytes <= context.maxRequestLength()) {
      admitBody(context, bytes);
    }
    return unwrap().serve(context, request);
  }

  /** A lone body always passes. */
  private void admitBody(ServiceRequestContext context, long bytes) {
    long before = largeBodiesBytes.getAndAdd(bytes);
    if (before > 0 && before + bytes > MAX_LARGE_BODIES_BYTES) {
      largeBodiesBytes.addAndGet(-bytes);
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has no heap for another large request; retry later, send fewer at once, or raise TALLY_HEAP",
          RETRY_DELAY);
    }
    var unused = context.log().whenComplete().thenRun(() -> largeBodiesBytes.addAndGet(-bytes));
  }
}
