package org.tallyring.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decodes the values whose meaning Kafka Connect writes into their schema. */
final class ConnectValues {

  private static final String DECIMAL = "org.apache.kafka.connect.data.Decimal";
  private static final String VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";
  private static final Pattern TEMPORAL =
      Pattern.compile(
          "(?:io\\.debezium\\.time|org\\.apache\\.kafka\\.connect\\.data)\\.(Micro|Nano|)(Date|Time|Timestamp)");

  private ConnectValues() {}

  /**
   * Decodes a value, and a struct in place.
   *
   * @param times the fields to convert to ISO 8601. Other dates stay numbers, because counted keys
   *     and labels are spelled that way.
   * @throws IllegalArgumentException if a decimal is not Base64
   */
  static JsonNode decode(JsonNode value, JsonNode schema, Collection<String> times) {
    String type = schema.path("name").asText();
    if (value.isTextual() && type.equals(DECIMAL)) {
      return decimal(value, schema.path("parameters").path("scale"));
    }
    if (value.isObject() && type.equals(VARIABLE_DECIMAL)) {
      return decimal(value.path("value"), value.path("scale"));
    }
    if (value.canConvertToLong() && times.contains(schema.path("field").asText())) {
      return time(value, TEMPORAL.matcher(type));
    }
    if (value instanceof ObjectNode struct) {
      for (JsonNode field : schema.path("fields")) {
        String name = field.path("field").asText();
        if (struct.has(name)) {
          struct.set(name, decode(struct.get(name), field, times));
        }
      }
    }
    return value;
  }

  private static JsonNode decimal(JsonNode base64, JsonNode scale) {
    return DecimalNode.valueOf(
        new BigDecimal(new BigInteger(Base64.getDecoder().decode(base64.asText())), scale.asInt()));
  }

  private static JsonNode time(JsonNode number, Matcher type) {
    if (!type.matches()) {
      return number;
    }
    if (type.group(2).equals("Date")) {
      return number.canConvertToInt()
          ? TextNode.valueOf(LocalDate.ofEpochDay(number.asInt()).toString())
          : number;
    }
    ChronoUnit unit =
        switch (type.group(1)) {
          case "Micro" -> ChronoUnit.MICROS;
          case "Nano" -> ChronoUnit.NANOS;
          default -> ChronoUnit.MILLIS;
        };
    LocalDateTime time = LocalDate.EPOCH.atStartOfDay().plus(number.asLong(), unit);
    return TextNode.valueOf(
        time.format(
            type.group(2).equals("Time")
                ? DateTimeFormatter.ISO_TIME
                : DateTimeFormatter.ISO_DATE_TIME));
  }
}
