package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.common.CancellationException;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import com.linecorp.armeria.common.stream.CancelledSubscriptionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServiceRequestContext;
import org.tallyring.proto.error.Errors;

/** Distinguishes client disconnects and cancellations from server failures. */
public final class ClientDisconnects {

  private ClientDisconnects() {}

  /** Whether the client of a request that has ended left before the response. */
  public static boolean hasLeft(ServiceRequestContext context) {
    Throwable cause = context.log().ensureComplete().responseCause();
    return cause != null && isCauseOf(cause);
  }

  /** Whether the failure means that the client no longer waits for the response. */
  public static boolean isCauseOf(Throwable failure) {
    Throwable root = Errors.unwrap(failure);
    return root instanceof ClosedStreamException
        || root instanceof CancelledSubscriptionException
        || root instanceof AbortedStreamException
        || root instanceof CancellationException
        || root instanceof java.util.concurrent.CancellationException;
  }
}
