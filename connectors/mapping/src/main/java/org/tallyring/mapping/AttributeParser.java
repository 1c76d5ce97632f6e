package org.tallyring.mapping;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowFailure;

/**
 * Converts the rows of a catalog to updates of attributes. Readers pass the cells of attributes and
 * of the version as {@linkplain InputColumns#isCatalog labels}. Not thread-safe.
 */
public final class AttributeParser {

  /** The label of the version. */
  static final String VERSION = "#version";

  /** For each attribute, the labels of its columns. */
  private final Map<String, List<String>> labels = new LinkedHashMap<>();

  private final Map<String, Splitter> splitters = new HashMap<>();
  private final boolean hasVersion;
  private final NamespaceDefinition declaration;
  private final TextNormalizer normalizer;
  private final TimeFormat times = TimeFormat.any(ZoneOffset.UTC, null);
  private final CharsetEncoder utf8 = StandardCharsets.UTF_8.newEncoder();

  /**
   * Creates a parser.
   *
   * @param splits the values of {@code --split}
   * @throws MappingException if the options are invalid
   */
  public AttributeParser(InputColumns columns, List<String> splits, TextNormalizer normalizer) {
    this.normalizer = normalizer;
    hasVersion = columns.labels().containsKey(VERSION);
    for (String label : columns.labels().keySet()) {
      if (!label.equals(VERSION)) {
        String name = label.substring(0, label.indexOf('#'));
        labels.computeIfAbsent(name, absent -> new ArrayList<>()).add(label);
      }
    }
    for (String split : splits) {
      String[] parts = split.split("=", 2);
      if (parts.length < 2 || parts[1].isEmpty() || !labels.containsKey(parts[0])) {
        throw new MappingException(
            "--split",
            split,
            "NAME=SEPARATOR, with one of the attributes " + String.join(", ", labels.keySet()));
      }
      splitters.put(parts[0], Splitter.on(parts[1]));
    }
    declaration = NamespaceDefinition.newBuilder().addAllAttributes(labels.keySet()).build();
  }

  /** The label of an attribute's column. The labels of one attribute sort by their index. */
  static String label(String attribute, int index) {
    return attribute + "#" + (char) ('a' + index);
  }

  /** The attributes that rows set. */
  public List<String> names() {
    return declaration.getAttributesList();
  }

  /**
   * Converts a row. An empty cell removes its attribute, and a field that a JSON object lacks
   * leaves it.
   *
   * @throws IllegalArgumentException if the row is invalid
   */
  public AttributeUpdate parse(RawRow row) {
    AttributeUpdate.Builder builder =
        AttributeUpdate.newBuilder()
            .setKey(ByteString.copyFromUtf8(unicode("key", normalizer.ofKey(row))))
            .setVersion(hasVersion ? version(row.labels().getOrDefault(VERSION, "").strip()) : 0);
    labels.forEach((name, own) -> {
      AttributeValue.Builder value = null;
      for (String label : own) {
        String cell = row.labels().get(label);
        if (cell != null) {
          value = value == null ? AttributeValue.newBuilder().setList(own.size() > 1) : value;
          add(name, cell, value);
        }
      }
      if (value != null) {
        builder.putAttributes(name, value.build());
      }
    });
    AttributeUpdate update = builder.build();
    RowFailure.Builder violation = AttributeRules.violation(update, declaration);
    if (violation != null) {
      throw new IllegalArgumentException(violation.getMessage());
    }
    return update;
  }

  private void add(String name, String cell, AttributeValue.Builder value) {
    Splitter splitter = splitters.get(name);
    value.setList(value.getList() || splitter != null || ListCell.isList(cell));
    for (String element : ListCell.elements(cell)) {
      for (String part : splitter == null ? List.of(element) : splitter.split(element)) {
        String text = unicode(name, normalizer.of(part));
        if (!text.isEmpty()) {
          value.addValues(text);
        }
      }
    }
  }

  /** Encoding would turn an unpaired surrogate into a question mark. */
  private String unicode(String field, String text) {
    if (text.chars().anyMatch(unit -> Character.isSurrogate((char) unit))
        && !utf8.canEncode(text)) {
      throw new IllegalArgumentException(
          field + ": " + text + " (expected: a valid Unicode string)");
    }
    return text;
  }

  private long version(String text) {
    Long version = text.indexOf('-') > 0 ? millis(text) : Longs.tryParse(text);
    if (version == null || version < 1) {
      throw new IllegalArgumentException(
          "version: %s (expected: a positive integer, or a time such as 2026-11-30T12:00:00Z)"
              .formatted(text.isEmpty() ? "empty" : text));
    }
    return version;
  }

  private @Nullable Long millis(String time) {
    try {
      return times.millis(time);
    } catch (DateTimeException invalid) {
      return null;
    }
  }
}
