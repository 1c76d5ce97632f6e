package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.common.CancellationException;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import com.linecorp.armeria.common.stream.CancelledSubscriptionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import org.tallyring.proto.error.Errors;

/** Tells calls that fail because the client went away or gave up from those that we fail. */
public final class ClientDisconnects {

  private ClientDisconnects() {}

  /** Whether a call ended in this way because nobody waits for its answer any more. */
  public static boolean isCauseOf(Throwable failure) {
    Throwable root = Errors.unwrap(failure);
    return root instanceof ClosedStreamException
        || root instanceof CancelledSubscriptionException
        || root instanceof AbortedStreamException
        || root instanceof CancellationException
        || root instanceof java.util.concurrent.CancellationException;
  }
}
