package org.tallyring.shardserver.alert;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.alert.WebhookSender.DeliveryException;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.ManualScheduler;

/**
 * Checks that a webhook receives every threshold crossing, across owner changes and failed
 * attempts.
 */
class RangeWebhooksTest {

  private static final int RANGE = 3;
  private static final Webhook PAGER =
      Webhook.newBuilder().setName("pager").setUrl("http://receiver").build();

  private final ManualScheduler time = new ManualScheduler();
  private Crossings range = new Crossings(RANGE);
  private final DeliveryStore store = new InMemoryCluster().connect(8, Runnable::run).deliveries();
  private final List<String> delivered = new ArrayList<>();
  private @Nullable String failureReason;
  private Duration retryAfter = Duration.ZERO;
  private int attempts;
  private final ListMultimap<String, WebhookTarget> all = ArrayListMultimap.create();
  private long nowMillis = Crossings.START.toEpochMilli();

  private final WebhookSender receiver =
      (target, message) -> {
        attempts++;
        if (target.webhook().getName().equals("stalled")) {
          return new CompletableFuture<>();
        }
        String reason = failureReason;
        if ("bug".equals(reason)) {
          throw new NoClassDefFoundError(reason);
        }
        if (reason != null) {
          return CompletableFuture.failedFuture(
              new DeliveryException(reason, retryAfter, reason.equals("gone")));
        }
        delivered.add(message.id());
        return CompletableFuture.completedFuture(null);
      };

  /** Simulates a shard that owns the range. */
  private RangeWebhooks owner() {
    RangeWebhooks owner =
        new RangeWebhooks(
            RANGE,
            range,
            all,
            store,
            time,
            (target, progress, save) ->
                new WebhookDispatcher(
                    target,
                    new ClusterIdentity("main", "5f3a"),
                    range,
                    receiver,
                    progress,
                    save,
                    time,
                    ShardClock.trusting(() -> Instant.ofEpochMilli(nowMillis)),
                    new DeliveryMeters(new SimpleMeterRegistry(), "shard-1")));
    owner.start();
    return owner;
  }

  private void serve(RangeWebhooks owner, List<WebhookTarget> wanted) {
    owner.changed(all.replaceValues(Crossings.NAMESPACE, wanted), wanted);
  }

  private void addIdleTenants() {
    Webhook webhook = PAGER.toBuilder().setName("w".repeat(64)).build();
    for (int i = 1; i <= 12_000; i++) {
      all.put("t" + i, new WebhookTarget("t" + i, -i, webhook, ByteString.EMPTY));
    }
  }

  private static List<WebhookTarget> targets(Webhook... webhooks) {
    return List.of(webhooks).stream()
        .map(webhook ->
            new WebhookTarget(
                Crossings.NAMESPACE, Crossings.UID, webhook, ByteString.copyFromUtf8("key")))
        .toList();
  }

  private void advance(Duration duration) {
    nowMillis += duration.toMillis();
    time.advance(duration);
  }

  private WebhookDelivery stored() {
    return store.read(RANGE).join().value().getWebhooks(0);
  }

  private long givenUp() {
    return store.read(RANGE).join().value().getWebhooksList().stream()
        .mapToLong(WebhookDelivery::getGivenUp)
        .sum();
  }

  /** Restarts the range from a snapshot, with a receiver that has recovered. */
  private void failOver(RangeWebhooks previous) {
    previous.close();
    range.restart();
    failureReason = null;
    owner();
    advance(Duration.ofSeconds(1));
  }

  private RangeWebhooks ownerWithFailedAlerts(int alerts) {
    RangeWebhooks owner = owner();
    serve(owner, targets(PAGER));
    failureReason = "status 503";
    range.cross(alerts);
    advance(Duration.ofSeconds(1));
    return owner;
  }

  @Test
  void deliversEachCrossingOnceInOrder() {
    RangeWebhooks owner = owner();
    serve(owner, targets(PAGER));
    range.cross(3);
    advance(Duration.ofSeconds(1));
    range.cross(1);
    advance(Duration.ofSeconds(1));

    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
    assertThat(stored().getDelivered()).isEqualTo(4);
  }

  @Test
  void aReadThatThrowsIsRetried() {
    serve(owner(), targets(PAGER));
    advance(Duration.ofSeconds(1));
    range.bugs = 1;
    range.cross(1);
    advance(Duration.ofMinutes(1));

    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
  }

  @Test
  void theNextOwnerResumesFailedDeliveries() {
    RangeWebhooks first = owner();
    serve(first, targets(PAGER));
    range.cross(2);
    advance(Duration.ofSeconds(1));
    failureReason = "status 503";
    range.cross(2);
    advance(Duration.ofMinutes(2));
    assertThat(delivered).hasSize(2);
    assertThat(stored().getFailure()).isEqualTo("status 503");

    first.close();
    failureReason = null;
    serve(owner(), targets(PAGER));
    advance(Duration.ofSeconds(1));

    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
    assertThat(stored().getFailure()).isEmpty();
    assertThat(stored().getDelivered()).isEqualTo(4);
  }

