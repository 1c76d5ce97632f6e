package org.tallyring.shardserver.alert;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Delivers messages to receivers. */
interface WebhookSender {

  /**
   * Sends a message once.
   *
   * @return completes when the receiver has accepted it; otherwise fails with a {@link
   *     NotTakenException}, also where the outcome is unknown
   */
  CompletableFuture<Void> send(WebhookTarget target, WebhookMessage message);

  /** Why a message was not accepted, and what the receiver asks for. */
  final class NotTakenException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final Duration retryAfter;
    private final boolean gone;

    NotTakenException(String why) {
      this(why, Duration.ZERO, false);
    }

    NotTakenException(String why, Duration retryAfter, boolean gone) {
      super(why);
      this.retryAfter = retryAfter;
      this.gone = gone;
    }

    /** The least time to wait before the next attempt. */
    Duration retryAfter() {
      return retryAfter;
    }

    /** Whether the receiver wants no more messages. */
    boolean isGone() {
      return gone;
    }
  }
}
