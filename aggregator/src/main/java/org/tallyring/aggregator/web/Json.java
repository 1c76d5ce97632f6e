package org.tallyring.aggregator.web;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.Timestamp;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** JSON as this API writes and reads it. */
final class Json {

  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          // Of two values under one name one would be ignored in silence.
          .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_INTEGER_FOR_INTS)
          .build();

  private Json() {}

  static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  /** A document of maps and lists. Lists, which hold its bulk, are not copied. */
  static ObjectNode of(Map<?, ?> document) {
    ObjectNode object = object();
    document.forEach(
        (name, value) -> {
          if (value instanceof Map<?, ?> nested) {
            object.set(name.toString(), of(nested));
          } else {
            object.putPOJO(name.toString(), value);
          }
        });
    return object;
  }

  /**
   * Reads a document.
   *
   * @throws IOException if it is not well-formed
   */
  static JsonNode read(byte[] document) throws IOException {
    return MAPPER.readTree(PercentDecoder.text(document));
  }

  /**
   * Reads documents that follow each other, such as one a line.
   *
   * @throws IOException if one is not well-formed
   */
  static List<JsonNode> readAll(byte[] documents) throws IOException {
    ObjectReader reader = MAPPER.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    List<JsonNode> all = new ArrayList<>();
    try (JsonParser parser = MAPPER.createParser(PercentDecoder.text(documents))) {
      while (parser.nextToken() != null) {
        all.add(reader.readTree(parser));
      }
    }
    return all;
  }

  static HttpResponse response(HttpStatus status, JsonNode document) {
    return HttpResponse.of(status, MediaType.JSON_UTF_8, HttpData.wrap(bytes(document)));
  }

  static byte[] bytes(JsonNode document) {
    try {
      return MAPPER.writeValueAsBytes(document);
    } catch (JsonProcessingException impossible) {
      throw new UncheckedIOException("a tree in memory could not be written", impossible);
    }
  }

  /** The same, with every whole number of 64 bits as a text. Ranks and the like have 32. */
  static byte[] bytesWithTexts(JsonNode document) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json =
        new JsonGeneratorDelegate(MAPPER.createGenerator(bytes), false) {
          @Override
          public void writeNumber(long number) throws IOException {
            writeString(Long.toString(number));
          }
        }) {
      MAPPER.writeTree(json, document);
    } catch (IOException impossible) {
      throw new UncheckedIOException("a tree in memory could not be written", impossible);
    }
    return bytes.toByteArray();
  }

  static JsonNode text(String text) {
    return TextNode.valueOf(text);
  }

  /** A moment; null if it is absent. */
  static void time(ObjectNode document, String name, boolean present, Timestamp time) {
    if (present) {
      document.put(name, Instant.ofEpochSecond(time.getSeconds(), time.getNanos()).toString());
    } else {
      document.putNull(name);
    }
  }
}