  @Test
  void abandonsAMessageAfterADay() {
    RangeWebhooks owner = owner();
    serve(owner, targets(PAGER));
    failureReason = "cannot connect";
    range.cross(1);
    advance(WebhookDispatcher.MAX_AGE.plusMinutes(10));
    assertThat(stored().getGivenUp()).isEqualTo(1);

    failureReason = null;
    range.cross(1, nowMillis);
    advance(Duration.ofSeconds(1));
    assertThat(delivered).containsExactly(range.ids("main").get(1));
  }

  @Test
  void newAlertsWaitForTheBackoffAndForRetryAfter() {
    RangeWebhooks owner = owner();
    serve(owner, targets(PAGER));
    failureReason = "status 429";
    retryAfter = Duration.ofMinutes(10);
    for (int second = 0; second < 100; second++) {
      range.cross(1);
      advance(Duration.ofSeconds(1));
    }
    assertThat(attempts).isEqualTo(1);
    assertThat(owner.backlog()).isEqualTo(100);

    failureReason = null;
    advance(Duration.ofMinutes(9));
    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
    assertThat(owner.backlog()).isZero();
  }

  @Test
  void aReceiverThatIsGoneGetsNothingUntilTheWebhookIsSetAgain() {
    RangeWebhooks first = owner();
    serve(first, targets(PAGER));
    failureReason = "gone";
    range.cross(2);
    advance(Duration.ofHours(1));
    first.close();
    failureReason = null;
    RangeWebhooks second = owner();
    serve(second, targets(PAGER));
    advance(Duration.ofHours(1));
    assertThat(attempts).isEqualTo(1);

    serve(second, targets(PAGER.toBuilder().setRevision(1).build()));
    advance(Duration.ofSeconds(1));
    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
  }

  @Test
  void filtersEventsByRuleAndStartTime() {
    range.cross(2);
    Webhook late = PAGER.toBuilder().setSinceMillis(nowMillis + 60_000).build();
    Webhook others = PAGER.toBuilder().setName("others").addRules("no such rule").build();
    RangeWebhooks owner = owner();
    serve(owner, targets(late, others));
    advance(Duration.ofMinutes(2));
    assertThat(delivered).isEmpty();

    range.cross(1, nowMillis);
    advance(Duration.ofSeconds(1));
    assertThat(delivered).containsExactly(range.ids("main").get(2));

    serve(owner, targets(others));
    range.cross(1, nowMillis);
    advance(Duration.ofSeconds(1));
    assertThat(delivered).hasSize(1);
  }

  @Test
  void aWebhookThatWasCreatedUnderAWrongClockDelivers() {
    serve(owner(), targets(PAGER.toBuilder().setSinceMillis(nowMillis + 86_400_000).build()));
    range.cross(1, nowMillis);
    advance(Duration.ofSeconds(1));

    assertThat(delivered).hasSize(1).isEqualTo(range.ids("main"));
  }

  @Test
  void idleWebhooksReadNothing() {
    addIdleTenants();
    serve(owner(), targets(PAGER));
    advance(Duration.ofMinutes(1));
    assertThat(range.reads).isEqualTo(1);

    range.cross(1);
    advance(Duration.ofMinutes(1));
    assertThat(range.reads).isEqualTo(4);
    assertThat(delivered).isEqualTo(range.ids("main"));
  }

  @Test
  void aWebhookGetsTheEventsThatPrecedeItsView() {
    RangeWebhooks owner = owner();
    range.cross(2);
    advance(Duration.ofSeconds(1));
    serve(owner, targets(PAGER));
    advance(Duration.ofSeconds(1));
    assertThat(delivered).isEqualTo(range.ids("main"));
  }

  @Test
  void evictedEventsAreReportedOnce() {
    RangeWebhooks first = owner();
    serve(first, targets(PAGER));
    advance(Duration.ofSeconds(1));
    range.cross(2_054);
    advance(Duration.ofSeconds(1));
    failOver(first);
    assertThat(stored().getDelivered()).isEqualTo(2_048);
    assertThat(stored().getGivenUp()).isEqualTo(6);
  }

  @Test
  void pendingAlertsSurviveTheBurstOfAnotherNamespaceAndAFailover() {
    range = new Crossings(RANGE, /* format= */ 5);
    RangeWebhooks first = ownerWithFailedAlerts(3);
    List<String> pending = range.ids("main");
    range.useFormat(StorageFormat.LATEST);
    range.crossIn(1, 10_000);
    advance(Duration.ofSeconds(1));
    failOver(first);

    assertThat(delivered).isEqualTo(pending);
    assertThat(givenUp()).isZero();
  }

  @Test
  void aFailedAlertThatFormat5DoesNotStoreIsGivenUp() {
    range = new Crossings(RANGE, /* format= */ 5);
    RangeWebhooks first = ownerWithFailedAlerts(1);
    range.crossIn(1, 1_024);
    advance(Duration.ofSeconds(10));
    assertThat(first.backlog()).isEqualTo(1);
    failOver(first);

    assertThat(givenUp()).isEqualTo(1);
    assertThat(stored().getFailure()).isEmpty();
  }

