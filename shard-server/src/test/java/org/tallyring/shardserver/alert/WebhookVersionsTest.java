package org.tallyring.shardserver.alert;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookFormat;
import org.tallyring.proto.v1.Window;

final class WebhookVersionsTest {

  private static final ClusterIdentity CLUSTER = new ClusterIdentity("main", "5f3a");
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final Webhook PAGER = Webhook.newBuilder().setName("pager").build();
  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder().setName("shop").setUid(7).addWebhooks(PAGER).build();
  private static final Event EVENT =
      Event.newBuilder()
          .setKind(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED)
          .setRangeId(3)
          .setNumber(17)
          .setNamespace("shop")
          .setMetric("clicks")
          .setKey(ByteString.copyFromUtf8("<!channel>"))
          .setThresholdExceeded(
              ThresholdExceeded.newBuilder()
                  .setRule("busy")
                  .setLimit(10)
                  .setCount(12)
                  .setWindow(Window.WINDOW_ALL))
          .build();

  private static String id(Webhook webhook) {
    return WebhookMessage.of(CLUSTER, webhook, EVENT).id();
  }

  @Test
  void aRestoreInPlaceKeepsTheSecretAndTheIds() {
    Webhook restored = WebhookVersions.restoredInPlace(SHOP).get(0);

    assertThat(WebhookSecret.of(KEY, 8, restored).text())
        .isEqualTo(WebhookSecret.of(KEY, 7, PAGER).text());
    assertThat(id(restored)).isEqualTo("main-3-17");
  }

  @Test
  void aRestoreThatCreatesTheNamespaceUsesNewIds() {
    assertThat(id(WebhookVersions.restoredAs("shop", SHOP, 0).get(0)))
        .isNotIn(id(PAGER), id(WebhookVersions.restoredAs("shop", SHOP, 0).get(0)));
  }

  @Test
  void aCopyUnderAnotherNameHasNoWebhooks() {
    assertThat(WebhookVersions.restoredAs("staging", SHOP, 0)).isEmpty();
  }

  @Test
  void aNewNamespaceCannotClaimTheSecretOfAnother() {
    Webhook created =
        WebhookVersions.created(List.of(PAGER.toBuilder().setOriginUid(7).build())).get(0);

    assertThat(WebhookSecret.of(KEY, 8, created).text())
        .isNotEqualTo(WebhookSecret.of(KEY, 7, PAGER).text());
  }

  @Test
  void settingAWebhookAgainKeepsItsIds() {
    SetWebhookRequest request = SetWebhookRequest.newBuilder().setWebhook(PAGER).build();
    Webhook first = WebhookVersions.set(request, null, 0);

    assertThat(id(WebhookVersions.set(request, first, 1)))
        .isEqualTo(id(first))
        .isNotEqualTo(id(PAGER));
  }

  @Test
  void escapesKeysInSlackMessages() {
    Webhook slack = PAGER.toBuilder().setFormat(WebhookFormat.WEBHOOK_FORMAT_SLACK).build();

    assertThat(new String(WebhookMessage.of(CLUSTER, slack, EVENT).body(), StandardCharsets.UTF_8))
        .startsWith(
            "{\"text\":\"busy: &lt;!channel&gt; reached 12 clicks in shop (limit 10), in all time (cluster main, 5f3a)\"");
  }

  @Test
  void aSlackMessageDoesNotCallANewLevelARecovery() {
    Event.Builder event = EVENT.toBuilder().setKind(EventKind.EVENT_KIND_THRESHOLD_NEW_LEVEL);
    event.getThresholdExceededBuilder().setDrop(true).setUsualCount(900).setPercent(50);
    Webhook slack = PAGER.toBuilder().setFormat(WebhookFormat.WEBHOOK_FORMAT_SLACK).build();

    assertThat(
            new String(
                WebhookMessage.of(CLUSTER, slack, event.build()).body(), StandardCharsets.UTF_8))
        .contains("stays at a new level", "(formerly 900, threshold 50%)");
  }

  @Test
  void aSlackMessageNamesItsLocalWindowAndTheUsualCount() {
    Event.Builder drop = EVENT.toBuilder().clearKey();
    drop.getThresholdExceededBuilder()
        .setDrop(true)
        .setUsualCount(900)
        .setWindow(Window.WINDOW_DAY)
        .setStartMillis(Instant.parse("2026-03-01T23:00:00Z").toEpochMilli())
        .setUtcOffsetSeconds(3_600);
    Webhook slack = Webhook.newBuilder().setFormat(WebhookFormat.WEBHOOK_FORMAT_SLACK).build();

    assertThat(
            new String(
                WebhookMessage.of(CLUSTER, slack, drop.build()).body(), StandardCharsets.UTF_8))
        .contains("busy: the total fell to 12 clicks in shop (usually 900), on the day 2026-03-02");
  }
}
