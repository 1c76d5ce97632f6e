package org.tallyring.mapping;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.collect.Iterables;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Extracts rows from a JSON object. A column is a field name; {@code a.b} is field {@code b} of the
 * object {@code a}, unless a field has that dotted name. Numbers are read as strings, so that long
 * ids do not lose precision in a double.
 *
 * <p>If a path passes through an array, each element is a row that inherits the enclosing fields.
 * For example, an order yields one row per item. Not thread-safe.
 */
final class JsonObjectReader implements JsonEvents {

  private static final int KEY = 0;
  private static final int TIME = 1;
  private static final int CLOCK = 2;
  private static final int METRIC = 3;
  private static final int DELTA = 4;
  private static final int EVENT_ID = 5;
  private static final int USER = 6;

  /** Bounds the array elements of one object, which are buffered in memory. */
  static final int MAX_ELEMENTS = 100_000;

  /**
   * The index of the first label. The columns of conditions, of further key parts and of amounts
   * follow the labels.
   */
  private static final int FIRST_LABEL = 7;

  private static final Pattern TIMESTAMP_WITH_EXPONENT =
      Pattern.compile("\\d\\.\\d{1,20}[eE]\\+?1?\\d");

  /** The field path of each column; null if the column is not given. */
  private final @Nullable String[] names;

  private final @Nullable String[] values;
  private final List<String> labels;
  private final List<RowCondition> conditions;

  /** An element of the innermost array, or of an outer one if the array in it is empty. */
  private static final class Element {
    final @Nullable String[] values;
    final int depth;
    final boolean hasEmptyArray;

    /** The depth of the outermost element that this is the first row of. */
    int beginsAt;

    Element(@Nullable String[] values, int depth, boolean hasEmptyArray) {
      this.values = values;
      this.depth = depth;
      this.hasEmptyArray = hasEmptyArray;
    }
  }

  /** Buffered until the enclosing fields are known. */
  private final List<Element> elements = new ArrayList<>();

  private int arrayCount;

  /** The paths of the arrays that were read, outermost first. */
  private final List<String> arrays = new ArrayList<>();

  private final Map<List<String>, ListAmounts> amountsByArrays = new HashMap<>();
  private final InputColumns columns;
  private final @Nullable ColumnRef[] refs;

  private final int firstCondition;
  private final int secondKey;
  private final int firstOperand;
  private final boolean expectsChanges;

  /** The fields by which Debezium marks a change event, as far as the last object has them. */
  private String operation = "";

  private boolean hasRowImages;

  JsonObjectReader(InputColumns columns) {
    expectsChanges = columns.changes();
    labels = List.copyOf(columns.labels().keySet());
    conditions = columns.rows().where();
    firstCondition = FIRST_LABEL + labels.size();
    secondKey = firstCondition + conditions.size();
    firstOperand = secondKey + columns.keys().size() - 1;

    this.columns = columns;
    List<@Nullable ColumnRef> all =
        new ArrayList<>(
            Arrays.asList(
                columns.keys().get(0),
                columns.time(),
                columns.clock(),
                columns.metric(),
                columns.delta(),
                columns.eventId(),
                columns.user()));
    all.addAll(columns.labels().values());
    conditions.forEach(condition -> all.add(condition.column()));
    all.addAll(columns.keys().subList(1, columns.keys().size()));
    all.addAll(columns.amounts().operands());
    refs = all.toArray(new ColumnRef[0]);
    names =
        all.stream().map(column -> column == null ? null : column.text()).toArray(String[]::new);
    values = new @Nullable String[names.length];
  }

  @Override
  public @Nullable String read(JsonParser parser) throws IOException {
    operation = "";
    hasRowImages = false;
    Arrays.fill(values, null);
    elements.clear();
    arrays.clear();
    arrayCount = 0;
    return readFields(parser, "");
  }

  @Override
  public void emit(long line, RowHandler handler) {
    emit(line, handler, /* retracts= */ false, /* identity= */ null);
  }

