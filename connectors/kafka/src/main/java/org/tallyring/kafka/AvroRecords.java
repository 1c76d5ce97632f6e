package org.tallyring.kafka;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.avro.Conversions;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericContainer;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericEnumSymbol;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.Decoder;
import org.apache.avro.io.DecoderFactory;
import org.jspecify.annotations.Nullable;

/**
 * Converts Avro records with Schema Registry framing to JSON. Not thread-safe.
 *
 * <p>A record gets the field names and defaults of the latest schema of the topic's subject, if
 * that is compatible. Its values are decoded with the writer's schema alone, because Avro's
 * resolution would apply the latest scale or time unit without converting. Decimals become numbers,
 * and dates and times ISO 8601 strings.
 */
public final class AvroRecords {

  /** A zero byte and the id of the schema. */
  private static final int FRAME_BYTES = 5;

  private static final JsonFactory JSON = new JsonFactory();

  private record SchemaReader(
      GenericDatumReader<Object> reader, Schema latest, String connectSchema) {}

  private final SchemaRegistry registry;
  private final String subject;
  private final GenericData data = new GenericData();

  /** By schema id; empty for a schema of another format. */
  private final Map<Integer, Optional<SchemaReader>> readings = new HashMap<>();

  /**
   * Creates a converter for the values of a topic.
   *
   * @param registry may have {@code user:password@} for basic authentication
   */
  public AvroRecords(URI registry, String topic) {
    this.registry = new SchemaRegistry(registry);
    this.subject = topic + "-value";
    Stream.of(
            new Conversions.DecimalConversion(),
            new Conversions.BigDecimalConversion(),
            new Conversions.UUIDConversion(),
            new TimeConversions.DateConversion(),
            new TimeConversions.TimeMillisConversion(),
            new TimeConversions.TimeMicrosConversion(),
            new TimeConversions.TimestampMillisConversion(),
            new TimeConversions.TimestampMicrosConversion(),
            new TimeConversions.TimestampNanosConversion(),
            new TimeConversions.LocalTimestampMillisConversion(),
            new TimeConversions.LocalTimestampMicrosConversion(),
            new TimeConversions.LocalTimestampNanosConversion())
        .forEach(data::addLogicalTypeConversion);
  }

  /**
   * Returns a record's value as JSON, or unchanged if it is not framed or not Avro.
   *
   * @throws RegistryUnavailableException if its schema cannot be fetched
   * @throws IOException if it does not match its schema
   */
  public byte[] toJson(byte[] value) throws IOException {
    return toJson(value, /* withSchema= */ false);
  }

  /**
   * As {@link #toJson(byte[])}.
   *
   * @param withSchema whether to write {@code schema} and {@code payload}, as Kafka Connect does.
   *     Debezium's types are not Avro's logical types, and only that schema names them.
   */
  public byte[] toJson(byte[] value, boolean withSchema) throws IOException {
    if (value.length < FRAME_BYTES || value[0] != 0) {
      return value;
    }
    int id = ByteBuffer.wrap(value).getInt(1);
    SchemaReader reading =
        readings.computeIfAbsent(id, absent -> registry.byId(id).map(this::reading)).orElse(null);
    if (reading == null) {
      return value;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = JSON.createGenerator(bytes)) {
      if (withSchema) {
        json.writeStartObject();
        json.writeFieldName("schema");
        json.writeRawValue(reading.connectSchema);
        json.writeFieldName("payload");
      }
      Decoder decoder =
          DecoderFactory.get().binaryDecoder(value, FRAME_BYTES, value.length - FRAME_BYTES, null);
      write(json, reading.reader.read(null, decoder), reading.latest);
    } catch (IOException | RuntimeException malformed) {
      // The library reports damaged data with many kinds of exceptions.
      throw new IOException(
          "it does not match Avro schema " + id + " (" + malformed + ")", malformed);
    }
    return bytes.toByteArray();
  }

  private SchemaReader reading(Schema writer) {
    Schema expected =
        registry
            .latest(subject)
            .filter(latest ->
                SchemaCompatibility.checkReaderWriterCompatibility(latest, writer).getType()
                    == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE)
            .orElse(writer);
    return new SchemaReader(
        new GenericDatumReader<>(writer, writer, data),
        expected,
        connectSchema(writer, /* depth= */ 2).toString());
  }

