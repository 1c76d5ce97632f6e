package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Converts third-party events to the native format: CloudEvents, Segment calls, and any object
 * whose fields are mapped by query parameters.
 *
 * <table>
 * <caption>Default source fields, which parameters override</caption>
 * <tr><th></th><th>CloudEvent</th><th>Segment's track</th></tr>
 * <tr><td>key</td><td>subject</td><td>properties.product_id</td></tr>
 * <tr><td>metric</td><td>type</td><td>event</td></tr>
 * <tr><td>time</td><td>time</td><td>timestamp</td></tr>
 * <tr><td>user</td><td></td><td>userId, else anonymousId</td></tr>
 * <tr><td>event_id</td><td>id, within source</td><td>messageId</td></tr>
 * </table>
 */
final class ForeignEvents {

  /** The parameters that map fields; {@code a.b} is field b of the object in field a. */
  static final List<String> PARAMETERS =
      List.of("key", "metric", "metric_column", "delta", "time", "user", "event_id");

  /** Matches a plausible epoch timestamp in any unit from seconds to nanoseconds. */
  private static final Pattern EPOCH_NUMBER = Pattern.compile("[0-9]{9,19}([.][0-9]{1,9})?");

  private static final int MILLI_DIGITS = 3;
  private static final int NANO_DIGITS = 9;

  private final Parameters fields;

  ForeignEvents(Parameters fields) {
    this.fields = fields;
  }

  /** Converts a body to native events, unless it already is in that format. */
  SentEvents read(EventsBody body) {
    return isForeign(body) ? read(body, this::read) : SentEvents.all(body);
  }

  /** Reads a request to Segment's own routes, where a call need not have a type or a message id. */
  SentEvents readSegment(EventsBody body) {
    return read(body, this::segmentCall);
  }

  private SentEvents read(EventsBody body, Function<JsonNode, @Nullable ObjectNode> reader) {
    List<JsonNode> objects = flattenBatches(body);
    List<JsonNode> events = new ArrayList<>();
    List<Integer> indexes = new ArrayList<>();
    for (int i = 0; i < objects.size(); i++) {
      ObjectNode event = reader.apply(objects.get(i));
      if (event != null) {
        events.add(event);
        indexes.add(i);
      }
    }
    return new SentEvents(
        new EventsBody(events, body.alone() && objects.size() == 1),
        indexes,
        objects.size() - events.size());
  }

  /** Whether the body needs conversion. */
  private boolean isForeign(EventsBody body) {
    JsonNode first = body.objects().get(0);
    return PARAMETERS.stream().anyMatch(name -> fields.text(name) != null)
        || isCloudEvent(first)
        || isSegment(first);
  }

  private static boolean isCloudEvent(JsonNode event) {
    return event.has("specversion");
  }

  /** Whether the object is a Segment call or a batch of them. */
  static boolean isSegment(JsonNode event) {
    return !event.has("key")
        && (event.path("batch").isArray()
            || (event.has("messageId") && event.path("type").isTextual()));
  }

  /** Flattens Segment batches into single calls. */
  private static List<JsonNode> flattenBatches(EventsBody body) {
    List<JsonNode> objects = new ArrayList<>();
    for (JsonNode object : body.objects()) {
      if (isSegment(object) && object.path("batch").isArray()) {
        object.get("batch").forEach(objects::add);
      } else {
        objects.add(object);
      }
    }
    return objects;
  }

  /**
   * Converts one object. Returns null for a Segment call that is not counted, such as {@code
   * identify}.
   */
  private @Nullable ObjectNode read(JsonNode object) {
    if (isCloudEvent(object)) {
      ObjectNode event = event(object, "subject", "type", "time", null, null);
      // Without an id, all events of a source would be deduplicated as one.
      if (fields.text("event_id") == null && !object.path("id").asText().isEmpty()) {
        byte[] id = EventIdRules.within(object.path("source").asText(), object.path("id").asText());
        event.put("event_id", "0x" + HexFormat.of().formatHex(id));
      }
      return event;
    }
    return isSegment(object) ? segmentCall(object) : event(object, "key", null, null, null, null);
  }

