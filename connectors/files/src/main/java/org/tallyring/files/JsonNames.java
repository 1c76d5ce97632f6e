package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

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
   * @throws CliException if there are objects and none has the key
   */
  static Columns resolve(Columns columns, Reader start) throws IOException {
    JsonNames found = new JsonNames();
    try (JsonParser parser = JsonObjectReader.JSON.createParser(start)) {
      found.collect(parser);
    }
    List<String> names = new ArrayList<>(found.names);
    ColumnRef key = columns.key();
    if (!names.isEmpty() && (key == null || !key.isNamedIn(names))) {
      Positions.of(columns, names);
      throw CliException.usage(
          "--key",
          String.valueOf(key == null ? null : key.text()),
          "one of " + ColumnRef.list(names));
    }
    Map<String, ColumnRef> labels = new TreeMap<>();
    columns
        .labels()
        .forEach(
            (label, column) ->
                labels.put(label, Objects.requireNonNullElse(resolve(column, names), column)));
    return new Columns(
        resolve(key, names),
        resolve(columns.time(), names),
        resolve(columns.clock(), names),
        resolve(columns.metric(), names),
        resolve(columns.delta(), names),
        resolve(columns.eventId(), names),
        resolve(columns.user(), names),
        labels,
        columns
            .rows()
            .withConditionColumns(
                column -> Objects.requireNonNullElse(resolve(column, names), column)));
  }

  private static @Nullable ColumnRef resolve(@Nullable ColumnRef column, List<String> names) {
    return column == null || !column.isNamedIn(names)
        ? column
        : new ColumnRef(column.option(), names.get(column.positionIn(names)));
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