  /**
   * Passes on the rows of the last object, which may take back those of an earlier one.
   *
   * @param identity that of a change event, which the event ids of its rows start with
   */
  void emit(long line, RowHandler handler, boolean retracts, @Nullable String identity) {
    if (arrayCount == 0) {
      values[EVENT_ID] = identity == null ? values[EVENT_ID] : identity + values[EVENT_ID];
      emitRow(line, handler, values, retracts, null);
      return;
    }
    ListAmounts list =
        amountsByArrays.computeIfAbsent(
            List.copyOf(arrays),
            absent -> new ListAmounts(columns, column -> depth(column.text())));
    elements.removeIf(element -> element.hasEmptyArray && !list.isEvent(element.depth));
    if (list.begin(elements.size()) == 0) {
      handler.leftOut(line);
    } else if (elements.isEmpty()) {
      // The row omits the amounts of the elements, so their operands are not missing.
      @Nullable String[] row =
          Arrays.stream(names)
              .map(name -> name != null && depth(name) > 0 ? "0" : null)
              .toArray(String[]::new);
      Arrays.fill(row, FIRST_LABEL, secondKey, null);
      elements.add(new Element(row, 0, true));
    }
    int ordinal = 0;
    for (Element each : elements) {
      @Nullable String[] element = each.values;
      list.beginElement(each.beginsAt);
      inheritEnclosingFields(element);
      element[EVENT_ID] =
          identity != null
              ? identity + element[EVENT_ID] + "#" + ++ordinal
              : list.eventId(
                  secondKey == firstOperand ? element[KEY] : RawRow.join(keyParts(element)),
                  element[EVENT_ID]);
      emitRow(line, handler, element, retracts, list);
    }
  }

  /** The number of arrays that a path is in. */
  private int depth(String path) {
    return (int)
        arrays.stream().filter(array -> path.equals(array) || path.startsWith(array + ".")).count();
  }

  private List<String> keyParts(@Nullable String[] row) {
    List<String> parts = new ArrayList<>(columns.keys().size());
    for (ColumnRef column : columns.keys()) {
      String part = row[parts.isEmpty() ? KEY : secondKey + parts.size() - 1];
      parts.add(column.orDefault(Objects.requireNonNullElse(part, "")));
    }
    return parts;
  }

  private static boolean isEmpty(@Nullable String value) {
    return value == null || value.isEmpty();
  }

  private void emitRow(
      long line,
      RowHandler handler,
      @Nullable String[] row,
      boolean retracts,
      @Nullable ListAmounts list) {
    // Conditions come first, because objects of other kinds need not have the columns.
    if (!columns
        .rows()
        .admits(line, i -> Objects.requireNonNullElse(row[firstCondition + i], ""), handler)) {
      return;
    }
    List<String> key = keyParts(row);
    if (hasRowImages && !expectsChanges && (operation.equals("u") || operation.equals("d"))) {
      throw new MappingException(
          "record "
              + line
              + " is "
              + (operation.equals("u") ? "an update" : "a delete")
              + " from Debezium, and would count as a new row. Add --changes debezium, or count only inserts with --where op=c");
    }
    for (int i = 0; i < names.length; i++) {
      ColumnRef column = refs[i];
      if (column != null && column.fallback() != null) {
        row[i] = column.orDefault(Objects.requireNonNullElse(row[i], ""));
      }
      if (retracts
          && operation.equals("u")
          && "".equals(row[i])
          && ((i == KEY && RawRow.join(key).isEmpty()) || i == METRIC || i == TIME)) {
        // The old row was rejected when it was added.
        handler.leftOut(line);
        return;
      }
      if (column != null && row[i] == null && (i < USER || i >= secondKey)) {
        handler.rejected(line, reasonOf(i), missing(i, column));
        return;
      }
      if (column != null && row[i] == null && !columns.isCatalog()) {
        row[i] = "";
      }
    }
    var amounts =
        new RawRow.Amounts(
            row[METRIC],
            row[DELTA],
            firstOperand == names.length
                ? List.of()
                : Arrays.stream(row, firstOperand, names.length).map(String::valueOf).toList(),
            list == null ? Set.of() : list.nextOmitted(line),
            retracts);
    if (key.size() == 1 && key.get(0).isEmpty()) {
      // The parser would reject it too, but does not know the field.
      handler.rejected(line, reasonOf(KEY), missing(KEY, columns.keys().get(0)));
      return;
    }
    if (retracts && !isEmpty(row[EVENT_ID])) {
      row[EVENT_ID] += "-";
    }
    Map<String, String> rowLabels = labels.isEmpty() ? Map.of() : new TreeMap<>();
    for (int i = 0; i < labels.size(); i++) {
      String cell = row[FIRST_LABEL + i];
      if (cell != null) {
        rowLabels.put(labels.get(i), cell);
      }
    }
    String time =
        row[TIME] == null || row[CLOCK] == null ? row[TIME] : row[TIME] + " " + row[CLOCK];
    handler.row(new RawRow(line, key, time, amounts, row[EVENT_ID], row[USER], rowLabels));
  }

