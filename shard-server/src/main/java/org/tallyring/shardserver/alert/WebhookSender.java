package org.tallyring.shardserver.alert;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.Webhook;

/** Brings messages to receivers. */
interface WebhookSender {

  /**
   * Sends a message once.
   *
   * @return completes when the receiver has taken it; fails with a {@link NotTakenException}
   *     otherwise, also where that is not certain
   */
  CompletableFuture<Void> send(Webhook webhook, WebhookSecret secret, WebhookMessage message);

  /** Why a message was not taken, in words for people. */
  final class NotTakenException extends RuntimeException {

    private static final long serialVersionUID = 1;

    NotTakenException(String why) {
      super(why);
    }
  }
}
