package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.RetentionText;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/**
 * Converts namespace and metric definitions to and from JSON. A response is a valid request body
 * for creating another one. The shards validate the bounds of the parameters.
 */
final class DefinitionDocument {

  /** The field names of the namespace limits. */
  static final List<String> LIMITS =
      Arrays.stream(NamespaceLimit.values()).map(NamespaceLimit::text).toList();

  private static final String USED = "used";

  private static final String NONE = "none";

  /** The fields of a namespace that an update can change. */
  static final List<String> DURATIONS =
      List.of("lateness", "retention", "event_id_horizon", "key_ttl");

  /** The fields of a namespace. {@code used} is ignored in requests. */
  static final List<String> NAMESPACE =
      Stream.of(List.of("name", "metrics", "time_zone"), DURATIONS, List.of(USED), LIMITS)
          .flatMap(List::stream)
          .toList();

  /** The fields of a strategy. */
  static final List<String> STRATEGY =
      List.of("strategy", "bucket", "horizon", "base", "map_size", "log2_registers");

  /** The fields of a metric. */
  static final List<String> METRIC =
      Stream.of(List.of("name"), STRATEGY, List.of("labels", "scale", "minimum"))
          .flatMap(List::stream)
          .toList();

  private static final String STRATEGIES =
      "fixed_window, sliding_window, morris, heavy_hitters or distinct";

  private DefinitionDocument() {}