  @Test
  void aNamespaceWithoutPendingAlertsGivesUpNothing() {
    all.put("quiet", new WebhookTarget("quiet", -2, PAGER, ByteString.EMPTY));
    RangeWebhooks first = owner();
    serve(first, targets(PAGER));
    range.cross(1);
    advance(Duration.ofSeconds(1));
    range.crossIn(1, 3_000);
    advance(Duration.ofSeconds(1));
    failOver(first);

    assertThat(delivered).hasSize(1);
    assertThat(givenUp()).isZero();
  }

  @Test
  void eachAlertIsDeliveredOrGivenUpAcrossFailovers() {
    Random random = new Random(1);
    RangeWebhooks owner = ownerWithFailedAlerts(1);
    long fired = 1;
    for (int round = 0; round < 12; round++) {
      failureReason = random.nextInt(3) == 0 ? null : "status 503";
      int alerts = random.nextInt(1_500);
      fired += alerts;
      range.cross(alerts);
      range.crossIn(1, 1 + random.nextInt(1_500));
      if (random.nextBoolean()) {
        owner.close();
        range.restart();
        owner = owner();
      }
      advance(Duration.ofMinutes(6));
    }
    failOver(owner);

    assertThat(stored().getDelivered()).isEqualTo(Set.copyOf(delivered).size());
    assertThat(givenUp()).isPositive().isEqualTo(fired - delivered.size());
  }

  @Test
  void alertsThatAWebhookHasSkippedAreNotGivenUp() {
    range.cross(2_100);
    RangeWebhooks first = owner();
    serve(
        first, targets(PAGER.toBuilder().setSinceMillis(nowMillis + 1).addRules("other").build()));
    advance(Duration.ofSeconds(1));
    for (int i = 0; i < 3; i++) {
      range.cross(1_000, nowMillis);
      advance(Duration.ofSeconds(1));
    }
    failOver(first);

    assertThat(givenUp()).isZero();
  }

  @Test
  void aStalledReceiverDelaysNoOther() {
    Webhook stalled = PAGER.toBuilder().setName("stalled").build();
    all.put("t1", new WebhookTarget("t1", -1, stalled, ByteString.EMPTY));
    serve(owner(), targets(stalled, PAGER));
    range.crossIn(1, 10);
    range.cross(2);
    advance(Duration.ofMillis(1));

    assertThat(delivered).hasSize(2);
  }

  @Test
  void aReceiverCannotFillTheSharedProgressWithItsError() {
    ownerWithFailedAlerts(1);
    failureReason = "invalid status line: " + "x".repeat(300_000);
    advance(Duration.ofMinutes(1));

    assertThat(stored().getFailure().length()).isEqualTo(200);
  }

  @Test
  void changingAnIdleWebhookReportsNoEventsOfOtherNamespacesAsLost() {
    WebhookDelivery.Builder progress =
        WebhookDelivery.newBuilder().setNamespaceUid(-1).setWebhook("pager").setNumber(1);
    RangeDeliveries earlier = RangeDeliveries.newBuilder().addWebhooks(progress).build();
    store.compareAndSet(RANGE, store.read(RANGE).join().version(), earlier).join();
    all.put("quiet", new WebhookTarget("quiet", -1, PAGER, ByteString.EMPTY));
    RangeWebhooks owner = owner();
    for (int i = 0; i < 3; i++) {
      range.cross(500);
      advance(Duration.ofSeconds(1));
    }

    Webhook rotated = PAGER.toBuilder().setSecretNumber(1).build();
    List<WebhookTarget> after = List.of(new WebhookTarget("quiet", -1, rotated, ByteString.EMPTY));
    owner.changed(all.replaceValues("quiet", after), after);
    advance(Duration.ofSeconds(1));

    assertThat(stored().getGivenUp()).isZero();
  }

  @Test
  void theProgressFitsAZooKeeperNodeAndRetainsTheActiveWebhook() {
    addIdleTenants();
    RangeDeliveries.Builder earlier = RangeDeliveries.newBuilder();
    for (WebhookTarget target : all.values()) {
      earlier
          .addWebhooksBuilder()
          .setNamespaceUid(target.originUid())
          .setWebhook(target.webhook().getName());
    }
    store.compareAndSet(RANGE, store.read(RANGE).join().version(), earlier.build()).join();
    RangeWebhooks first = owner();
    serve(first, targets(PAGER));
    range.cross(1);
    advance(Duration.ofMinutes(1));
    assertThat(store.read(RANGE).join().value().getSerializedSize()).isBetween(800_000, 900_000);

    first.close();
    owner();
    advance(Duration.ofMinutes(1));
    assertThat(delivered).hasSize(1);
  }

  @Test
  void retriesAfterAnErrorOfTheSender() {
    serve(owner(), targets(PAGER));
    failureReason = "bug";
    range.cross(2);
    advance(Duration.ofSeconds(1));

    failureReason = null;
    advance(Duration.ofMinutes(1));

    assertThat(delivered).containsExactlyElementsOf(range.ids("main"));
  }
}
