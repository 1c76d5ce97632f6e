package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import java.time.Duration;

/** Computes the timeouts of the calls that a request causes. */
public final class RequestTimeouts {
  private RequestTimeouts() {}

  /** Subtracts the time that the request has spent here, such as its wait for admission. */
  public static Duration remaining(ServiceRequestContext context, long timeoutMillis) {
    long elapsed = System.nanoTime() - context.log().partial().requestStartTimeNanos();
    return Duration.ofMillis(timeoutMillis).minusNanos(elapsed);
  }
}
