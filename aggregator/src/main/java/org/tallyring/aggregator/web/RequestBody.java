package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The object that a request carries, with the names and spellings of the command line's options. A
 * field that nobody expects is refused. All methods fail with INVALID_ARGUMENT, naming the field.
 */
final class RequestBody {

  private final JsonNode object;

  private RequestBody(JsonNode object) {
    this.object = object;
  }

  /** Reads a body that may have these fields; none at all is an empty object. */
  static RequestBody of(AggregatedHttpRequest request, List<String> expected) {
    byte[] bytes = request.content().array();
    JsonNode object = Json.object();
    if (bytes.length > 0) {
      try {
        object = Json.read(bytes);
      } catch (IOException malformed) {
        throw bad("body", "not JSON (expected: an object with " + names(expected) + ")");
      }
    }
    return of("body", object, expected);
  }

  /** Reads an object in a body. */
  static RequestBody of(String at, JsonNode object, List<String> expected) {
    if (!object.isObject()) {
      throw bad(at, "not an object (expected: an object with " + names(expected) + ")");
    }
    for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
      String name = names.next();
      if (!expected.contains(name)) {
        throw bad(name, "unknown field (expected: " + names(expected) + ")");
      }
    }
    return new RequestBody(object);
  }

  private static String names(List<String> expected) {
    return expected.isEmpty() ? "no fields" : String.join(", ", expected);
  }

  /** A field as it is; null if not given. */
  @Nullable JsonNode value(String name) {
    JsonNode value = object.get(name);
    return value == null || value.isNull() ? null : value;
  }

  /** A text; null if not given. */
  @Nullable String text(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isTextual()) {
      throw bad(name, value + " (expected: a string)");
    }
    return value == null ? null : value.textValue();
  }

  /** A text that must be given. */
  String required(String name) {
    String text = text(name);
    if (text == null) {
      throw bad(name, "none (expected: a string)");
    }
    return text;
  }

  /** A whole number; null if not given. */
  @Nullable Long number(String name) {
    JsonNode value = value(name);
    if (value != null && !(value.isIntegralNumber() && value.canConvertToLong())) {
      throw bad(name, value + " (expected: a 64-bit integer)");
    }
    return value == null ? null : value.longValue();
  }

  /** A whole number of 32 bits; null if not given. */
  @Nullable Integer smallNumber(String name) {
    Long value = number(name);
    if (value != null && value != value.intValue()) {
      throw bad(name, value + " (expected: a 32-bit integer)");
    }
    return value == null ? null : value.intValue();
  }

  /**
   * A count of a metric, converted to minor units; null if not given. A decimal may be a string.
   */
  @Nullable Long amount(String name, int scale) {
    JsonNode value = value(name);
    if (value == null || scale == 0) {
      return number(name);
    }
    return Decimals.minorUnits(value.asText(), scale)
        .orElseThrow(() -> bad(name, value + " (expected: " + Decimals.rule(scale) + ")"));
  }

  /** Any number; null if not given. */
  @Nullable Double fraction(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isNumber()) {
      throw bad(name, value + " (expected: a number)");
    }
    return value == null ? null : value.doubleValue();
  }

  /** True or false; false if not given. */
  boolean flag(String name) {
    JsonNode value = value(name);
    if (value != null && !value.isBoolean()) {
      throw bad(name, value + " (expected: true or false)");
    }
    return value != null && value.booleanValue();
  }

  /** A span of time in milliseconds; null if not given. */
  @Nullable Long millis(String name) {
    String text = text(name);
    if (text == null) {
      return null;
    }
    try {
      Duration span = DurationText.parse(text);
      return span.toMillis();
    } catch (IllegalArgumentException noSpan) {
      throw bad(name, String.valueOf(noSpan.getMessage()));
    }
  }

  /** The error of a field. */
  static RuntimeException bad(String name, String what) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, name + ": " + what);
  }
}
