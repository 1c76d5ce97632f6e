package org.tallyring.mapping;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.google.common.collect.Maps;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Extracts the rows of JSON objects, one object at a time. Not thread-safe. */
public interface JsonEvents {

  /**
   * A lenient parser: Python writes NaN for empty values, even in unused columns, and manually
   * edited files have comments and trailing commas.
   */
  JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .enable(JsonReadFeature.ALLOW_YAML_COMMENTS)
          .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
          .build();

  /** Counts the snapshot with which a table's events start in the input, whatever its id. */
  String ANY_SNAPSHOT = "any";

  /**
   * Creates a reader that rejects an object without one of the columns, except labels and the user.
   *
   * @throws MappingException if the mapping has no key
   */
  static JsonEvents of(InputColumns columns) {
    return of(columns, ANY_SNAPSHOT);
  }

  /**
   * Creates a reader for one request, which cannot know the events of earlier requests.
   *
   * @param firstSnapshot the id of the only Debezium snapshot to count; empty for none
   */
  static JsonEvents of(InputColumns columns, String firstSnapshot) {
    if (columns.keys().isEmpty()) {
      throw new MappingException("--key: missing (expected: the column of the key)");
    }
    JsonObjectReader reader = new JsonObjectReader(columns);
    return columns.changes() ? new ChangeEvents(columns, reader, firstSnapshot) : reader;
  }

  /** Selects the entries of {@link RowHandler#state} that have the first snapshot of a table. */
  static Map<String, String> firstSnapshots(Map<String, String> state) {
    return Maps.filterKeys(state, key -> !key.startsWith(KeyOnlyDetector.HAS_WHOLE_ROWS));
  }

  /**
   * Reads the rest of an object after its start token.
   *
   * @return the violation, or null if {@link #emit} may be called
   */
  @Nullable String read(JsonParser parser) throws IOException;

  /**
   * Passes the rows of the last object to a handler.
   *
   * @throws MappingException if it is a change event that the mapping would count wrongly
   */
  void emit(long line, RowHandler handler);

  /** Describes a JSON syntax error for a message. */
  static String violation(JsonProcessingException malformed) {
    return isTruncatedInput(malformed)
        ? "truncated inside a string, an object or an array"
        : malformed.getOriginalMessage();
  }

  /**
   * Whether the input ended prematurely. Between array elements, Jackson has no specific exception
   * for that.
   */
  static boolean isTruncatedInput(JsonProcessingException malformed) {
    return malformed instanceof JsonEOFException
        || malformed.getOriginalMessage().startsWith("Unexpected end-of-input");
  }
}
