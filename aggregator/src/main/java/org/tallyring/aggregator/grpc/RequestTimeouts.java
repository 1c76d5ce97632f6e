package org.tallyring.aggregator.grpc;

import com.google.common.primitives.Longs;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Computes the timeouts of the calls that a request causes. */
public final class RequestTimeouts {
  /** Shortens the timeout of a REST request. */
  public static final String HEADER = "tallyring-timeout-ms";

  private RequestTimeouts() {}

  /** Returns the deadline that the caller of the current request has declared, if any. */
  public static @Nullable Deadline current() {
    ServiceRequestContext context = ServiceRequestContext.currentOrNull();
    if (context == null || context.requestTimeoutMillis() <= 0) {
      return null;
    }
    RequestHeaders headers = context.request().headers();
    Long declared = Longs.tryParse(headers.get(HEADER, ""));
    long millis = declared == null || declared < 1 ? Long.MAX_VALUE : declared;
    if (millis == Long.MAX_VALUE && !headers.contains("grpc-timeout")) {
      return null;
    }
    Duration left = remaining(context, Math.min(millis, context.requestTimeoutMillis()));
    return Deadline.after(left.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Subtracts the time that the request has spent here, such as its wait for admission. */
  public static Duration remaining(ServiceRequestContext context, long timeoutMillis) {
    long elapsed = System.nanoTime() - context.log().partial().requestStartTimeNanos();
    return Duration.ofMillis(timeoutMillis).minusNanos(elapsed);
  }
}
