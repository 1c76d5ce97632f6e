package org.tallyring.shardserver.engine.event;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;

/**
 * The next threshold event for a webhook.
 *
 * @param event null if the webhook has caught up
 * @param progress the webhook's progress, moved to just before the event, or to the end of the log
 * @param lost the number of its namespace's events that were evicted before it reached them
 * @param backlog the number of events that wait for it, including this one
 */
public record NextAlert(@Nullable Event event, WebhookDelivery progress, long lost, int backlog) {}
