package org.tallyring.shardserver.alert;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.alert.WebhookSender.DeliveryException;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.testkit.ManualScheduler;

/** Two shards whose ranges post to a receiver with a rate limit. */
class WebhookGatewayTest {

  private static final Webhook CHAT = Webhook.newBuilder().setName("chat").build();
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final ManualScheduler time = new ManualScheduler();
  private final List<WebhookGateway> shards = List.of(shard(), shard());

  /** The webhook of each post. The receiver rejects the first. */
  private final List<String> posts = new ArrayList<>();

  private long nanos;

  private WebhookGateway shard() {
    WebhookSender receiver =
        (target, message) -> {
          posts.add(target.webhook().getName());
          return posts.size() > 1
              ? CompletableFuture.completedFuture(null)
              : CompletableFuture.failedFuture(
                  new DeliveryException("status 429", Duration.ofSeconds(60), false));
        };
    return new WebhookGateway(
        new ClusterIdentity("main", "5f3a"),
        () -> receiver,
        () -> nanos,
        pause -> shards.forEach(each -> each.pause(pause)));
  }

  private void alert(int shard, int rangeId, Webhook webhook) {
    Crossings range = new Crossings(rangeId);
    range.cross(1);
    new WebhookDispatcher(
            new WebhookTarget(Crossings.NAMESPACE, Crossings.UID, webhook, KEY),
            shards.get(shard).cluster(),
            range,
            shards.get(shard),
            WebhookDelivery.getDefaultInstance(),
            () -> {},
            time,
            ShardClock.trusting(() -> Crossings.START),
            new DeliveryMeters(new SimpleMeterRegistry(), "shard"))
        .read();
    pass(1);
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos += Duration.ofSeconds(1).toNanos();
      time.advance(Duration.ofSeconds(1));
    }
  }

  private TestWebhookResponse test(Webhook webhook) {
    NamespaceDefinition namespace = NamespaceDefinition.newBuilder().setUid(Crossings.UID).build();
    return shards.get(1).test(namespace, webhook, KEY, 0);
  }

  @Test
  void retryAfterHoldsBackEveryRangeButNoOtherWebhook() {
    alert(0, 0, CHAT);
    alert(0, 1, CHAT);
    alert(1, 2, CHAT);
    alert(1, 2, CHAT.toBuilder().setName("pager").build());
    pass(54);
    assertThat(posts).containsExactly("chat", "pager");

    pass(6);
    assertThat(posts).containsExactly("chat", "pager", "chat", "chat", "chat");
  }

  @Test
  void aTestRespectsThePauseUntilTheWebhookIsSetAgain() {
    assertThat(test(CHAT).getFailure()).isEqualTo("status 429");
    assertThat(test(CHAT).getFailure()).contains("Retry-After ends in");
    assertThat(posts).hasSize(1);
    assertThat(test(CHAT.toBuilder().setRevision(1).build()).getDelivered()).isTrue();
  }
}
