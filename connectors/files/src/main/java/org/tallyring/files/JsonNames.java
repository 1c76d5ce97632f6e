package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.JsonEvents;

/**
 * Resolves column names against the fields of a file's first JSON objects, tolerating differences
 * in case, whitespace, {@code _} and {@code -}.
 */
final class JsonNames {

  private static final int MAX_NAMES = 1_000;
  private static final int MAX_DEPTH = 20;

  private final Set<String> names = new LinkedHashSet<>();

  private JsonNames() {}

  /**
   * Returns the columns with the fields' exact names. A column that no object has is unchanged,
   * because it may appear later. Only the key is required.
   *
   * @throws ConnectorException if there are objects and none has the key
   */
  static InputColumns resolve(InputColumns columns, Reader start) throws IOException {
    if (columns.changes()) {
      // The columns name the fields of rows, which are nested in the events.
      return columns;
    }
    JsonNames found = new JsonNames();
    try (JsonParser parser = JsonEvents.JSON.createParser(start)) {
      found.collect(parser);
    }
    List<String> names = new ArrayList<>(found.names);
    if (!names.isEmpty() && columns.keys().isEmpty()) {
      // Throws the error that lists the names.
      Positions.of(columns, names);
    }
    for (ColumnRef key : columns.keys()) {
      boolean isOptional = key.fallback() != null && columns.keys().size() > 1;
      if (!names.isEmpty() && !key.isNamedIn(names) && !isOptional) {
        Positions.of(columns, names);
        throw ConnectorException.invalid("--key", key.text(), "one of " + ColumnRef.list(names));
      }
    }
    return columns.spelled(column ->
        column.isNamedIn(names)
            ? new ColumnRef(column.option(), names.get(column.positionIn(names)), column.fallback())
            : column);
  }

  /** Collects names up to the first error, because the head of a file may end anywhere. */
  private void collect(JsonParser parser) {
    try {
      JsonToken token = parser.nextToken();
      while (token != null && names.size() < MAX_NAMES) {
        if (token == JsonToken.START_OBJECT) {
          collect(parser, "", 0);
        }
        token = parser.nextToken();
      }
    } catch (IOException e) {
      // The import reports the error when it reads the rows.
      return;
    }
  }

  private void collect(JsonParser parser, String prefix, int depth) throws IOException {
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String path = prefix + parser.currentName();
      parser.nextToken();
      collectValue(parser, path, depth);
    }
  }

  /** Collects the paths in a value. A path passes through arrays. */
  private void collectValue(JsonParser parser, String path, int depth) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT && depth < MAX_DEPTH) {
      collect(parser, path + ".", depth + 1);
    } else if (token == JsonToken.START_ARRAY && depth < MAX_DEPTH) {
      boolean empty = true;
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        empty = false;
        collectValue(parser, path, depth + 1);
      }
      if (empty) {
        names.add(path);
      }
    } else {
      names.add(path);
      parser.skipChildren();
    }
  }
}
