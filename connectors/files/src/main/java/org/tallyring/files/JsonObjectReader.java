package org.tallyring.files;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the columns of a row in a JSON object. A column is a field's name; {@code a.b} is field
 * {@code b} of the object {@code a}, unless there is a field with a dot in its name. Numbers are
 * taken as they are written, so that long ids do not pass through a double.
 *
 * <p>Where a path leads through a list, each element is a row, and has the fields around the list
 * too: an order is a row for each of its items. Not thread-safe.
 */
final class JsonObjectReader {

  /**
   * Python writes NaN where a column that nobody asked for is empty, and people add comments and
   * leave commas behind the last field.
   */
  static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .enable(JsonReadFeature.ALLOW_YAML_COMMENTS)
          .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
          .build();

  private static final int KEY = 0;
  private static final int TIME = 1;
  private static final int CLOCK = 2;
  private static final int METRIC = 3;
  private static final int DELTA = 4;
  private static final int EVENT_ID = 5;
  private static final int USER = 6;

  /** Elements of one object are held in memory. */
  static final int MAX_ELEMENTS = 100_000;

  /** The labels come next, and then the columns of conditions. */
  private static final int FIRST_LABEL = 7;

  /** The names of the columns; null where there is no such column. */
  private final @Nullable String[] names;

  private final @Nullable String[] values;
  private final List<String> labels;
  private final List<RowCondition> conditions;

  /** What the elements of lists have; they are held until the fields around them are known. */
  private final List<@Nullable String[]> elements = new ArrayList<>();

  /** The innermost list that was read; empty if there was none. */
  private String list = "";

  private int lists;

  JsonObjectReader(Columns columns) {
    if (columns.key() == null) {
      Positions.of(columns, null);
    }
    labels = List.copyOf(columns.labels().keySet());
    conditions = columns.rows().where();
    names = new @Nullable String[FIRST_LABEL + labels.size() + conditions.size()];
    values = new @Nullable String[names.length];
    names[KEY] = name(columns.key());
    names[TIME] = name(columns.time());
    names[CLOCK] = name(columns.clock());
    names[METRIC] = name(columns.metric());
    names[DELTA] = name(columns.delta());
    names[EVENT_ID] = name(columns.eventId());
    names[USER] = name(columns.user());
    for (int i = 0; i < labels.size(); i++) {
      names[FIRST_LABEL + i] = name(columns.labels().get(labels.get(i)));
    }
    for (int i = 0; i < conditions.size(); i++) {
      names[FIRST_LABEL + labels.size() + i] = name(conditions.get(i).column());
    }
  }

  private static @Nullable String name(@Nullable ColumnRef column) {
    return column == null ? null : column.text();
  }

  /** What is wrong with a text that is not JSON, for messages. */
  static String violation(JsonProcessingException malformed) {
    return isCutOff(malformed)
        ? "truncated inside a string, an object or an array"
        : malformed.getOriginalMessage();
  }

  /** Whether a text ends too early. Between elements of a list this has no exception of its own. */
  static boolean isCutOff(JsonProcessingException malformed) {
    return malformed instanceof JsonEOFException
        || malformed.getOriginalMessage().startsWith("Unexpected end-of-input");
  }

  /**
   * Reads an object whose beginning was read, to its end.
   *
   * @return what is wrong with it; null if {@link #hand} can tell of it
   */
  @Nullable String read(JsonParser parser) throws IOException {
    Arrays.fill(values, null);
    elements.clear();
    list = "";
    lists = 0;
    return readFields(parser, "");
  }

  /** How many rows the object has that was read last. */
  int rows() {
    return lists == 0 ? 1 : elements.size();
  }

  /** Tells {@code handler} about the rows of the object that was read last. */
  void hand(long line, RowHandler handler) {
    if (lists == 0) {
      handRow(line, handler, values);
    } else if (elements.isEmpty()) {
      handler.leftOut(line);
    }
    for (@Nullable String[] element : elements) {
      addOuter(element);
      handRow(line, handler, element);
    }
  }

