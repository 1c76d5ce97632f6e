package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.node.ValueNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.tallyring.rpc.call.Call;

/** Reads and writes the JSON of the REST API. */
public final class Json {

  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          // Otherwise one value of a duplicate field would be silently ignored.
          .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_INTEGER_FOR_INTS)
          .build();

  private static final ObjectReader READER =
      MAPPER
          .reader()
          .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .with(new ExactNodes());

  private static final ObjectReader VALUE_READER =
      READER.without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  // The heap of an object or an array, and of a string, a number or a field.
  private static final int CONTAINER_BYTES = 128;
  private static final int VALUE_BYTES = 64;

  private Json() {}

  /** Parses a decimal as a double, unless that would lose precision. */
  private static final class ExactNodes extends JsonNodeFactory {

    private static final long serialVersionUID = 1;

    @Override
    public ValueNode numberNode(BigDecimal number) {
      double nearest = number.doubleValue();
      return Double.isFinite(nearest) && BigDecimal.valueOf(nearest).compareTo(number) == 0
          ? numberNode(nearest)
          : super.numberNode(number);
    }
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  /** Converts nested maps to a JSON object. Lists, which hold most of the data, are not copied. */
  public static ObjectNode of(Map<?, ?> document) {
    ObjectNode object = object();
    document.forEach((name, value) -> {
      if (value instanceof Map<?, ?> nested) {
        object.set(name.toString(), of(nested));
      } else {
        object.putPOJO(name.toString(), value);
      }
    });
    return object;
  }

  /**
   * Parses one JSON value.
   *
   * @throws IOException if it is malformed
   */
  public static JsonNode read(byte[] document) throws IOException {
    try (JsonParser parser = parser(document)) {
      return parser.nextToken() == null ? MissingNode.getInstance() : tree(READER, parser);
    }
  }

  /**
   * Parses a sequence of JSON values, such as NDJSON.
   *
   * @throws IOException if one is malformed
   */
  public static List<JsonNode> readAll(byte[] documents) throws IOException {

    List<JsonNode> all = new ArrayList<>();
    try (JsonParser parser = parser(documents)) {
      while (parser.nextToken() != null) {
        all.add(value(parser));
      }
    }
    return all;
  }

  /**
   * Charges the heap that a body takes once it is parsed, before it is. Three bytes can become an
   * object of 100.
   *
   * @throws io.grpc.StatusRuntimeException if that is too much
   */
  public static void charge(Call call, byte[] body) {
    long heap = body.length;
    boolean inString = false;
    boolean escaped = false;
    boolean afterDigit = false;
    long maxHeap = call.memory().maxHeap();
    for (int i = 0; i < body.length && heap <= maxHeap; i++) {
      byte next = body[i];
      if (inString) {
        inString = escaped || next != '"';
        escaped = !escaped && next == '\\';
        continue;
      }
      inString = next == '"';
      boolean digit = next >= '0' && next <= '9';
      if (next == '{' || next == '[') {
        heap += CONTAINER_BYTES;
      } else if (inString || (digit && !afterDigit)) {
        heap += VALUE_BYTES;
      }
      afterDigit = digit;
    }
    call.memory().chargeDecoded(body.length, heap);
  }

  private static JsonParser parser(byte[] documents) throws IOException {
    return MAPPER.createParser(PercentDecoder.text(documents));
  }

  /** Reads the value that starts at the parser's current token. */
  private static JsonNode value(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case VALUE_STRING -> text(parser.getText());
      case VALUE_NUMBER_INT -> BigIntegerNode.valueOf(parser.getBigIntegerValue());
      default -> tree(VALUE_READER, parser);
    };
  }

  private static JsonNode tree(ObjectReader reader, JsonParser parser) throws IOException {
    try {
      return reader.readTree(parser);
    } catch (NumberFormatException e) {
      throw new JsonParseException(parser, "the exponent of a number is out of range", e);
    }
  }

  public static RestResponse response(int status, JsonNode document) {
    return RestResponse.of(status, RestResponse.JSON, bytes(document));
  }

  public static byte[] bytes(JsonNode document) {
    try {
      return MAPPER.writeValueAsBytes(document);
    } catch (JsonProcessingException impossible) {
      throw new UncheckedIOException("cannot serialize a JSON tree", impossible);
    }
  }

  /** Serializes counts as strings: 64-bit integers, and decimals other than scores. */
  static byte[] bytesWithStringCounts(JsonNode document) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json =
        new JsonGeneratorDelegate(MAPPER.createGenerator(bytes), false) {
          @Override
          public void writeNumber(long number) throws IOException {
            writeString(Long.toString(number));
          }

          @Override
          public void writeNumber(BigDecimal number) throws IOException {
            JsonStreamContext field = getOutputContext();
            // An included metric may be named "score".
            if ("score".equals(field.getCurrentName())
                && !"included".equals(field.getParent().getCurrentName())) {
              super.writeNumber(number);
            } else {
              writeString(number.toPlainString());
            }
          }
        }) {
      MAPPER.writeTree(json, document);
    } catch (IOException impossible) {
      throw new UncheckedIOException("cannot serialize a JSON tree", impossible);
    }
    return bytes.toByteArray();
  }

  public static JsonNode text(String text) {
    return TextNode.valueOf(text);
  }
}