  static void write(ObjectNode document, NamespaceDefinition namespace) {
    document.put("name", namespace.getName());
    ArrayNode metrics = document.putArray("metrics");
    namespace.getMetricsList().forEach(metric -> write(metrics.addObject(), metric));
    if (namespace.hasTimeZone()) {
      document.put("time_zone", namespace.getTimeZone().getName());
    }
    document.put("lateness", text(Namespaces.latenessMillis(namespace)));
    document.put("retention", RetentionText.format(namespace));
    document.put("event_id_horizon", text(Namespaces.eventIdHorizonMillis(namespace)));
    if (namespace.hasKeyTtlMillis()) {
      document.put("key_ttl", text(namespace.getKeyTtlMillis()));
    }
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      if (limit.isSet(namespace.getLimits())) {
        document.put(limit.text(), limit.of(namespace.getLimits()));
      }
    }
  }

  /** Writes the current usage for each limit that is set. */
  static void writeUsage(
      ObjectNode document, NamespaceDefinition namespace, GetNamespaceUseResponse used) {
    ObjectNode usage = document.putObject(USED);
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      if (limit.isSet(namespace.getLimits())) {
        usage.put(limit.text(), limit.useIn(used));
      }
    }
  }

  /** Returns the limits that the body sets to a number. */
  static NamespaceLimits limits(RequestBody body) {
    NamespaceLimits.Builder limits = NamespaceLimits.newBuilder();
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      if (isLimited(body, limit)) {
        Long value = body.number(limit.text());
        if (value != null) {
          limit.set(limits, value);
        }
      }
    }
    return limits.build();
  }

  /** Returns the names of the limits that the body sets to {@code "none"}. */
  static List<String> removedLimits(RequestBody body) {
    return Arrays.stream(NamespaceLimit.values())
        .filter(limit -> !isLimited(body, limit))
        .map(NamespaceLimit::text)
        .toList();
  }

  private static boolean isLimited(RequestBody body, NamespaceLimit limit) {
    JsonNode value = body.value(limit.text());
    return value == null || !NONE.equals(value.textValue());
  }

  /** Writes a metric with its strategy. Unset parameters are omitted. */
  static void write(ObjectNode document, MetricDefinition metric) {
    document.put("name", metric.getName());
    switch (metric.getStrategyCase()) {
      case FIXED_WINDOW, STRATEGY_NOT_SET -> {
        document.put("strategy", "fixed_window");
        if (metric.getFixedWindow().hasBucketMillis()) {
          document.put("bucket", text(metric.getFixedWindow().getBucketMillis()));
        }
      }
      case SLIDING_WINDOW ->
          document
              .put("strategy", "sliding_window")
              .put("horizon", text(metric.getSlidingWindow().getHorizonMillis()));
      case MORRIS -> {
        document.put("strategy", "morris");
        if (metric.getMorris().hasBase()) {
          document.put("base", metric.getMorris().getBase());
        }
      }
      case HEAVY_HITTERS -> {
        document.put("strategy", "heavy_hitters");
        if (metric.getHeavyHitters().hasMaxMapSize()) {
          document.put("map_size", metric.getHeavyHitters().getMaxMapSize());
        }
      }
      case DISTINCT -> {
        document.put("strategy", "distinct");
        if (metric.getDistinct().hasLog2Registers()) {
          document.put("log2_registers", metric.getDistinct().getLog2Registers());
        }
      }
    }
    if (metric.getLabelsCount() > 0) {
      metric.getLabelsList().forEach(document.putArray("labels")::add);
    }
    if (metric.getScale() > 0) {
      document.put("scale", metric.getScale());
    }
    if (metric.hasMinimum()) {
      document.putPOJO("minimum", Decimals.of(metric.getMinimum(), metric.getScale()));
    }
  }

  static NamespaceDefinition namespace(RequestBody body) {
    NamespaceDefinition.Builder namespace =
        NamespaceDefinition.newBuilder().setName(body.required("name"));
    JsonNode metrics = body.value("metrics");
    if (metrics != null && !metrics.isArray()) {
      throw RequestBody.bad("metrics", metrics + " (expected: an array of names or metrics)");
    }
    for (int i = 0; metrics != null && i < metrics.size(); i++) {
      JsonNode metric = metrics.get(i);
      namespace.addMetrics(
          metric.isTextual()
              ? MetricDefinition.newBuilder().setName(metric.textValue()).build()
              : metric(RequestBody.of("metrics[" + i + "]", metric, METRIC)));
    }
    String zone = body.text("time_zone");
    if (zone != null) {
      namespace.setTimeZone(TimeZone.newBuilder().setName(zone));
    }
    Namespaces.update(namespace, update(body));
    NamespaceLimits limits = limits(body);
    if (!limits.equals(NamespaceLimits.getDefaultInstance())) {
      namespace.setLimits(limits);
    }
    return namespace.build();
  }

  /** Parses the {@link #DURATIONS} fields that are present. */
  static UpdateNamespaceRequest.Builder update(RequestBody body) {
    UpdateNamespaceRequest.Builder update = UpdateNamespaceRequest.newBuilder();
    Long lateness = body.millis("lateness");
    if (lateness != null) {
      update.setLatenessMillis(lateness);
    }
    String retention = body.text("retention");
    if (retention != null) {
      try {
        update.setRetention(RetentionText.parse(Arrays.asList(retention.split(","))));
      } catch (IllegalArgumentException bad) {
        throw RequestBody.bad("retention", String.valueOf(bad.getMessage()));
      }
    }
    Long horizon = body.millis("event_id_horizon");
    if (horizon != null) {
      update.setEventIdHorizonMillis(horizon);
    }
    Long ttl = NONE.equals(body.text("key_ttl")) ? Long.valueOf(0) : body.millis("key_ttl");
    if (ttl != null) {
      update.setKeyTtlMillis(ttl);
    }
    return update;
  }

  /** Parses a complete metric definition, including its name. */
  static MetricDefinition metric(RequestBody body) {
    MetricDefinition.Builder metric =
        metric(body, body.required("name"), body.text("strategy")).toBuilder()
            .addAllLabels(labels(body));
    int scale = Objects.requireNonNullElse(body.int32("scale"), 0);
    if (scale < 0 || scale > Decimals.MAX_SCALE) {
      throw RequestBody.bad("scale", scale + " (expected: 0 to " + Decimals.MAX_SCALE + ")");
    }
    Long minimum = body.amount("minimum", scale);
    if (minimum != null) {
      metric.setMinimum(minimum);
    }
    return metric.setScale(scale).build();
  }

  /** Parses label names from an array or, as in the CLI, a comma-separated string. */
  private static List<String> labels(RequestBody body) {
    JsonNode value = body.value("labels");
    if (value == null) {
      return List.of();
    }
    if (value.isTextual()) {
      return List.of(value.textValue().split(",", -1));
    }
    List<String> labels = new ArrayList<>();
    for (JsonNode label : value) {
      labels.add(label.isTextual() ? label.textValue() : "");
    }
    if (!value.isArray() || labels.contains("")) {
      throw RequestBody.bad("labels", value + " (expected: an array of names)");
    }
    return labels;
  }

  /**
   * Parses a metric's strategy parameters.
   *
   * @param strategy null for the default
   */
  static MetricDefinition metric(RequestBody body, String name, @Nullable String strategy) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName(name);
    requireStrategyForField("fixed_window", strategy, "bucket", body);
    requireStrategyForField("sliding_window", strategy, "horizon", body);
    requireStrategyForField("morris", strategy, "base", body);
    requireStrategyForField("heavy_hitters", strategy, "map_size", body);
    requireStrategyForField("distinct", strategy, "log2_registers", body);
    if (strategy == null) {
      return metric.build();
    }
    return switch (strategy) {
      case "fixed_window" -> metric.setFixedWindow(fixedWindow(body)).build();
      case "sliding_window" -> metric.setSlidingWindow(slidingWindow(body)).build();
      case "morris" -> metric.setMorris(morris(body)).build();
      case "heavy_hitters" -> metric.setHeavyHitters(heavyHitters(body)).build();
      case "distinct" -> metric.setDistinct(distinct(body)).build();
      default -> throw RequestBody.bad("strategy", strategy + " (expected: " + STRATEGIES + ")");
    };
  }

  /** Parses the body of a strategy swap, in which {@code strategy} is required. */
  static MetricDefinition swapped(RequestBody body, String name) {
    String strategy = body.text("strategy");
    if (strategy == null) {
      throw RequestBody.bad("strategy", "none (expected: " + STRATEGIES + ")");
    }
    return metric(body, name, strategy);
  }

  private static FixedWindow fixedWindow(RequestBody body) {
    Long bucket = body.millis("bucket");
    return bucket == null
        ? FixedWindow.getDefaultInstance()
        : FixedWindow.newBuilder().setBucketMillis(bucket).build();
  }

  private static SlidingWindow slidingWindow(RequestBody body) {
    Long horizon = body.millis("horizon");
    if (horizon == null) {
      throw RequestBody.bad("horizon", "none (expected: up to 1h)");
    }
    return SlidingWindow.newBuilder().setHorizonMillis(horizon).build();
  }

  private static Morris morris(RequestBody body) {
    Double base = body.fraction("base");
    return base == null ? Morris.getDefaultInstance() : Morris.newBuilder().setBase(base).build();
  }

  private static HeavyHitters heavyHitters(RequestBody body) {
    Integer mapSize = body.int32("map_size");
    return mapSize == null
        ? HeavyHitters.getDefaultInstance()
        : HeavyHitters.newBuilder().setMaxMapSize(mapSize).build();
  }

  private static Distinct distinct(RequestBody body) {
    Integer log2Registers = body.int32("log2_registers");
    return log2Registers == null
        ? Distinct.getDefaultInstance()
        : Distinct.newBuilder().setLog2Registers(log2Registers).build();
  }

  private static void requireStrategyForField(
      String owningStrategy, @Nullable String strategy, String field, RequestBody body) {
    if (body.value(field) != null && !owningStrategy.equals(strategy)) {
      throw RequestBody.bad(field, "requires the strategy " + owningStrategy);
    }
  }

  private static String text(long millis) {
    return DurationText.format(Duration.ofMillis(millis));
  }
}