  private void handRow(long line, RowHandler handler, @Nullable String[] row) {
    // Conditions come first, because objects of other kinds need not have the columns.
    for (int i = 0; i < conditions.size(); i++) {
      String value = row[FIRST_LABEL + labels.size() + i];
      if (!conditions.get(i).accepts(value == null ? "" : value)) {
        handler.skipped(line, conditions.get(i).option());
        return;
      }
    }
    for (int i = 0; i < names.length; i++) {
      if (names[i] != null && row[i] == null) {
        if (i < USER) {
          handler.rejected(line, names[i] + ": missing (expected: a string or a number)");
          return;
        }
        row[i] = "";
      }
    }
    if (!labels.isEmpty()) {
      Map<String, String> ofRow = new TreeMap<>();
      for (int i = 0; i < labels.size(); i++) {
        ofRow.put(labels.get(i), String.valueOf(row[FIRST_LABEL + i]));
      }
      handler.labels(ofRow);
    }
    String time = row[TIME];
    handler.row(
        line,
        String.valueOf(row[KEY]),
        time == null || names[CLOCK] == null ? time : time + " " + row[CLOCK],
        row[METRIC],
        row[DELTA],
        row[EVENT_ID],
        row[USER]);
  }

  /** Reads to the end of an object that was begun; {@code prefix} is its path, with its dot. */
  private @Nullable String readFields(JsonParser parser, String prefix) throws IOException {
    String violation = null;
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String path = prefix.isEmpty() ? parser.currentName() : prefix + parser.currentName();
      parser.nextToken();
      String inner = readValue(parser, path);
      violation = violation == null ? inner : violation;
    }
    return violation;
  }

  private @Nullable String readValue(JsonParser parser, String path) throws IOException {
    JsonToken token = parser.currentToken();
    boolean name = isName(path);
    if (token.isScalarValue()) {
      if (name) {
        set(path, token == JsonToken.VALUE_NULL ? null : parser.getText());
      }
      return null;
    }
    boolean prefix = isPrefix(path);
    if (token == JsonToken.START_OBJECT && prefix) {
      return readFields(parser, path + ".");
    }
    if (token == JsonToken.START_ARRAY && (name || prefix)) {
      return readList(parser, path);
    }
    parser.skipChildren();
    return name
        ? path
            + ": an object (expected: a string or a number; select one of its fields with "
            + path
            + ".NAME)"
        : null;
  }

  private @Nullable String readList(JsonParser parser, String path) throws IOException {
    if (!list.isEmpty() && !path.equals(list) && !path.startsWith(list + ".")) {
      parser.skipChildren();
      return path + ": a second array next to " + list + " (expected: columns from one array only)";
    }
    list = path;
    lists++;
    String violation = null;
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      String inner;
      int before = lists;
      int first = elements.size();
      if (parser.currentToken() == JsonToken.START_ARRAY) {
        parser.skipChildren();
        inner = path + ": a nested array (expected: strings, numbers or objects)";
      } else {
        inner = readValue(parser, path);
      }
      if (lists == before) {
        elements.add(values.clone());
      }
      elements.subList(first, elements.size()).forEach(this::addOuter);
      clear(path);
      if (elements.size() > MAX_ELEMENTS) {
        elements.clear();
        inner =
            path
                + ": more than "
                + MAX_ELEMENTS
                + " elements (expected: fewer, or a file with the array at the top level)";
      }
      violation = violation == null ? inner : violation;
    }
    return violation;
  }

  /** Gives an element what was read around its list. */
  private void addOuter(@Nullable String[] element) {
    for (int i = 0; i < values.length; i++) {
      element[i] = element[i] == null ? values[i] : element[i];
    }
  }

  /** Forgets what an element had, before the next one is read. */
  private void clear(String path) {
    for (int i = 0; i < names.length; i++) {
      String name = names[i];
      if (name != null && (name.equals(path) || name.startsWith(path + "."))) {
        values[i] = null;
      }
    }
  }

  private boolean isPrefix(String path) {
    for (String name : names) {
      if (name != null
          && name.length() > path.length()
          && name.startsWith(path)
          && name.charAt(path.length()) == '.') {
        return true;
      }
    }
    return false;
  }

  private boolean isName(String path) {
    for (String name : names) {
      if (path.equals(name)) {
        return true;
      }
    }
    return false;
  }

  private void set(String path, @Nullable String value) {
    for (int i = 0; i < names.length; i++) {
      if (path.equals(names[i])) {
        values[i] = value;
      }
    }
  }
}
