package org.tallyring.shardserver.engine.event;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.engine.Batches;

/** Checks the retention of threshold events per namespace, through the event log. */
class AlertBacklogsTest {

  private static final int RECENT = 1_024;
  private static final ThresholdRule RULE =
      ThresholdRule.newBuilder().setName("busy").setMetric("clicks").setLimit(10).build();
  private static final Set<EventKind> KINDS = Set.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);

  private final EventLog log = new EventLog(3);

  private static void fire(EventLog log, String namespace, int alerts) {
    for (int i = 0; i < alerts; i++) {
      log.alert(
          namespace,
          RULE,
          RuleAlert.newBuilder()
              .setKey(ByteString.copyFromUtf8("key-" + i))
              .setCount(10)
              .setEventTimeMillis(Batches.NOON)
              .build());
    }
  }

  private NextAlert next(String namespace) {
    return log.nextAlert(
        namespace, Webhook.getDefaultInstance(), WebhookDelivery.getDefaultInstance());
  }

  private EventPage watch(String namespace) {
    return log.read(new EventQuery(0, 0, namespace, KINDS, 0, 100));
  }

  private EventLog restored() {
    EventLog copy = new EventLog(3);
    copy.restoreNumbers(log.lastNumber(), log.droppedThresholdNumber());
    log.thresholdEvents().forEach(copy::restoreThreshold);
    log.captureBacklogs().forEach(copy::restoreBacklogs);
    return copy;
  }

  @Test
  void tenThousandNamespacesEachRetainAnAlertInBoundedMemory() {
    log.journalTime(Batches.NOON);
    for (int tenant = 0; tenant < 10_000; tenant++) {
      fire(log, "tenant-" + tenant, 3);
    }
    fire(log, "noisy", 10_000);

    assertThat(log.bytes()).isLessThan(6 << 20);
    assertThat(next("noisy").backlog()).isGreaterThanOrEqualTo(RECENT);
    for (int tenant = 0; tenant < 10_000; tenant++) {
      NextAlert next = next("tenant-" + tenant);
      assertThat((long) next.backlog()).isPositive().isEqualTo(3 - next.lost());
    }
  }

  @Test
  void aFullBudgetEvictsFromTheLargestNamespacesAlsoAfterARestore() {
    fire(log, "quiet", 200);
    for (int tenant = 0; tenant < 20; tenant++) {
      fire(log, "noisy-" + tenant, 1_000);
    }
    log.removeThresholdEvents("noisy-18", metric -> true, key -> key.byteAt(key.size() - 1) == '7');
    EventLog copy = restored();
    fire(log, "late", 3_000);
    fire(copy, "late", 3_000);

    assertThat(next("quiet").backlog()).isEqualTo(200);
    assertThat(next("noisy-0").lost()).isPositive();
    assertThat(copy.bytes()).isEqualTo(log.bytes());
    assertThat(Lists.newArrayList(copy.captureBacklogs()))
        .isEqualTo(Lists.newArrayList(log.captureBacklogs()));
  }

  @Test
  void aWatcherOfOneNamespaceMissesOnlyItsOwnAlerts() {
    fire(log, "shop", 2);
    fire(log, "noisy", 3 * RECENT);
    fire(log, "shop", 1);

    assertThat(watch("shop").events()).extracting(Event::getNumber).containsExactly(1L, 2L, 3_075L);
    assertThat(watch("shop").missed()).isZero();
    assertThat(watch("quiet").missed()).isZero();
    assertThat(watch("noisy").missed()).isPositive();
    assertThat(log.read(new EventQuery(EventQuery.NEWEST, 0, "shop", KINDS, 0, 100, 2)).events())
        .extracting(Event::getNumber)
        .containsExactly(2L, 3_075L);

    log.resetBacklogs();
    assertThat(watch("shop").missed()).isPositive();
  }

  @Test
  void displacedAlertsExpireAfterTheirLastRetry() {
    fire(log, "shop", 2);
    log.journalTime(25 * 3_600_000L);
    fire(log, "noisy", RECENT);
    assertThat(next("shop").backlog()).isEqualTo(2);

    log.journalTime(25 * 3_600_000L + 1);
    fire(log, "noisy", 1);
    assertThat(next("shop").lost()).isEqualTo(2);
    assertThat(log.alertedAfter(1).names()).containsExactly("noisy", "shop");
  }

  @Test
  void deletionsEraseDisplacedAlerts() {
    fire(log, "shop", 2);
    fire(log, "noisy", 2 * RECENT);
    log.removeThresholdEvents("shop", metric -> true, key -> key.toStringUtf8().equals("key-0"));
    assertThat(watch("shop").events()).extracting(Event::getNumber).containsExactly(2L);

    log.removeNamespace("shop");
    log.removeNamespace("noisy");
    assertThat(restored().bytes()).isEqualTo(log.bytes()).isZero();
  }
}
