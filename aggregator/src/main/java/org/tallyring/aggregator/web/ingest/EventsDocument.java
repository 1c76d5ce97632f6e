package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.PercentDecoder;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.name.NameRules;

/**
 * Parses the JSON format for increments: an event or an array of them. A single event may carry a
 * {@code request_id}; an array needs the header.
 *
 * <p>Unknown fields are rejected.
 */
public final class EventsDocument {

  /** The header with the request's idempotency key: a new random UUID for each request. */
  static final String REQUEST_ID_HEADER = "tallyring-request-id";

  /** The usual header for the same purpose, with any string. A request id takes precedence. */
  static final String IDEMPOTENCY_KEY_HEADER = "idempotency-key";

  private static final int MAX_IDEMPOTENCY_KEY_BYTES = 255;
  private static final int REQUEST_ID_BYTES = 16;

  private static final String FIELDS =
      "key, metric, delta, value, amounts, time, user, event_id, labels, maximum, per, last, start, end, limits, sample_weight";

  /** The fields of an event, for error messages. */
  static final String FORM = "{" + FIELDS + "}";

  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

  /** ISO-8601, also with a space for the T and the offset formats that many databases write. */
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .appendPattern("['T'][ ]")
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern("[ ][XXXXX][XX][X]['UTC']['GMT']")
          .parseDefaulting(ChronoField.OFFSET_SECONDS, 0)
          .toFormatter(Locale.ROOT)
          // Otherwise February 30 would be parsed as February 28.
          .withResolverStyle(ResolverStyle.STRICT);

  /** The times of that format that have no offset. */
  private static final Pattern LOCAL_TIME =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\d[Tt]? ?[\\d:.]+ ?");

  private EventsDocument() {}

  /** Whether an event's {@code time} has no offset, so that its meaning depends on a zone. */
  static boolean hasLocalTime(EventsBody body) {
    return body.objects().stream()
        .map(event -> event.path("time"))
        .anyMatch(EventsDocument::isLocal);
  }

  private static boolean isLocal(JsonNode time) {
    return time.isTextual() && LOCAL_TIME.matcher(time.textValue()).matches();
  }

  /**
   * Parses a body of events in this format.
   *
   * @param local the zone of times without an offset. If it is null, they are in UTC, or invalid if
   *     the namespace has a zone
   * @param namespaceZone null for UTC
   */
  static SentEvents read(EventsBody body, @Nullable ZoneId local, @Nullable String namespaceZone) {
    SentEvents.Builder sent = new SentEvents.Builder();
    List<JsonNode> objects = body.objects();
    for (int i = 0; i < objects.size(); i++) {
      JsonNode object = objects.get(i);
      String at = body.alone() ? "" : "[" + i + "]";
      sent.add(i, () -> event(at, object, body.alone(), local, namespaceZone));
    }
    return sent.build(objects.size(), body.alone() ? objects.get(0).get("request_id") : null);
  }

  /**
   * Builds a request whose response reports each row.
   *
   * @throws StatusRuntimeException INVALID_ARGUMENT for an invalid namespace or request id
   */
  static RecordRequest.Builder request(String namespace, RestRequest http, SentEvents sent) {
    RecordRequest.Builder request = emptyRequest(namespace).addAllIncrements(sent.increments());
    String id = http.header(REQUEST_ID_HEADER);
    JsonNode inDocument = sent.requestId();
    if (inDocument != null) {
      if (id != null || !inDocument.isTextual()) {
        throw bad(
            ErrorReason.ERROR_REASON_BAD_SESSION,
            "request_id",
            inDocument
                + " (expected: one UUID, in the document or in the header "
                + REQUEST_ID_HEADER
                + ")");
      }
      id = inDocument.textValue();
    }
    if (id != null) {
      return request.setRequestId(uuid(id));
    }
    return request.setRequestId(requestIdOf(http.header(IDEMPOTENCY_KEY_HEADER, "")));
  }

