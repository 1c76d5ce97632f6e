package org.tallyring.shardserver.alert;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Delivers messages to receivers. */
interface WebhookSender {

  /**
   * Makes one delivery attempt.
   *
   * @return completes when the receiver has accepted the message; otherwise fails with a {@link
   *     DeliveryException}, even if the outcome is unknown
   */
  CompletableFuture<Void> send(WebhookTarget target, WebhookMessage message);

  /** A failed delivery attempt, with the receiver's retry instructions. */
  final class DeliveryException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final Duration retryAfter;
    private final boolean gone;

    DeliveryException(String reason) {
      this(reason, Duration.ZERO, false);
    }

    DeliveryException(String reason, Duration retryAfter, boolean gone) {
      super(reason);
      this.retryAfter = retryAfter;
      this.gone = gone;
    }

    /** The minimum delay before the next attempt. */
    Duration retryAfter() {
      return retryAfter;
    }

    /** Whether the receiver wants no more messages. */
    boolean isGone() {
      return gone;
    }
  }
}