  private @Nullable ObjectNode segmentCall(JsonNode call) {
    String user = call.path("userId").isTextual() ? "userId" : "anonymousId";
    return call.path("type").asText("track").equals("track")
        ? event(call, "properties.product_id", "event", "timestamp", user, "messageId")
        : null;
  }

  private ObjectNode event(
      JsonNode object,
      String key,
      @Nullable String metricColumn,
      @Nullable String time,
      @Nullable String user,
      @Nullable String eventId) {
    ObjectNode event = Json.object();
    put(event, "key", text(find(object, "key", key)));
    String metric = fields.text("metric");
    JsonNode named = metric == null ? find(object, "metric_column", metricColumn) : null;
    if (metric != null) {
      event.put("metric", metric);
    } else if (named != null) {
      event.put("metric", MetricSpelling.of(named.asText()));
    }
    put(event, "delta", find(object, "delta", null));
    put(event, "time", millis(find(object, "time", time)));
    put(event, "user", text(find(object, "user", user)));
    put(event, "event_id", text(find(object, "event_id", eventId)));
    return event;
  }

  private @Nullable JsonNode find(JsonNode object, String parameter, @Nullable String defaultPath) {
    String given = fields.text(parameter);
    String path = given == null ? defaultPath : given;
    JsonNode value = path == null ? null : at(object, path);
    if (value == null && path != null && given != null) {
      requireNoList(object, parameter, path);
    }
    return value == null || value.isNull() ? null : value;
  }

  /** Rejects a path that leads through an array, because one object maps to one event. */
  private static void requireNoList(JsonNode object, String parameter, String path) {
    for (int dot = path.indexOf('.'); dot > 0; dot = path.indexOf('.', dot + 1)) {
      String list = path.substring(0, dot);
      JsonNode value = at(object, list);
      if (value != null && value.isArray()) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            parameter,
            parameter
                + ": "
                + path
                + " (expected: a field outside of lists, and "
                + list
                + " is one; send an object for each of its elements)");
      }
    }
  }

  private static @Nullable JsonNode at(JsonNode object, String path) {
    JsonNode value = object.get(path);
    int dot = path.indexOf('.');
    return value == null && dot > 0
        ? at(object.path(path.substring(0, dot)), path.substring(dot + 1))
        : value;
  }

  /**
   * Converts an epoch timestamp to milliseconds, since a third party's unit cannot be configured.
   * The magnitude of a present-day timestamp determines its unit.
   */
  private static @Nullable JsonNode millis(@Nullable JsonNode value) {
    if (value == null || !EPOCH_NUMBER.matcher(plain(value)).matches()) {
      return value;
    }
    BigDecimal number = new BigDecimal(plain(value));
    for (int digits = 0; digits <= NANO_DIGITS; digits += MILLI_DIGITS) {
      if (EpochUnits.looksLikeSeconds(number.movePointLeft(digits).longValue())) {
        return LongNode.valueOf(number.movePointRight(MILLI_DIGITS - digits).longValue());
      }
    }
    return value;
  }

  /** Formats a number without an exponent, if it is small enough to be a timestamp. */
  private static String plain(JsonNode value) {
    return value.isFloatingPointNumber() && Math.abs(value.doubleValue()) < Long.MAX_VALUE
        ? String.format(Locale.ROOT, "%.6f", value.doubleValue())
        : value.asText();
  }

  /** Converts a numeric id to a string. */
  private static @Nullable JsonNode text(@Nullable JsonNode value) {
    return value != null && value.isNumber() ? Json.text(value.asText()) : value;
  }

  private static void put(ObjectNode event, String name, @Nullable JsonNode value) {
    if (value != null) {
      event.set(name, value);
    }
  }
}
