package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.PercentDecoder;

/** Converts a CloudEvent from the HTTP binding's binary content mode to its JSON format. */
final class BinaryCloudEvent {
  private static final String PREFIX = "ce-";

  private BinaryCloudEvent() {}

  /**
   * Returns the event. Its {@code data} is the JSON value, else the body as a string, and is absent
   * if the body is not UTF-8.
   *
   * @param json the JSON values in the body; empty if it is not JSON
   */
  static ObjectNode of(
      Iterable<Map.Entry<String, String>> headers, byte[] body, List<JsonNode> json) {
    ObjectNode event = Json.object();
    for (Map.Entry<String, String> header : headers) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (name.startsWith(PREFIX)) {
        String value = unquoted(header.getValue());
        String decoded = PercentDecoder.text(value, false);
        event.put(name.substring(PREFIX.length()), decoded == null ? value : decoded);
      }
    }
    JsonNode data = json.size() == 1 ? json.get(0) : text(body);
    if (data != null) {
      event.set("data", data);
    }
    return event;
  }

  private static @Nullable JsonNode text(byte[] body) {
    try {
      return body.length == 0 ? null : Json.text(PercentDecoder.text(body));
    } catch (CharacterCodingException binary) {
      return null;
    }
  }

  /** Unescapes a quoted string (RFC 7230, section 3.2.6); returns any other value unchanged. */
  private static String unquoted(String value) {
    if (!value.startsWith("\"")) {
      return value;
    }
    StringBuilder text = new StringBuilder();
    int last = value.length() - 1;
    for (int i = 1; i <= last; i++) {
      char c = value.charAt(i);
      if (c == '"') {
        return i == last ? text.toString() : value;
      }
      text.append(c == '\\' && i < last ? value.charAt(++i) : c);
    }
    return value;
  }
}
