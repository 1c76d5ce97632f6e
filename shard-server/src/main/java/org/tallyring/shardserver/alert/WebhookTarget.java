package org.tallyring.shardserver.alert;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.v1.Webhook;

/**
 * A webhook of an existing namespace.
 *
 * @param originUid see {@link WebhookSecret#originUid}
 * @param signingKey the cluster's signing key
 */
record WebhookTarget(String namespace, long originUid, Webhook webhook, ByteString signingKey) {

  /** The {@code webhook-signature} header. It has two signatures during a secret rotation. */
  String signatures(WebhookMessage message, Instant now) {
    return Stream.concat(
            Stream.of(WebhookSecret.of(signingKey, originUid, webhook)),
            WebhookSecret.previous(signingKey, originUid, webhook, now.toEpochMilli()).stream())
        .map(secret -> secret.sign(message.id(), now.getEpochSecond(), message.body()))
        .collect(Collectors.joining(" "));
  }
}
