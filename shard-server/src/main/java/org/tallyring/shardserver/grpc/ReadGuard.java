package org.tallyring.shardserver.grpc;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.function.Supplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.SessionState;

/**
 * Rejects reads unless the ZooKeeper session is known to be alive, because another shard may have
 * taken over the ranges and counted more. Writes need no guard: the journal fences them.
 *
 * <p>Check both before and after a read. The process may pause in between for longer than the
 * session timeout, which makes the result stale.
 */
final class ReadGuard {

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private final Supplier<SessionState> session;

  ReadGuard(Supplier<SessionState> session) {
    this.session = session;
  }

  /** Returns the result, or throws if the session is no longer known to be alive. */
  <T> T checked(T result) {
    check();
    return result;
  }

  void check() {
    SessionState state = session.get();
    if (state != SessionState.CONNECTED) {
      throw Errors.retryable(
          Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_NO_SESSION,
          "the shard rejects reads while its ZooKeeper session is "
              + state
              + ". Check that ZooKeeper is reachable",
          RETRY_DELAY);
    }
  }
}
