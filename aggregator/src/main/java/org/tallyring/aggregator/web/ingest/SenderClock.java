package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.time.EpochUnits;

/** Corrects the timestamps of Segment calls by the clock error that {@code sentAt} reveals. */
final class SenderClock {

  private SenderClock() {}

  /** Changes a call or a batch in place. Invalid times are left for the mapping to reject. */
  static void correct(JsonNode sent, long nowMillis) {
    // The Java SDK repeats sentAt in a retry, so its backoff would look like a slow clock.
    boolean repeatsSentAt = sent.at("/context/library/name").asText().equals("analytics-java");
    for (JsonNode call : sent.path("batch").isArray() ? sent.path("batch") : List.of(sent)) {
      Long sentAt = millis(sent.has("sentAt") ? sent : call, "sentAt");
      Long time = millis(call, "timestamp");
      // A call with receivedAt has passed through Segment, which has corrected it.
      if (sentAt == null || time == null || call.has("receivedAt")) {
        continue;
      }
      // Whole minutes hide the latency, so that a retry gets the same time and is a duplicate.
      Duration behind = Duration.ofMillis(nowMillis).minusMillis(sentAt);
      long minutes = Math.floorDiv(behind.toSeconds() + 30, 60);
      if (minutes < 0 || (minutes > 0 && !repeatsSentAt)) {
        Instant corrected = Instant.ofEpochMilli(time).plus(Duration.ofMinutes(minutes));
        ((ObjectNode) call).put("timestamp", corrected.toString());
      }
    }
  }

  private static @Nullable Long millis(JsonNode object, String field) {
    try {
      JsonNode value = object.path(field);
      Long millis = value.isTextual() ? EventsDocument.time(field, value, null) : null;
      return millis == null || EpochUnits.isZeroTime(millis) ? null : millis;
    } catch (StatusRuntimeException notATime) {
      return null;
    }
  }
}
