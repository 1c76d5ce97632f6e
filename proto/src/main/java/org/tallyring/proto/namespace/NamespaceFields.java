package org.tallyring.proto.namespace;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/**
 * Declares, parses and formats the updatable fields of a namespace, for REST and the command line.
 * The shards validate their bounds.
 */
public final class NamespaceFields {

  /** The value that removes an optional field. */
  public static final String NONE = "none";

  /** The fields that {@link #parse} reads and {@link #format} writes. */
  public static final List<DefinitionField> ALL =
      List.of(
          new DefinitionField(
              "lateness",
              String.class,
              "SPAN",
              "The time that a window waits for late increments after its end, at most 24h."
                  + " Initially 60s."),
          new DefinitionField(
              "retention",
              List.class,
              "LEVEL=SPAN",
              "The retention of minute, hour and day buckets, measured from the newest event"
                  + " time. Initially minute=26h,hour=40d,day=400d."),
          new DefinitionField(
              "event_id_horizon",
              String.class,
              "SPAN",
              "The deduplication window for event ids, 1m to 30d. Initially 24h."),
          new DefinitionField(
              "key_ttl",
              String.class,
              "SPAN",
              "Delete keys without an increment for this long: at least 1d, or none."
                  + " Initially none."),
          new DefinitionField(
              "attributes",
              List.class,
              "A,B",
              "Declare attributes of keys, such as category,in_stock: at most 16. Those that are already declared stay."));

  private NamespaceFields() {}

  /** Returns an update that sets only the given fields. */
  public static UpdateNamespaceRequest.Builder parse(DefinitionInput input) {
    UpdateNamespaceRequest.Builder update = UpdateNamespaceRequest.newBuilder();
    Long lateness = input.millis("lateness");
    if (lateness != null) {
      update.setLatenessMillis(lateness);
    }
    String retention = input.text("retention");
    if (retention != null) {
      try {
        update.setRetention(RetentionText.parse(Arrays.asList(retention.split(","))));
      } catch (IllegalArgumentException malformed) {
        throw input.invalid("retention", String.valueOf(malformed.getMessage()));
      }
    }
    Long horizon = input.millis("event_id_horizon");
    if (horizon != null) {
      update.setEventIdHorizonMillis(horizon);
    }
    Long ttl = NONE.equals(input.text("key_ttl")) ? Long.valueOf(0) : input.millis("key_ttl");
    if (ttl != null) {
      update.setKeyTtlMillis(ttl);
    }
    return update.addAllAttributes(input.list("attributes"));
  }

  /**
   * Returns the effective values by field name, in output order. Unset optional fields are omitted.
   */
  public static Map<String, String> format(NamespaceDefinition namespace) {
    Map<String, String> values = new LinkedHashMap<>();
    values.put("lateness", duration(Namespaces.latenessMillis(namespace)));
    values.put("retention", RetentionText.format(namespace));
    values.put("event_id_horizon", duration(Namespaces.eventIdHorizonMillis(namespace)));
    if (namespace.hasKeyTtlMillis()) {
      values.put("key_ttl", duration(namespace.getKeyTtlMillis()));
    }
    if (namespace.getAttributesCount() > 0) {
      values.put("attributes", String.join(",", namespace.getAttributesList()));
    }
    return values;
  }

  static String duration(long millis) {
    return DurationText.format(Duration.ofMillis(millis));
  }
}
