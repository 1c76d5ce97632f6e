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
 * Finds the fields that columns name in the first objects of a file, also where only letter case,
 * blanks, {@code _} or {@code -} differ.
 */
final class JsonNames {

  private static final int MAX_NAMES = 1_000;
  private static final int MAX_DEPTH = 20;

  private final Set<String> names = new LinkedHashSet<>();

  private JsonNames() {}

  /**
   * The columns with the names that the fields have. A column that no object has stays as it is, as
   * it may come later; only the key has to be there.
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

  /** Reads as far as it goes: the start of a file may end anywhere. */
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
      // Whatever is wrong is told when the rows are read.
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

  /** Finds the names in a field, which may be a list of objects: a path leads through it. */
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
