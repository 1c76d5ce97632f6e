package org.tallyring.shardserver.alert;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.alert.WebhookSender.NotTakenException;
import org.tallyring.shardserver.controller.ManualTime;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.InMemoryCluster;
import org.tallyring.shardserver.engine.Crossings;

/** A webhook gets each crossing of a range, whoever owns it and however often it says no. */
class RangeWebhooksTest {

  private static final int RANGE = 3;
  private static final Webhook PAGER =
      Webhook.newBuilder().setName("pager").setUrl("http://receiver").build();

  private final ManualTime time = new ManualTime();
  private final Crossings range = new Crossings(RANGE);
  private final DeliveryStore store = new InMemoryCluster().connect(8, Runnable::run).deliveries();
  private final List<String> taken = new ArrayList<>();
  private @Nullable String refusal;
  private Duration retryAfter = Duration.ZERO;
  private int attempts;
  private long nowMillis = Crossings.START.toEpochMilli();

  private final WebhookSender receiver =
      (target, message) -> {
        attempts++;
        String why = refusal;
        if (why != null) {
          return CompletableFuture.failedFuture(
              new NotTakenException(why, retryAfter, why.equals("gone")));
        }
        taken.add(message.id());
        return CompletableFuture.completedFuture(null);
      };

  /** One shard that owns the range. */
  private RangeWebhooks owner() {
    return new RangeWebhooks(
        RANGE,
        store,
        time,
        (target, progress, save) ->
            new WebhookDispatcher(
                target,
                "main",
                range,
                receiver,
                progress,
                save,
                time,
                () -> Instant.ofEpochMilli(nowMillis),
                new DeliveryMeters(new SimpleMeterRegistry(), "shard-1")));
  }

  private static List<WebhookTarget> targets(Webhook... webhooks) {
    return List.of(webhooks).stream()
        .map(
            webhook ->
                new WebhookTarget(
                    Crossings.NAMESPACE, Crossings.UID, webhook, ByteString.copyFromUtf8("key")))
        .toList();
  }

  private void pass(Duration duration) {
    nowMillis += duration.toMillis();
    time.advance(duration);
  }

  private WebhookDelivery stored() {
    return store.read(RANGE).join().value().getWebhooks(0);
  }

  @Test
  void eachCrossingIsSentOnceInItsOrder() {
    RangeWebhooks owner = owner();
    owner.serve(targets(PAGER));
    range.cross(3);
    pass(Duration.ofSeconds(1));
    range.cross(1);
    pass(Duration.ofSeconds(1));

    assertThat(taken).containsExactlyElementsOf(range.ids("main"));
    assertThat(stored().getDelivered()).isEqualTo(4);
  }

  @Test
  void whatIsRefusedWaitsAndTheNextOwnerGoesOn() {
    RangeWebhooks first = owner();
    first.serve(targets(PAGER));
    range.cross(2);
    pass(Duration.ofSeconds(1));
    refusal = "status 503";
    range.cross(2);
    pass(Duration.ofMinutes(2));
    assertThat(taken).hasSize(2);
    assertThat(stored().getFailure()).isEqualTo("status 503");

    first.close();
    refusal = null;
    owner().serve(targets(PAGER));
    pass(Duration.ofSeconds(1));

    assertThat(taken).containsExactlyElementsOf(range.ids("main"));
    assertThat(stored().getFailure()).isEmpty();
    assertThat(stored().getDelivered()).isEqualTo(4);
  }

  @Test
  void afterADayNobodyWaitsAnyMore() {
    RangeWebhooks owner = owner();
    owner.serve(targets(PAGER));
    refusal = "cannot connect";
    range.cross(1);
    pass(WebhookDispatcher.MAX_AGE.plusMinutes(10));
    assertThat(stored().getGivenUp()).isEqualTo(1);

    refusal = null;
    range.cross(1, nowMillis);
    pass(Duration.ofSeconds(1));
    assertThat(taken).containsExactly(range.ids("main").get(1));
  }

  @Test
  void newAlertsWaitForTheBackoffAndForRetryAfter() {
    RangeWebhooks owner = owner();
    owner.serve(targets(PAGER));
    refusal = "status 429";
    retryAfter = Duration.ofMinutes(10);
    for (int second = 0; second < 100; second++) {
      range.cross(1);
      pass(Duration.ofSeconds(1));
    }
    assertThat(attempts).isEqualTo(1);
    assertThat(owner.backlog()).isEqualTo(100);

    refusal = null;
    pass(Duration.ofMinutes(9));
    assertThat(taken).containsExactlyElementsOf(range.ids("main"));
    assertThat(owner.backlog()).isZero();
  }

  @Test
  void aReceiverThatIsGoneGetsNothingUntilTheWebhookIsSetAgain() {
    RangeWebhooks first = owner();
    first.serve(targets(PAGER));
    refusal = "gone";
    range.cross(2);
    pass(Duration.ofHours(1));
    first.close();
    refusal = null;
    RangeWebhooks second = owner();
    second.serve(targets(PAGER));
    pass(Duration.ofHours(1));
    assertThat(attempts).isEqualTo(1);

    second.serve(targets(PAGER.toBuilder().setRevision(1).build()));
    pass(Duration.ofSeconds(1));
    assertThat(taken).containsExactlyElementsOf(range.ids("main"));
  }

  @Test
  void aWebhookGetsWhatItAskedForFromWhenItWasSet() {
    range.cross(2);
    Webhook late = PAGER.toBuilder().setSinceMillis(nowMillis + 60_000).build();
    Webhook others = PAGER.toBuilder().setName("others").addRules("no such rule").build();
    RangeWebhooks owner = owner();
    owner.serve(targets(late, others));
    pass(Duration.ofMinutes(2));
    assertThat(taken).isEmpty();

    range.cross(1, nowMillis);
    pass(Duration.ofSeconds(1));
    assertThat(taken).containsExactly(range.ids("main").get(2));

    owner.serve(targets(others));
    range.cross(1, nowMillis);
    pass(Duration.ofSeconds(1));
    assertThat(taken).hasSize(1);
  }
}
