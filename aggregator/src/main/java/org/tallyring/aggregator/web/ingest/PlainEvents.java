package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.proto.v1.Increment;

/**
 * Parses valid native events with integer deltas in one pass, without a JSON tree. It declines
 * every other body, so {@link EventsDocument} alone reports errors and checks combinations of
 * fields.
 */
final class PlainEvents {

  private PlainEvents() {}

  /** Returns the same as {@link EventsDocument#read}, or null. */
  static @Nullable SentEvents read(byte[] body) {
    try (JsonParser json = Json.parser(body)) {
      if (json.nextToken() == JsonToken.START_ARRAY) {
        json.nextToken();
      }
      SentEvents.Builder sent = new SentEvents.Builder();
      int count = 0;
      for (; json.hasToken(JsonToken.START_OBJECT); json.nextToken()) {
        Increment increment = event(json);
        if (increment == null) {
          return null;
        }
        sent.add(count++, () -> increment);
      }
      if (json.hasToken(JsonToken.END_ARRAY)) {
        json.nextToken();
      }
      return count == 0 || json.hasCurrentToken() ? null : sent.build(count, null);
    } catch (IOException | StatusRuntimeException invalid) {
      return null;
    }
  }

  private static @Nullable Increment event(JsonParser json) throws IOException {
    Increment.Builder increment = Increment.newBuilder();
    for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
      JsonToken token = json.nextToken();
      if (token == JsonToken.VALUE_NULL) {
        return null;
      }
      switch (name) {
        case "key" -> increment.setKey(EventsDocument.key(name, Json.value(json)));
        case "metric" -> increment.setMetric(EventsDocument.metric(name, Json.value(json)));
        case "time" -> increment.setEventTimeMillis(EventsDocument.time(name, Json.value(json)));
        case "user" -> increment.setUser(EventsDocument.user(name, Json.value(json)));
        case "event_id" -> increment.setEventId(EventsDocument.eventId(name, Json.value(json)));
        case "labels" -> increment.putAllLabels(EventsDocument.labels(name, Json.value(json)));
        case "delta" -> {
          if (token != JsonToken.VALUE_NUMBER_INT || json.getLongValue() == 0) {
            return null;
          }
          increment.setDelta(json.getLongValue());
        }
        default -> {
          return null;
        }
      }
    }
    return increment.getKey().isEmpty() || increment.getMetric().isEmpty()
        ? null
        : increment.build();
  }
}