  private String missing(int index, ColumnRef column) {
    String advice =
        index == DELTA || index >= firstOperand ? NumberReader.defaultAdvice(column) : "";
    if (index == KEY) {
      advice =
          "; count such rows with --default %1$s=none, or skip them with --where %1$s!="
              .formatted(column.text());
    } else if (index == TIME && columns.clock() == null && !expectsChanges) {
      advice = "; to count such rows on arrival, add --default " + column.text() + "=now";
    }
    return column.text() + ": missing (expected: a string or a number" + advice + ")";
  }

  private ErrorReason reasonOf(int column) {
    return switch (column) {
      case TIME, CLOCK -> ErrorReason.ERROR_REASON_BAD_EVENT_TIME;
      case METRIC -> ErrorReason.ERROR_REASON_BAD_NAME;
      case EVENT_ID -> ErrorReason.ERROR_REASON_BAD_EVENT_ID;
      default ->
          column == DELTA || column >= firstOperand
              ? ErrorReason.ERROR_REASON_BAD_DELTA
              : ErrorReason.ERROR_REASON_BAD_KEY;
    };
  }

  /** Reads the remaining fields of an object. {@code prefix} is its path, with a trailing dot. */
  private @Nullable String readFields(JsonParser parser, String prefix) throws IOException {
    String violation = null;
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String path = prefix.isEmpty() ? parser.currentName() : prefix + parser.currentName();
      parser.nextToken();
      noteChangeField(path, parser);
      String inner = readValue(parser, path);
      violation = violation == null ? inner : violation;
    }
    return violation;
  }

  private void noteChangeField(String path, JsonParser parser) throws IOException {
    switch (path) {
      case "op", "payload.op" -> operation = parser.getText();
      case "before", "payload.before" -> hasRowImages = true;
      case "__op", "payload.__op" -> {
        operation = parser.getText();
        hasRowImages = true;
      }
      default -> {}
    }
  }

  private @Nullable String readValue(JsonParser parser, String path) throws IOException {
    JsonToken token = parser.currentToken();
    boolean name = isName(path);
    if (token == JsonToken.VALUE_NULL && columns.isCatalog()) {
      // Unlike a missing field, it removes an attribute.
      within(path, FIRST_LABEL, firstCondition).forEach(i -> values[i] = "");
      return null;
    }
    if (token.isScalarValue()) {
      if (name) {
        // A database's NULL is an empty cell, not a missing column.
        String empty = expectsChanges ? "" : null;
        set(
            path,
            token == JsonToken.VALUE_NULL ? empty : columns.withoutNull(parser.getText()),
            token == JsonToken.VALUE_NUMBER_FLOAT);
      }
      return null;
    }
    boolean prefix = isPrefix(path);
    if (token == JsonToken.START_OBJECT && prefix) {
      return readFields(parser, path + ".");
    }
    if (token == JsonToken.START_ARRAY && (name || prefix)) {
      boolean isValue =
          columns.isCatalog()
              && columns.keys().stream().noneMatch(key -> isWithin(key.text(), path));
      return isValue ? readList(parser, path) : readArray(parser, path);
    }
    parser.skipChildren();
    return name
        ? path
            + ": an object (expected: a string or a number; select one of its fields with "
            + path
            + ".NAME)"
        : null;
  }

  /** Reads an array of a catalog that has no key, as the value of each attribute in it. */
  private @Nullable String readList(JsonParser parser, String path) throws IOException {
    if (within(path, firstCondition, secondKey).findAny().isPresent()) {
      parser.skipChildren();
      return path + ": a list (expected: a single value, because a condition reads it)";
    }
    Map<Integer, List<String>> lists = new HashMap<>();
    within(path, FIRST_LABEL, firstCondition).forEach(i -> lists.put(i, new ArrayList<>()));
    String violation = null;
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      String inner = readValue(parser, path);
      violation = violation == null ? inner : violation;
      lists.forEach((i, list) -> {
        String element = values[i];
        if (element != null && !element.isEmpty() && list.size() < MAX_ELEMENTS) {
          list.addAll(ListCell.elements(element));
        }
      });
      clear(path);
    }
    lists.forEach((i, list) -> values[i] = ListCell.of(list));
    return violation;
  }

  /** The indexes from {@code start} until {@code end} of the columns at or below a path. */
  private IntStream within(String path, int start, int end) {
    return IntStream.range(start, end).filter(i -> isWithin(names[i], path));
  }

  private static boolean isWithin(@Nullable String name, String path) {
    return name != null && (name.equals(path) || name.startsWith(path + "."));
  }

  private @Nullable String readArray(JsonParser parser, String path) throws IOException {
    if (depth(path) < arrays.size()) {
      parser.skipChildren();
      return path
          + ": a second array next to "
          + Iterables.getLast(arrays)
          + " (expected: columns from one array only)";
    }
    if (!arrays.contains(path)) {
      arrays.add(path);
    }
    arrayCount++;
    String violation = null;
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      String inner;
      int before = arrayCount;
      int first = elements.size();
      if (parser.currentToken() == JsonToken.START_ARRAY) {
        parser.skipChildren();
        inner = path + ": a nested array (expected: strings, numbers or objects)";
      } else {
        inner = readValue(parser, path);
      }
      if (elements.size() == first) {
        elements.add(new Element(values.clone(), depth(path), arrayCount > before));
      }
      if (elements.size() > first) {
        elements.get(first).beginsAt = depth(path);
        elements
            .subList(first, elements.size())
            .forEach(element -> inheritEnclosingFields(element.values));
      }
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

  /** Fills an element's missing values from the enclosing fields. */
  private void inheritEnclosingFields(@Nullable String[] element) {
    for (int i = 0; i < values.length; i++) {
      element[i] = element[i] == null ? values[i] : element[i];
    }
  }

  /** Clears the values of an element before the next one is read. */
  private void clear(String path) {
    for (int i = 0; i < names.length; i++) {
      if (isWithin(names[i], path)) {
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

  private void set(String path, @Nullable String value, boolean isDecimal) {
    for (int i = 0; i < names.length; i++) {
      if (path.equals(names[i])) {
        values[i] = value != null && isDecimal ? decimal(i, value) : value;
      }
    }
  }

  private String decimal(int column, String number) {
    if (column == TIME && TIMESTAMP_WITH_EXPONENT.matcher(number).matches()) {
      return new BigDecimal(number).toPlainString();
    }
    boolean isCompared =
        column >= firstCondition
            && column < secondKey
            && conditions.get(column - firstCondition).isNumeric();
    return isCompared || column == DELTA || column >= firstOperand
        ? Quantity.typed(number)
        : number;
  }
}
