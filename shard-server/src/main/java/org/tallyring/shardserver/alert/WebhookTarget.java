package org.tallyring.shardserver.alert;

import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.Webhook;

/**
 * A webhook of a namespace that exists.
 *
 * @param namespace the namespace's name
 * @param namespaceUid the namespace's uid
 * @param secret what its messages are signed with
 */
record WebhookTarget(String namespace, long namespaceUid, Webhook webhook, WebhookSecret secret) {

  /** Whether it is to be told of an event of its namespace. */
  boolean wants(Event event) {
    return event.getJournalTimeMillis() >= webhook.getSinceMillis()
        && (webhook.getRulesCount() == 0
            || webhook.getRulesList().contains(event.getThresholdExceeded().getRule()));
  }

  /** Whether it is the same as before, so that its courier can go on. */
  boolean isAs(WebhookTarget before) {
    return namespaceUid == before.namespaceUid && webhook.equals(before.webhook);
  }
}
