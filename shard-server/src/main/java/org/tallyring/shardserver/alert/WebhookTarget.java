package org.tallyring.shardserver.alert;

import com.google.protobuf.ByteString;
import java.time.Instant;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.Webhook;

/**
 * A webhook of a namespace that exists.
 *
 * @param originUid see {@link WebhookSecret#originUid}
 * @param signingKey the cluster's
 */
record WebhookTarget(String namespace, long originUid, Webhook webhook, ByteString signingKey) {

  /** Whether it is to receive an event of its namespace. */
  boolean wants(Event event) {
    return event.getJournalTimeMillis() >= webhook.getSinceMillis()
        && (webhook.getRulesCount() == 0
            || webhook.getRulesList().contains(event.getThresholdExceeded().getRule()));
  }

  /** Whether it is unchanged, so that its dispatcher can continue. */
  boolean isAs(WebhookTarget before) {
    return originUid == before.originUid && webhook.equals(before.webhook);
  }

  /** The header {@code webhook-signature}, which has two signatures during a secret's rotation. */
  String signatures(WebhookMessage message, Instant now) {
    String current = sign(webhook, message, now);
    return now.toEpochMilli() < webhook.getPreviousSecretUntilMillis()
        ? current
            + " "
            + sign(
                webhook.toBuilder().setSecretNumber(webhook.getSecretNumber() - 1).build(),
                message,
                now)
        : current;
  }

  private String sign(Webhook version, WebhookMessage message, Instant now) {
    return WebhookSecret.of(signingKey, originUid, version)
        .sign(message.id(), now.getEpochSecond(), message.body());
  }
}
