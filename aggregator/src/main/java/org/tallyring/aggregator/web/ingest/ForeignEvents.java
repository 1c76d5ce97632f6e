package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Maps;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.mapping.AmountParser;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.JsonEvents;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.mapping.MetricNames;
import org.tallyring.mapping.RowParser;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Maps third-party events with the mapping that imports use: CloudEvents, Segment calls, and any
 * object whose fields are named by query parameters.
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
  static final ImmutableList<String> PARAMETERS =
      ImmutableList.<String>builder()
          .addAll(MappingOptions.NAMES)
          .add("time_format", "time_zone", "quota", "first_snapshot")
          .build();

  /** A field that is added to a CloudEvent. No attribute can have its name. */
  private static final String SCOPED_ID = "@id";

  private static final Map<String, String> PLAIN = Map.of("key", "key");
  private static final Map<String, String> CLOUD_EVENT =
      Map.of("key", "subject", "metric_column", "type", "time", "time", "event_id", SCOPED_ID);

  private static final Pattern OPTION =
      Pattern.compile("--(" + String.join("|", PARAMETERS).replace('_', '-') + ")(?![\\w-])( ?)");

  private final Parameters parameters;
  private final MappedMetrics metrics;
  private final MappedEvents events = new MappedEvents();

  /** Whether an event that does not fit the mapping is rejected alone, instead of its request. */
  private boolean rejectsSingly;

  /** By the default fields of a kind of object. */
  private final Map<Map<String, String>, Mapping> mappings = new HashMap<>();

  private record Mapping(InputColumns columns, JsonEvents reader, RowParser parser) {}

  ForeignEvents(Parameters parameters, MappedMetrics metrics) {
    this.metrics = metrics;
    this.parameters = parameters;
  }

  /** Whether a body needs a mapping. */
  static boolean isForeign(Parameters parameters, EventsBody body) {
    JsonNode first = body.objects().get(0);
    // Plain events take time_zone too.
    return PARAMETERS.stream()
            .anyMatch(name -> !name.equals("time_zone") && parameters.text(name) != null)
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

  /**
   * Maps the objects of a body.
   *
   * @param allSegment true on Segment's own routes, where a call need not have a type or a message
   *     id
   */
  SentEvents read(EventsBody body, boolean allSegment) {
    List<JsonNode> objects = new ArrayList<>();
    for (JsonNode object : body.objects()) {
      if (isSegment(object) && object.path("batch").isArray()) {
        object.get("batch").forEach(objects::add);
      } else {
        objects.add(object);
      }
    }
    // Segment's libraries drop the whole batch after a 400.
    rejectsSingly =
        allSegment
            || parameters.flag("partial")
            || body.objects().stream().anyMatch(ForeignEvents::isSegment);
    try {
      for (int index = 0; index < objects.size(); index++) {
        JsonNode object = objects.get(index);
        read(
            index,
            body.alone() && objects.size() == 1,
            object,
            allSegment || (isSegment(object) && !isCloudEvent(object)));
      }
    } catch (MappingException invalid) {
      String message = withParameterNames(String.valueOf(invalid.getMessage()));
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, message.split("[: ]", 2)[0], message);
    }
    return events.finish(objects.size());
  }

  /** Rewrites the advice of a mapping, which names options as the command line spells them. */
  static String withParameterNames(String message) {
    return OPTION
        .matcher(message)
        .replaceAll(
            option -> option.group(1).replace('-', '_') + option.group(2).replace(' ', '='));
  }

  private void read(int index, boolean alone, JsonNode object, boolean isSegment) {
    if (isSegment && !object.path("type").asText("track").equals("track")) {
      return;
    }
    Map<String, String> defaults =
        isSegment ? segmentFields(object) : isCloudEvent(object) ? CLOUD_EVENT : PLAIN;
    // Without an id, all events of a source would be deduplicated as one.
    if (defaults.equals(CLOUD_EVENT) && !object.path("id").asText().isEmpty()) {
      byte[] id = EventIdRules.within(object.path("source").asText(), object.path("id").asText());
      ((ObjectNode) object).put(SCOPED_ID, "0x" + HexFormat.of().formatHex(id));
    }
    Mapping mapping = mappings.computeIfAbsent(withoutAbsent(defaults, object), this::mapping);
    JsonNode quota = quotaFields(object, mapping.columns);
    events.begin(index, alone, quota);
    try (JsonParser json = (object.isObject() ? object : Json.object()).traverse()) {
      json.nextToken();
      String violation = mapping.reader.read(json);
      if (violation == null && defaults.equals(PLAIN) && !mapping.columns.changes()) {
        violation = ignoredField(object, quota != null || mapping.columns.hasNumbers());
      }
      if (violation == null) {
        mapping.reader.emit(index, mapping.parser);
      } else {
        mapping.parser.rejected(index, violation);
      }
    } catch (IOException e) {
      throw new AssertionError("a tree is read from memory", e);
    } catch (MappingException unfit) {
      if (!rejectsSingly) {
        throw unfit;
      }
      events.rejectObject(String.valueOf(unfit.getMessage()));
    }
  }

  /**
   * Describes a field that would count without a mapping, but that the mapping does not name. A
   * mapping that names the key is for another format, whose fields may mean something else.
   */
  private @Nullable String ignoredField(JsonNode event, boolean hasAmount) {
    if (parameters.text("key") != null || !event.has("key")) {
      return null;
    }
    for (String field :
        List.of("delta", "value", "amounts", "time", "event_id", "labels", "sample_weight")) {
      String option = field.equals("value") ? "delta" : CharMatcher.is('s').trimTrailingFrom(field);
      boolean isRead = parameters.text(option) != null || (hasAmount && option.equals("delta"));
      if (event.hasNonNull(field) && !isRead) {
        return "%s: a mapping reads only the fields that it names. Name it with the parameter %s, or add key=key to ignore it"
            .formatted(field, option);
      }
    }
    return null;
  }

  /** Omits the time and the id if an event lacks them, which its format allows. */
  private Map<String, String> withoutAbsent(Map<String, String> defaults, JsonNode event) {
    List<String> fallbacks = parameters.all().getOrDefault("default", List.of());
    Map<String, String> present = new HashMap<>(defaults);
    for (String option : List.of("time", "event_id")) {
      String field = defaults.get(option);
      if (field != null
          && event.path(field).asText("").isEmpty()
          && !event.path(field).isContainerNode()
          && fallbacks.stream().noneMatch(fallback -> fallback.startsWith(field + "="))) {
        present.remove(option);
      }
    }
    return present;
  }

  /**
   * Returns the object with an event's quota, or null. Unless the parameter names one, nested
   * fields and the columns of a changed row are the sender's data.
   */
  private @Nullable JsonNode quotaFields(JsonNode event, InputColumns columns) {
    String path = parameters.text("quota");
    if (path != null) {
      return path.equals("none") ? null : event.at("/" + path.replace('.', '/'));
    }
    Set<String> mapped =
        Stream.concat(columns.numbers().stream(), Stream.ofNullable(columns.time()))
            .map(ColumnRef::text)
            .collect(Collectors.toSet());
    return !columns.changes() && EventAmounts.hasQuota(event, mapped) ? event : null;
  }

  private static Map<String, String> segmentFields(JsonNode call) {
    return Map.of(
        "key",
        "properties.product_id",
        "metric_column",
        "event",
        "time",
        "timestamp",
        "user",
        call.path("userId").isTextual() ? "userId" : "anonymousId",
        "event_id",
        "messageId");
  }

  private Mapping mapping(Map<String, String> defaults) {
    Map<String, List<String>> options = new HashMap<>(Maps.transformValues(defaults, List::of));
    if (parameters.text("amount") != null) {
      options.remove("metric_column");
    }
    options.putAll(parameters.all());
    String metric = parameters.text("metric");
    if (metric != null) {
      options.remove("metric_column");
    }
    InputColumns columns = MappingOptions.parse(options, name -> name);
    RowParser parser =
        new RowParser(
            "body",
            () -> LineSpan.NONE,
            TimeFormat.ofMessages(
                parameters.text("time_format"),
                zone(parameters),
                metrics.timeZone(),
                columns.changes()),
            new AmountParser(columns, metric == null ? "" : metric, metrics, this::metric),
            new TextNormalizer(/* exact= */ true),
            events);
    String firstSnapshot = Strings.nullToEmpty(parameters.text("first_snapshot"));
    Map<String, String> earlier = metrics.readerState();
    if (earlier != null) {
      parser.resume(earlier);
      firstSnapshot = earlier.isEmpty() ? JsonEvents.ANY_SNAPSHOT : "";
    }
    return new Mapping(columns, JsonEvents.of(columns, firstSnapshot), parser);
  }

  /** Returns the parameter {@code time_zone}, or null if it is not given. */
  static @Nullable ZoneId zone(Parameters parameters) {
    String zone = parameters.text("time_zone");
    try {
      return zone == null ? null : ZoneId.of(zone);
    } catch (DateTimeException unknown) {
      throw Parameters.bad("time_zone", zone + " (expected: a zone such as Europe/Berlin)");
    }
  }

  private MetricNames.Resolution metric(String cell) {
    String name = MetricSpelling.of(cell);
    return new MetricNames.Resolution(name, metrics.require(name));
  }
}