  /** Describes the fields down to a depth, which is 2 for the columns of a change event. */
  private static ObjectNode connectSchema(Schema declared, int depth) {
    Schema schema = branch(declared, each -> !each.isNullable());
    ObjectNode described = JsonNodeFactory.instance.objectNode();
    described.put("name", schema.getProp("connect.name")).put("optional", declared.isNullable());
    described.putPOJO("default", schema.getObjectProp("connect.default"));
    if (depth > 0 && schema.getType() == Schema.Type.RECORD) {
      for (Schema.Field field : schema.getFields()) {
        described
            .withArrayProperty("fields")
            .add(connectSchema(field.schema(), depth - 1).put("field", field.name()));
      }
    }
    return described;
  }

  /** The first matching branch of a union; otherwise the schema itself. */
  private static Schema branch(Schema schema, Predicate<Schema> matches) {
    return schema.isUnion()
        ? schema.getTypes().stream().filter(matches).findFirst().orElse(schema)
        : schema;
  }

  private static Schema branch(Schema schema, Schema.Type type) {
    return branch(schema, each -> each.getType() == type);
  }

  private static Schema branch(Schema schema, GenericContainer value) {
    String name = value.getSchema().getFullName();
    return branch(
        branch(schema, each -> each.getFullName().equals(name)),
        each ->
            each.getType() == value.getSchema().getType()
                && (each.getName().equals(value.getSchema().getName())
                    || each.getAliases().contains(name)));
  }

  private void write(JsonGenerator json, @Nullable Object value, Schema latest) throws IOException {
    if (value instanceof GenericRecord decimal
        && decimal.getSchema().getFullName().equals("io.debezium.data.VariableScaleDecimal")) {
      json.writeNumber(
          new BigDecimal(
              new BigInteger(bytes((ByteBuffer) decimal.get("value"))),
              (Integer) decimal.get("scale")));
    } else if (value instanceof GenericRecord record) {
      json.writeStartObject();
      for (Schema.Field field : branch(latest, record).getFields()) {
        String written =
            record.hasField(field.name())
                ? field.name()
                : Iterables.find(field.aliases(), record::hasField, null);
        json.writeFieldName(field.name());
        write(
            json,
            written == null ? data.getDefaultValue(field) : record.get(written),
            field.schema());
      }
      json.writeEndObject();
    } else if (value instanceof Map<?, ?> map) {
      json.writeStartObject();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        json.writeFieldName(entry.getKey().toString());
        write(json, entry.getValue(), branch(latest, Schema.Type.MAP).getValueType());
      }
      json.writeEndObject();
    } else if (value instanceof Collection<?> elements) {
      json.writeStartArray();
      for (Object element : elements) {
        write(json, element, branch(latest, Schema.Type.ARRAY).getElementType());
      }
      json.writeEndArray();
    } else if (value instanceof ByteBuffer buffer) {
      writeBytes(
          json, bytes(buffer), branch(branch(latest, Schema.Type.BYTES), Schema.Type.STRING));
    } else if (value instanceof GenericFixed fixed) {
      writeBytes(json, fixed.bytes(), branch(latest, fixed));
    } else if (value instanceof GenericEnumSymbol<?> symbol
        && !branch(latest, symbol).hasEnumSymbol(symbol.toString())) {
      json.writeString(branch(latest, symbol).getEnumDefault());
    } else if (value instanceof Integer day
        && branch(latest, Schema.Type.INT).getLogicalType() instanceof LogicalTypes.Date) {
      json.writeString(LocalDate.ofEpochDay(day).toString());
    } else if (value == null || value instanceof Number || value instanceof Boolean) {
      json.writeObject(value);
    } else {
      json.writeString(value.toString());
    }
  }

  /** Bytes to which the writer gave no type have that of the latest schema. */
  private static void writeBytes(JsonGenerator json, byte[] bytes, Schema latest)
      throws IOException {
    if (latest.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
      json.writeNumber(new BigDecimal(new BigInteger(bytes), decimal.getScale()));
    } else if (latest.getType() == Schema.Type.STRING) {
      json.writeString(new String(bytes, StandardCharsets.UTF_8));
    } else {
      json.writeString("0x" + HexFormat.of().formatHex(bytes));
    }
  }

  private static byte[] bytes(ByteBuffer buffer) {
    return ByteString.copyFrom(buffer.duplicate()).toByteArray();
  }
}
