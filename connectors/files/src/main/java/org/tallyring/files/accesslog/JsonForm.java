package org.tallyring.files.accesslog;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses access logs with one JSON object per line, as written by Caddy, Traefik and most nginx
 * configurations.
 */
public final class JsonForm implements LogForm {

  /** The candidate paths of each field, in priority order: those of Caddy, Traefik, then nginx. */
  private static final Map<LogField, List<String>> PATHS =
      Map.of(
          LogField.TARGET, List.of("request.uri", "RequestPath", "request_uri", "uri"),
          LogField.METHOD, List.of("request.method", "RequestMethod", "request_method", "method"),
          LogField.HOST, List.of("request.host", "RequestHost", "http_host", "host", "server_name"),
          LogField.ADDRESS,
              List.of("request.client_ip", "request.remote_ip", "ClientHost", "remote_addr"),
          LogField.USER, List.of("user_id", "ClientUsername", "remote_user"),
          LogField.STATUS, List.of("DownstreamStatus", "status"),
          LogField.REFERRER, List.of("request.headers.Referer", "request_Referer", "http_referer"),
          LogField.AGENT,
              List.of("request.headers.User-Agent", "request_User-Agent", "http_user_agent"),
          LogField.TIME,
              List.of(
                  "ts",
                  "StartUTC",
                  "time_iso8601",
                  "time_local",
                  "msec",
                  "@timestamp",
                  "time",
                  "timestamp"));

  /** The paths of the client address. A file with none of them is not an access log. */
  private static final List<String> CLIENT_ADDRESS_PATHS =
      List.of(
          "request.remote_ip", "request.remote_addr", "ClientHost", "ClientAddr", "remote_addr");

  private static final int MAX_DEPTH = 20;

  private final JsonFactory json = new JsonFactory();
  private final Map<String, String> values = new HashMap<>();

  public JsonForm() {}

  @Override
  public String name() {
    return "access log in JSON";
  }

  /** Whether a line is an entry of such a log. */
  public static boolean isEntry(String line) {
    JsonForm form = new JsonForm();
    LogEntry entry = new LogEntry();
    return form.read(line, entry) == null
        && entry.get(LogField.METHOD) != null
        && CLIENT_ADDRESS_PATHS.stream().anyMatch(form.values::containsKey);
  }

  @Override
  public @Nullable String read(String line, LogEntry entry) {
    values.clear();
    try (JsonParser parser = json.createParser(line)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return "line: not an object (expected: one JSON object)";
      }
      readObject(parser, "", 0);
    } catch (JsonProcessingException e) {
      return "line: " + e.getOriginalMessage() + " (expected: one JSON object)";
    } catch (IOException e) {
      // Cannot happen, because the input is in memory.
      throw new UncheckedIOException(e);
    }
    PATHS.forEach((field, paths) -> entry.set(field, first(paths)));
    String request = values.get("request");
    if (entry.get(LogField.TARGET) == null && request != null) {
      CommonForm.readRequest(request, 0, request.length(), entry);
    }
    return entry.get(LogField.TARGET) == null ? NO_REQUEST : null;
  }

  private @Nullable String first(List<String> paths) {
    for (String path : paths) {
      String value = values.get(path);
      if (value != null) {
        return value;
      }
    }
    return null;
  }

  /** Collects the remaining values of an object by path, recursively. */
  private void readObject(JsonParser parser, String prefix, int depth) throws IOException {
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String path = prefix + parser.currentName();
      JsonToken token = parser.nextToken();
      if (token == JsonToken.START_ARRAY) {
        // Headers are arrays. Only the first value is used.
        token = parser.nextToken();
        if (token.isScalarValue()) {
          values.put(path, parser.getText());
          token = parser.nextToken();
        }
        while (token != JsonToken.END_ARRAY) {
          parser.skipChildren();
          token = parser.nextToken();
        }
      } else if (token == JsonToken.START_OBJECT && depth < MAX_DEPTH) {
        readObject(parser, path + ".", depth + 1);
      } else if (token.isScalarValue() && token != JsonToken.VALUE_NULL) {
        values.put(path, parser.getText());
      } else {
        parser.skipChildren();
      }
    }
  }
}
