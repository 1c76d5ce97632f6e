package org.tallyring.shardserver.alert;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookFormat;

/**
 * An event serialized for delivery.
 *
 * @param id stable across retries and range owners, so that receivers can deduplicate
 * @param body a JSON document
 */
record WebhookMessage(String id, byte[] body) {

  private static final ObjectMapper JSON = new ObjectMapper();

  static WebhookMessage of(ClusterIdentity cluster, Webhook webhook, Event event) {
    String salt =
        webhook.getIdSalt() == 0 ? "" : "-" + HexFormat.of().toHexDigits(webhook.getIdSalt());
    ObjectNode document =
        webhook.getFormat() == WebhookFormat.WEBHOOK_FORMAT_SLACK
            ? slack(cluster, event)
            : standard(cluster, event);
    return of(cluster.name() + "-" + event.getRangeId() + "-" + event.getNumber() + salt, document);
  }

  /** A message that reports no event. Each has a new id, so that no receiver deduplicates it. */
  static WebhookMessage test(
      ClusterIdentity cluster, String namespace, Webhook webhook, long nowMillis) {
    ObjectNode document = envelope(cluster, "webhook_test", nowMillis);
    document.putObject("data").put("namespace", namespace).put("webhook", webhook.getName());
    return of(
        "test-" + UUID.randomUUID(),
        webhook.getFormat() == WebhookFormat.WEBHOOK_FORMAT_SLACK
            ? slack(
                cluster, "This is a test of the webhook " + webhook.getName() + " in " + namespace)
            : document);
  }

  private static WebhookMessage of(String id, ObjectNode document) {
    try {
      return new WebhookMessage(id, JSON.writeValueAsBytes(document));
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException("cannot serialize the webhook message as JSON", impossible);
    }
  }

  private static ObjectNode standard(ClusterIdentity cluster, Event event) {
    Map<String, Object> fields = EventText.fields(event);
    String type = String.valueOf(fields.remove("kind"));
    return envelope(cluster, type, event.getJournalTimeMillis()).putPOJO("data", fields);
  }

  private static ObjectNode envelope(ClusterIdentity cluster, String type, long timeMillis) {
    return JSON.createObjectNode()
        .put("type", type)
        .put("timestamp", EventText.time(timeMillis))
        .put("cluster", cluster.name())
        .put("cluster_id", cluster.id());
  }

  private static ObjectNode slack(ClusterIdentity cluster, Event event) {
    ThresholdExceeded crossing = event.getThresholdExceeded();
    boolean newLevel = event.getKind() == EventKind.EVENT_KIND_THRESHOLD_NEW_LEVEL;
    String change =
        switch (event.getKind()) {
          case EVENT_KIND_THRESHOLD_RECOVERED -> "has recovered, at";
          case EVENT_KIND_THRESHOLD_NEW_LEVEL -> "stays at a new level, which is now the usual:";
          default -> crossing.getDrop() ? "fell to" : "reached";
        };
    List<String> bounds = new ArrayList<>();
    if (crossing.hasUsualCount()) {
      bounds.add(
          (newLevel ? "formerly " : "usually ")
              + Decimals.of(crossing.getUsualCount(), event.getScale()));
    }
    if (crossing.hasPercent()) {
      bounds.add(
          "threshold "
              + BigDecimal.valueOf(crossing.getPercent()).stripTrailingZeros().toPlainString()
              + "%");
    }
    if (crossing.getLimit() > 0 && !(crossing.getDrop() && crossing.hasUsualCount())) {
      bounds.add("limit " + Decimals.of(crossing.getLimit(), event.getScale()));
    }
    String text =
        String.format(
            Locale.ROOT,
            "%s: %s %s %s %s%s in %s%s, %s",
            crossing.getRule(),
            event.getKey().isEmpty() ? "the total" : event.getKey().toStringUtf8(),
            change,
            Decimals.of(crossing.getCount(), event.getScale()),
            event.getMetric(),
            crossing.getWhereCount() == 0
                ? ""
                : " with " + EventText.where(crossing.getWhereList()),
            event.getNamespace(),
            bounds.isEmpty() ? "" : " (" + String.join(", ", bounds) + ")",
            window(crossing));
    return slack(cluster, text);
  }

  private static ObjectNode slack(ClusterIdentity cluster, String sentence) {
    String text = sentence + " (cluster " + cluster.name() + ", " + cluster.id() + ")";
    // Escape the text, so that Slack does not render a key as a mention, a link or formatting.
    return JSON.createObjectNode()
        .put("text", text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"))
        .put("mrkdwn", false)
        .put("unfurl_links", false);
  }

  /** The window on the namespace's clock. */
  private static String window(ThresholdExceeded crossing) {
    OffsetDateTime start =
        Instant.ofEpochMilli(crossing.getStartMillis())
            .atOffset(ZoneOffset.ofTotalSeconds(crossing.getUtcOffsetSeconds()));
    return switch (crossing.getWindow()) {
      case WINDOW_ALL -> "in all time";
      case WINDOW_MONTH -> "in the month " + YearMonth.from(start);
      case WINDOW_DAY -> "on the day " + start.toLocalDate();
      case WINDOW_HOUR -> "in the hour from " + start;
      default ->
          "in the "
              + DurationText.format(
                  Duration.ofMillis(crossing.getEndMillis() - crossing.getStartMillis()))
              + " from "
              + start;
    };
  }
}
