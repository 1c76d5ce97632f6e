package org.tallyring.cli.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes a JSON document on a line of its own. */
public final class JsonLine {

  private static final JsonFactory FACTORY = new JsonFactory();

  private JsonLine() {}

  /** Writes the fields of the document's root object. */
  public interface Content {
    void write(JsonGenerator json) throws IOException;
  }

  /** Writes a document of maps, lists and scalars. */
  public static void print(PrintWriter out, Map<?, ?> document) {
    print(out, json -> writeFields(json, document));
  }

  /** Writes an object with the fields that {@code fields} writes. */
  public static void print(PrintWriter out, Content fields) {
    try (JsonGenerator json =
        FACTORY.createGenerator(out).disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      // Not expected, because a PrintWriter swallows I/O errors.
      throw new UncheckedIOException(e);
    }
    out.println();
    out.flush();
  }

  /** Writes the entries of a document of maps, lists and scalars as fields of the open object. */
  public static void writeFields(JsonGenerator json, Map<?, ?> fields) throws IOException {
    for (Map.Entry<?, ?> field : fields.entrySet()) {
      json.writeFieldName(String.valueOf(field.getKey()));
      writeValue(json, field.getValue());
    }
  }

  private static void writeValue(JsonGenerator json, @Nullable Object value) throws IOException {
    if (value instanceof Map<?, ?> fields) {
      json.writeStartObject();
      writeFields(json, fields);
      json.writeEndObject();
    } else if (value instanceof List<?> elements) {
      json.writeStartArray();
      for (Object element : elements) {
        writeValue(json, element);
      }
      json.writeEndArray();
    } else {
      // Without a codec this writes null, strings, numbers and booleans, and needs no databind.
      json.writeObject(value);
    }
  }
}