  /** Ranges store the result, so it must not change between releases. An empty key is none. */
  private static ByteString requestIdOf(String header) {
    boolean quoted = header.length() >= 2 && header.startsWith("\"") && header.endsWith("\"");
    String key = quoted ? header.substring(1, header.length() - 1) : header;
    // A header has one character per byte.
    if (key.length() > MAX_IDEMPOTENCY_KEY_BYTES) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_SESSION,
          "Idempotency-Key",
          key.length() + " bytes (expected: at most " + MAX_IDEMPOTENCY_KEY_BYTES + ")");
    }
    return key.isEmpty()
        ? ByteString.EMPTY
        : ByteString.copyFrom(
            Hashing.sha256().hashString(key, StandardCharsets.UTF_8).asBytes(),
            0,
            REQUEST_ID_BYTES);
  }

  private static RecordRequest.Builder emptyRequest(String namespace) {
    String violation = NameRules.violation("namespace", namespace);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "namespace", violation);
    }
    return RecordRequest.newBuilder()
        .setNamespace(namespace)
        .setOutcomesByRow(true)
        .setMajorUnits(true)
        // Numeric times are checked for a wrong unit or an unset value here, and strings are
        // unambiguous.
        .setAllowEarly1970(true);
  }

  /** Parses one event. {@code at} is its position in error messages. */
  static Increment event(
      String at,
      JsonNode event,
      boolean alone,
      @Nullable ZoneId local,
      @Nullable String namespaceZone) {
    if (!event.isObject()) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "body" + at,
          "not an object (expected: an event {" + FIELDS + "})");
    }
    String prefix = at.isEmpty() ? "" : at + ".";
    for (Iterator<String> names = event.fieldNames(); names.hasNext(); ) {
      String name = names.next();
      switch (name) {
        case "key",
            "metric",
            "delta",
            "value",
            "amounts",
            "time",
            "user",
            "event_id",
            "labels",
            "maximum",
            "per",
            "last",
            "start",
            "end",
            "limits",
            "sample_weight" -> {}
        default -> {
          if (!alone || !name.equals("request_id")) {
            throw bad(
                ErrorReason.ERROR_REASON_BAD_PARAMETER,
                prefix + name,
                "unknown field (expected: " + FIELDS + (alone ? ", request_id)" : ")"));
          }
        }
      }
    }
    Increment.Builder increment =
        Increment.newBuilder().setKey(key(prefix + "key", event.get("key")));
    if (optionalField(event, "amounts") == null || optionalField(event, "metric") != null) {
      increment.setMetric(metric(prefix + "metric", event.get("metric")));
    }
    new EventAmounts(prefix, event).addTo(increment);
    JsonNode time = optionalField(event, "time");
    if (time != null) {
      increment.setEventTimeMillis(time(prefix + "time", time, local));
      if (local == null && namespaceZone != null && isLocal(time)) {
        throw bad(
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            prefix + "time",
            ForeignEvents.withParameterNames(
                TimeFormat.missingOffset(time.textValue(), namespaceZone)));
      }
    }
    JsonNode user = optionalField(event, "user");
    if (user != null) {
      increment.setUser(user(prefix + "user", user));
    }
    JsonNode eventId = optionalField(event, "event_id");
    if (eventId != null) {
      increment.setEventId(eventId(prefix + "event_id", eventId));
    }
    JsonNode labels = optionalField(event, "labels");
    if (labels != null) {
      increment.putAllLabels(labels(prefix + "labels", labels));
    }
    return increment.build();
  }

  /** Parses label values by name. Numbers and booleans are converted to strings. */
  static Map<String, String> labels(String field, JsonNode labels) {
    if (!labels.isObject()) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_LABEL,
          field,
          labels + " (expected: an object such as {\"country\": \"DE\"})");
    }
    Map<String, String> values = new LinkedHashMap<>();
    labels
        .properties()
        .forEach(label -> {
          JsonNode value = label.getValue();
          String name = field + "." + label.getKey();
          if (value.isContainerNode()) {
            throw bad(ErrorReason.ERROR_REASON_BAD_LABEL, name, value + " (expected: a string)");
          }
          String text = value.isNull() ? "" : value.asText();
          String violation = LabelRules.violation(name, text);
          if (violation != null) {
            throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_LABEL, name, violation);
          }
          values.put(label.getKey(), text);
        });
    return values;
  }

  /** Returns an optional field, or null if it is absent, null or an empty string. */
  static @Nullable JsonNode optionalField(JsonNode event, String name) {
    JsonNode value = event.get(name);
    return value == null || value.isNull() || (value.isTextual() && value.textValue().isEmpty())
        ? null
        : value;
  }

  static ByteString eventId(String field, JsonNode value) {
    byte[] id = value.isTextual() ? EventIdRules.parse(value.textValue()) : null;
    if (id == null) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_EVENT_ID,
          field,
          value + " (expected: " + EventIdRules.TEXT_RULE + ")");
    }
    return ByteString.copyFrom(id);
  }

  static ByteString key(String field, @Nullable JsonNode value) {
    byte[] key =
        value == null || !value.isTextual() ? null : PercentDecoder.utf8(value.textValue());
    if (key == null) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_KEY,
          field,
          (value == null ? "none" : value) + " (expected: a valid Unicode string)");
    }
    String violation = KeyRules.violation(field, key, 0, key.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, field, violation);
    }
    return ByteString.copyFrom(key);
  }

  static ByteString user(String field, JsonNode value) {
    byte[] user = value.isTextual() ? PercentDecoder.utf8(value.textValue()) : null;
    if (user == null) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_USER, field, value + " (expected: a valid Unicode string)");
    }
    String violation = KeyRules.violation(field, user, 0, user.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_USER, field, violation);
    }
    return ByteString.copyFrom(user);
  }

  static String metric(String field, @Nullable JsonNode value) {
    if (value == null || !value.isTextual()) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_NAME,
          field,
          (value == null ? "none" : value) + " (expected: the name of a metric)");
    }
    String violation = NameRules.violation(field, value.textValue());
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, field, violation);
    }
    return value.textValue();
  }

  /** Parses a time, which is in UTC if it has no offset and {@code local} is null. */
  static long time(String field, JsonNode value, @Nullable ZoneId local) {
    boolean isNumber = value.isFloatingPointNumber() || value.isIntegralNumber();
    if (isNumber && value.canConvertToLong()) {
      // Some senders write integers with a decimal point, or fractions of a millisecond.
      long number = value.longValue();
      String unit = EpochUnits.mistaken(number);
      if (unit != null) {
        throw badTime(field, value + " " + unit);
      }
      return number;
    }
    if (value.isTextual()) {
      try {
        OffsetDateTime time = OffsetDateTime.parse(value.textValue(), TIME);
        return (local != null && isLocal(value)
                ? time.atZoneSimilarLocal(local).toInstant()
                : time.toInstant())
            .toEpochMilli();
      } catch (DateTimeException | ArithmeticException notATime) {
        throw badTime(field, value.toString());
      }
    }
    throw badTime(field, value.toString());
  }

  private static ByteString uuid(String text) {
    if (!UUID_TEXT.matcher(text).matches()) {
      throw bad(ErrorReason.ERROR_REASON_BAD_SESSION, "request_id", text + " (expected: a UUID)");
    }
    UUID uuid = UUID.fromString(text);
    return ByteString.copyFrom(
        ByteBuffer.allocate(16)
            .putLong(uuid.getMostSignificantBits())
            .putLong(uuid.getLeastSignificantBits())
            .flip());
  }

  private static RuntimeException badTime(String field, String value) {
    return bad(
        ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
        field,
        value
            + " (expected: milliseconds since 1970-01-01T00:00:00Z, or a time such as"
            + " \"2012-07-04T07:00:00Z\")");
  }

  static RuntimeException bad(ErrorReason reason, String field, String problem) {
    return Errors.invalid(reason, field, field + ": " + problem);
  }
}
