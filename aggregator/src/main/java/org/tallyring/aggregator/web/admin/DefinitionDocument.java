package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.namespace.NamespaceFields;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.TimeZone;

/**
 * Converts namespace and metric definitions to and from JSON. A response is a valid request body
 * for creating another one.
 */
public final class DefinitionDocument {

  /** The field names of the namespace limits. */
  static final List<String> LIMITS =
      Arrays.stream(NamespaceLimit.values()).map(NamespaceLimit::text).toList();

  private static final String USED = "used";

  /** The fields of a namespace that an update can change. */
  public static final List<String> UPDATE = DefinitionField.names(NamespaceFields.ALL);

  /** The fields of a namespace. {@code used} is ignored in requests. */
  public static final List<String> NAMESPACE =
      Stream.of(List.of("name", "metrics", "time_zone"), UPDATE, List.of(USED), LIMITS)
          .flatMap(List::stream)
          .toList();

  /** The fields of a strategy. */
  public static final List<String> STRATEGY = DefinitionField.names(MetricFields.STRATEGY);

  /** The fields of a metric. */
  public static final List<String> METRIC =
      Stream.concat(Stream.of("name"), DefinitionField.names(MetricFields.ALL).stream()).toList();

  private DefinitionDocument() {}

  static ObjectNode of(NamespaceDefinition namespace) {
    ObjectNode document = Json.object().put("name", namespace.getName());
    ArrayNode metrics = document.putArray("metrics");
    namespace.getMetricsList().forEach(metric -> write(metrics.addObject(), metric));
    if (namespace.hasTimeZone()) {
      document.put("time_zone", namespace.getTimeZone().getName());
    }
    NamespaceFields.format(namespace).forEach(document::put);
    if (namespace.getAttributesCount() > 0) {
      namespace.getAttributesList().forEach(document.putArray("attributes")::add);
    }
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      if (limit.isSet(namespace.getLimits())) {
        document.put(limit.text(), limit.of(namespace.getLimits()));
      }
    }
    return document;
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
    if (used.getShardsIncluded() < used.getShardsTotal()) {
      usage.put("shards_incomplete", used.getShardsTotal() - used.getShardsIncluded());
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
    return value == null || !NamespaceFields.NONE.equals(value.textValue());
  }

  /** Writes a metric with its strategy. Unset parameters are omitted. */
  static void write(ObjectNode document, MetricDefinition metric) {
    document.put("name", metric.getName());
    MetricFields.format(metric).forEach(document::putPOJO);
  }

  static NamespaceDefinition namespace(RequestBody body) {
    NamespaceDefinition.Builder namespace =
        NamespaceDefinition.newBuilder().setName(body.required("name"));
    JsonNode metrics = body.value("metrics");
    if (metrics != null && !metrics.isArray()) {
      throw Parameters.bad("metrics", metrics + " (expected: an array of names or metrics)");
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
    Namespaces.update(namespace, NamespaceFields.parse(body));
    NamespaceLimits limits = limits(body);
    if (!limits.equals(NamespaceLimits.getDefaultInstance())) {
      namespace.setLimits(limits);
    }
    return namespace.build();
  }

  /** Parses a complete metric definition, including its name. */
  static MetricDefinition metric(RequestBody body) {
    return MetricFields.parse(body.required("name"), body);
  }
}
