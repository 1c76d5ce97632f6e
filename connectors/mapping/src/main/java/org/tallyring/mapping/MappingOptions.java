package org.tallyring.mapping;

import com.google.common.collect.ImmutableList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.NameRules;

/**
 * Parses the options that map columns. The command line and REST have the same ones: the parameter
 * {@code event_id} is the option {@code --event-id}.
 */
public final class MappingOptions {

  /** The names of the options, as REST parameters. */
  public static final ImmutableList<String> NAMES =
      ImmutableList.of(
          "key",
          "metric",
          "metric_column",
          "delta",
          "amount",
          "sample_weight",
          "time",
          "user",
          "event_id",
          "label",
          "where",
          "changes",
          "decimal_mark",
          "null",
          "default");

  private final Map<String, List<String>> values;
  private final UnaryOperator<String> spelling;

  private MappingOptions(Map<String, List<String>> values, UnaryOperator<String> spelling) {
    this.values = values;
    this.spelling = spelling;
  }

  /**
   * Parses the options.
   *
   * @param values by name; other names are ignored
   * @param spelling gives a name as the user wrote it, for messages
   * @throws MappingException if they are invalid
   */
  public static InputColumns parse(
      Map<String, List<String>> values, UnaryOperator<String> spelling) {
    return new MappingOptions(values, spelling).columns();
  }

  private InputColumns columns() {
    if (all("time").size() > 2) {
      throw new MappingException(
          spelling.apply("time")
              + " is given "
              + all("time").size()
              + " times; give it once, or twice for separate date and time columns");
    }
    for (String other : List.of("metric", "metric_column", "delta")) {
      if (!all("amount").isEmpty() && !all(other).isEmpty()) {
        throw new MappingException(
            spelling.apply("amount") + " cannot be used with " + spelling.apply(other));
      }
    }
    if (!all("changes").isEmpty() && !all("changes").equals(List.of("debezium"))) {
      throw new MappingException(spelling.apply("changes"), all("changes").get(0), "debezium");
    }
    List<RowCondition> where =
        all("where").stream()
            .map(text ->
                RowCondition.parse(spelling.apply("where"), text).withDefaultMark(decimalMark()))
            .toList();
    boolean isCatalog = !all("attribute").isEmpty();
    InputColumns columns =
        new InputColumns(
            all("key").stream().map(text -> named(spelling.apply("key"), text)).toList(),
            column("time", 0),
            column("time", 1),
            column("metric_column", 0),
            column("delta", 0),
            column("event_id", 0),
            column("user", 0),
            isCatalog ? attributes() : labels(),
            new RowOptions(where, List.of(), null, false, false, false),
            amounts(),
            !all("changes").isEmpty(),
            decimalMark(),
            nulls(),
            isCatalog);
    for (String value : all("default")) {
      columns = withDefault(columns, value);
    }
    return columns;
  }

  private AmountColumns amounts() {
    AmountColumns amounts = AmountColumns.parse(spelling.apply("amount"), all("amount"));
    if (all("sample_weight").isEmpty()) {
      return amounts;
    }
    if (amounts.isEmpty() || !all("changes").isEmpty()) {
      throw new MappingException(
          "%s needs %s, whose value can be just a metric, and cannot be used with %s"
              .formatted(
                  spelling.apply("sample_weight"),
                  spelling.apply("amount"),
                  spelling.apply("changes")));
    }
    return amounts.withWeight(spelling.apply("sample_weight"), all("sample_weight").get(0));
  }

  private @Nullable DecimalMark decimalMark() {
    String given = String.join(", ", all("decimal_mark"));
    return switch (given) {
      case "" -> null;
      case "point" -> DecimalMark.POINT;
      case "comma" -> DecimalMark.COMMA;
      default ->
          throw new MappingException(spelling.apply("decimal_mark"), given, "point or comma");
    };
  }

  private Set<String> nulls() {
    if (all("null").stream().anyMatch(String::isBlank)) {
      throw new MappingException(spelling.apply("null"), "empty", "a word, such as N/A");
    }
    return all("null").stream().map(String::strip).collect(Collectors.toUnmodifiableSet());
  }

  private InputColumns withDefault(InputColumns columns, String value) {
    String option = spelling.apply("default");
    String[] parts = value.split("=", 2);
    List<String> names = columns.given().stream().map(ColumnRef::text).distinct().toList();
    ColumnRef target = new ColumnRef(option, parts[0]);
    if (parts.length < 2 || parts[1].isBlank() || !target.isNamedIn(names)) {
      throw new MappingException(
          option, value, "COLUMN=VALUE, with one of the mapped columns " + ColumnRef.list(names));
    }
    String name = names.get(target.positionIn(names));
    return columns.spelled(column -> {
      if (!column.text().equals(name)) {
        return column;
      }
      if (column.fallback() != null || column.equals(columns.eventId())) {
        throw new MappingException(
            option, value, "one default per column, and none for the event id");
      }
      if (parts[1].equals("now")
          && (column.equals(columns.time()) || column.equals(columns.clock()))) {
        // A change event could not subtract its old row from the windows in which that counted.
        if (columns.clock() != null || columns.changes()) {
          throw new MappingException(
              "%s %s cannot be used with %s or with separate date and time columns"
                  .formatted(option, value, spelling.apply("changes")));
        }
        return new ColumnRef(column.option(), name, "");
      }
      return new ColumnRef(
          column.option(),
          name,
          columns.numbers().contains(column)
              ? defaultNumber(target, parts[1], columns.decimalMark())
              : parts[1]);
    });
  }

  /** A default neither follows nor determines the decimal mark of a file. */
  private static String defaultNumber(ColumnRef column, String text, @Nullable DecimalMark mark) {
    Quantity number = Quantity.parse(text);
    if (number == null) {
      throw new MappingException(column.option(), column.text() + "=" + text, "a number");
    }
    if (number.isAmbiguous() && mark == null) {
      throw new MappingException(
          column.option() + ": " + NumberReader.ambiguity(column, text, number));
    }
    return Quantity.typed((mark == null ? number.value() : number.with(mark)).toString());
  }

  private List<String> all(String name) {
    return values.getOrDefault(name, List.of());
  }

  private @Nullable ColumnRef column(String name, int index) {
    return index < all(name).size() ? named(spelling.apply(name), all(name).get(index)) : null;
  }

  private static ColumnRef named(String option, String text) {
    if (text.isEmpty()) {
      throw new MappingException(option, "empty", "a column's name, or its number from 1");
    }
    return new ColumnRef(option, text);
  }

  private Map<String, ColumnRef> labels() {
    Map<String, ColumnRef> labels = new TreeMap<>();
    forEachNamed("label", labels::put);
    return labels;
  }

  /** The columns of a catalog, which only the command line reads. */
  private Map<String, ColumnRef> attributes() {
    Map<String, ColumnRef> cells = new TreeMap<>();
    forEachNamed(
        "attribute",
        (name, column) -> cells.put(AttributeParser.label(name, cells.size()), column));
    ColumnRef version = column("version_column", 0);
    if (version != null) {
      cells.put(AttributeParser.VERSION, version);
    }
    return cells;
  }

  /** Parses the values {@code NAME[=COL]} of an option. */
  private void forEachNamed(String option, BiConsumer<String, ColumnRef> consumer) {
    for (String value : all(option)) {
      String[] parts = value.split("=", 2);
      String violation = NameRules.violation(spelling.apply(option), parts[0]);
      if (violation != null) {
        throw new MappingException(violation);
      }
      consumer.accept(
          parts[0], named(spelling.apply(option) + " " + parts[0], parts[parts.length - 1]));
    }
  }
}
