package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.DefinitionInput;

/**
 * A JSON request body, whose field names and value formats match the CLI's options. Unknown fields
 * are rejected. All methods fail with INVALID_ARGUMENT, naming the field.
 */
public final class RequestBody implements DefinitionInput {

  /** The maximum size of a request body. 10,000 events with typical keys take about 10% of it. */
  public static final int MAX_BYTES = 8 << 20;

  private final JsonNode object;

  private RequestBody(JsonNode object) {
    this.object = object;
  }

  /** Parses a body, allowing only the {@code expected} fields. An empty body is an empty object. */
  public static RequestBody of(RestRequest request, List<String> expected) {
    byte[] bytes = request.body();
    Json.charge(request.call(), bytes);
    JsonNode object = Json.object();
    if (bytes.length > 0) {
      try {
        object = Json.read(bytes);
      } catch (IOException malformed) {
        throw Parameters.bad("body", "not JSON (expected: an object with " + names(expected) + ")");
      }
    }
    return of("body", object, expected);
  }

  /** Wraps a nested object. {@code at} is its path in error messages. */
  public static RequestBody of(String at, JsonNode object, List<String> expected) {
    if (!object.isObject()) {
      throw Parameters.bad(at, "not an object (expected: an object with " + names(expected) + ")");
    }
    for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
      String name = names.next();
      if (!expected.contains(name)) {
        throw Parameters.bad(name, "unknown field (expected: " + names(expected) + ")");
      }
    }
    return new RequestBody(object);
  }

  private static String names(List<String> expected) {
    return expected.isEmpty() ? "no fields" : String.join(", ", expected);
  }

  /** Returns the raw value; null if absent or JSON null. */
  public @Nullable JsonNode value(String name) {
    JsonNode value = object.get(name);
    return value == null || value.isNull() ? null : value;
  }

  @Override
  public boolean has(String name) {
    return value(name) != null;
  }

  @Override
  public @Nullable String text(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isTextual()) {
      throw Parameters.bad(name, value + " (expected: a string)");
    }
    return value == null ? null : value.textValue();
  }

  /** Returns a required string. */
  public String required(String name) {
    String text = text(name);
    if (text == null) {
      throw Parameters.bad(name, "none (expected: a string)");
    }
    return text;
  }

  /** Returns a 64-bit integer; null if absent. */
  public @Nullable Long number(String name) {
    JsonNode value = value(name);
    if (value != null && !(value.isIntegralNumber() && value.canConvertToLong())) {
      throw Parameters.bad(name, value + " (expected: a 64-bit integer)");
    }
    return value == null ? null : value.longValue();
  }

  @Override
  public @Nullable Integer int32(String name) {
    Long value = number(name);
    if (value != null && value != value.intValue()) {
      throw Parameters.bad(name, value + " (expected: a 32-bit integer)");
    }
    return value == null ? null : value.intValue();
  }

  /** A decimal may be given as a string. */
  @Override
  public @Nullable Long amount(String name, int scale) {
    JsonNode value = value(name);
    if (value == null || scale == 0) {
      return number(name);
    }
    return Decimals.minorUnits(value.asText(), scale)
        .orElseThrow(
            () -> Parameters.bad(name, value + " (expected: " + Decimals.rule(scale) + ")"));
  }

  @Override
  public @Nullable Double fraction(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isNumber()) {
      throw Parameters.bad(name, value + " (expected: a number)");
    }
    return value == null ? null : value.doubleValue();
  }

  @Override
  public boolean flag(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isBoolean()) {
      throw Parameters.bad(name, value + " (expected: true or false)");
    }
    return value != null && value.booleanValue();
  }

  /** Accepts an array or, as in the CLI, a comma-separated string. */
  @Override
  public List<String> list(String name) {
    JsonNode value = value(name);
    if (value == null) {
      return List.of();
    }
    if (value.isTextual()) {
      return List.of(value.textValue().split(",", -1));
    }
    List<String> names = new ArrayList<>();
    for (JsonNode element : value) {
      names.add(element.isTextual() ? element.textValue() : "");
    }
    if (!value.isArray() || names.contains("")) {
      throw Parameters.bad(name, value + " (expected: an array of names)");
    }
    return names;
  }

  @Override
  public RuntimeException invalid(String name, String problem) {
    return Parameters.bad(name, problem);
  }
}
