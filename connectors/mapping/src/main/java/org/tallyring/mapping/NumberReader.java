package org.tallyring.mapping;

import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;

/**
 * Reads the cells of {@link InputColumns#numbers} in one input, and resolves ambiguous ones such as
 * {@code 1.250}. Not thread-safe.
 *
 * <p>In change events, durations and forms such as {@code 1-}, {@code RM5} and {@code R 20} are not
 * numbers.
 */
public final class NumberReader {

  /** Debezium's default encoding of a decimal, which is unreadable without the event's schema. */
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]{2,40}==?");

  private static final String BASE64_ADVICE =
      ", not Base64; set Debezium's decimal.handling.mode=string";

  private static final Pattern DEBIT_OR_CREDIT =
      Pattern.compile("(?is)[CD]R\\.? ?\\d.*|.*\\d ?[CD]R\\.?");

  private static final Pattern SHORT_DURATION = Pattern.compile("\\d+:\\d\\d");
  private static final Pattern WORD = Pattern.compile("\\P{Nd}{1,40}");

  private final InputColumns columns;
  private final List<ColumnRef> numbers;
  private final Map<Integer, DecimalMark> detected;
  private final @Nullable Consumer<String> notes;
  private final Map<Integer, String> currencies = new HashMap<>();
  private @Nullable Consumer<String> onMixedCurrencies;
  private boolean sawComma;
  private boolean notedPoint;
  private boolean notedDuration;

  /** Creates a reader for messages, which must not affect each other. */
  NumberReader(InputColumns columns) {
    this(columns, Map.of(), null);
  }

  /**
   * Creates a reader.
   *
   * @param detected the marks of ambiguous cells, by the index of their column
   * @param notes receives warnings about a file; null for messages
   */
  public NumberReader(
      InputColumns columns, Map<Integer, DecimalMark> detected, @Nullable Consumer<String> notes) {
    this.columns = columns;
    this.numbers = columns.numbers();
    this.detected = detected;
    this.notes = notes;
  }

  /** Whether an ambiguous number has a decimal point, unless its input shows otherwise. */
  public static boolean defaultsToPoint(
      InputColumns columns, Quantity number, String metric, int scale) {
    return number.mark() == DecimalMark.POINT
        && !number.isFormatted()
        && scale >= Quantity.DIGITS_PER_GROUP
        && !columns.amounts().isComputed(metric);
  }

  /** Describes an ambiguous number and its remedy. */
  public static String ambiguity(ColumnRef column, String cell, Quantity number) {
    return "%s (expected: an unambiguous number; this can be %s or %s. Set %s to point or comma)"
        .formatted(
            cell.strip(),
            number.value().movePointRight(Quantity.DIGITS_PER_GROUP),
            number.value().stripTrailingZeros().toPlainString(),
            spelled(column, "decimal_mark"));
  }

  /** Spells an option for the surface that gave a column: the command line or REST. */
  private static String spelled(ColumnRef column, String option) {
    return column.option().startsWith("--") ? "--" + option.replace('_', '-') : option;
  }

  /** The end of the message about a missing number. */
  static String defaultAdvice(ColumnRef column) {
    return "; if it is optional, set " + spelled(column, "default") + " to " + column.text() + "=0";
  }

  /**
   * Computes the amount of a metric.
   *
   * @param cells those of {@link InputColumns#numbers}
   * @throws IllegalArgumentException with the reason, if a cell is invalid or a divisor is 0
   */
  public BigDecimal amount(String metric, int scale, List<String> cells) {
    if (columns.changes()
        && columns.numbersOf(metric).stream().map(cells::get).anyMatch(String::isEmpty)) {
      // As in SQL, a formula with a NULL adds nothing to a sum.
      return BigDecimal.ZERO;
    }
    return columns.amounts().isEmpty()
        ? read(0, cells.get(0), metric, scale)
        : columns.amounts().evaluate(metric, index -> read(index, cells.get(index), metric, scale));
  }

  /** Computes the sample weight of a row, as {@link #amount} does. */
  public double weight(List<String> cells) {
    return columns.amounts().hasWeight()
        ? amount(AmountColumns.WEIGHT, Decimals.MAX_SCALE, cells).doubleValue()
        : 1;
  }

  /** Parses a cell in the notations of this input; null if it is not a number. */
  public @Nullable Quantity parse(String cell) {
    // RM50 may be Base64, and a change must not retract a row that was rejected when it came.
    return columns.changes() ? Quantity.parseBasic(cell) : Quantity.parse(cell);
  }

  /** The value of a cell, without validation or notes; 0 if it is not a number. */
  public double estimate(int index, String cell) {
    Quantity number = parse(cell);
    if (number == null) {
      return 0;
    }
    DecimalMark given = columns.decimalMark();
    return number
        .with(given == null ? detected.getOrDefault(index, DecimalMark.POINT) : given)
        .doubleValue();
  }

  private String advice(ColumnRef column, String cell) {
    if (BASE64.matcher(cell).matches()) {
      return BASE64_ADVICE;
    }
    if (!columns.changes() && SHORT_DURATION.matcher(cell.strip()).matches()) {
      return "; a duration of two parts is ambiguous, so write it as H:MM:SS or M:SS.0";
    }
    if (WORD.matcher(cell.strip()).matches()) {
      return nullAdvice(column, cell.strip());
    }
    return DEBIT_OR_CREDIT.matcher(cell.strip()).matches()
        ? "; the sign of DR and CR depends on the account, so replace them with - and +"
        : "";
  }

  private static String nullAdvice(ColumnRef column, String word) {
    String advice = "; if the word means no value, add " + given(column, "null", word);
    return column.fallback() == null
        ? advice + " and " + given(column, "default", column.text() + "=0")
        : advice;
  }

  /** An option with its value, for the surface that gave a column. */
  private static String given(ColumnRef column, String option, String value) {
    String name = spelled(column, option);
    if (name.equals(option)) {
      return name + "=" + value;
    }
    return name + " " + (value.matches("[\\p{L}\\d_./=-]+") ? value : "'" + value + "'");
  }

  private BigDecimal read(int index, String cell, String metric, int scale) {
    ColumnRef column = numbers.get(index);
    Quantity number = parse(cell);
    if (number == null) {
      String expected =
          " (expected: "
              + (columns.amounts().isComputed(metric) ? "a number" : Decimals.rule(scale));
      throw invalid(
          column,
          TextNormalizer.isBlank(cell)
              ? "empty" + expected + defaultAdvice(column) + ")"
              : cell + expected + advice(column, cell) + ")");
    }
    checkCurrency(index, number.currency());
    if (notes != null && !notedDuration && number.isFormatted() && cell.indexOf(':') >= 0) {
      notedDuration = true;
      notes.accept(
          "%s has durations, which count as seconds: %s is %s"
              .formatted(column.text(), cell.strip(), number.value().toPlainString()));
    }
    DecimalMark given = columns.decimalMark();
    if (!number.isAmbiguous()) {
      if (given != null && number.mark() == given.other()) {
        throw invalid(
            column,
            cell
                + " (expected: a number with a decimal "
                + given
                + ", as "
                + spelled(column, "decimal_mark")
                + " says)");
      }
      sawComma |= notes != null && number.mark() == DecimalMark.COMMA;
      return number.value();
    }
    DecimalMark mark = given == null ? detected.get(index) : given;
    if (mark != null) {
      return number.with(mark);
    }
    if (sawComma || !defaultsToPoint(columns, number, metric, scale)) {
      throw invalid(column, ambiguity(column, cell, number));
    }
    if (notes != null && !notedPoint) {
      notedPoint = true;
      notes.accept(
          "%s is read with a decimal point, because metric %s has scale %d; --decimal-mark sets the mark"
              .formatted(cell.strip(), metric, scale));
    }
    return number.value();
  }

  /** Sets the action for a column with amounts in two currencies. By default they just count. */
  public void onMixedCurrencies(Consumer<String> action) {
    onMixedCurrencies = action;
  }

  private void checkCurrency(int index, String found) {
    if (onMixedCurrencies != null && !found.isEmpty()) {
      String first = currencies.computeIfAbsent(index, absent -> found);
      if (!first.equals(found)) {
        onMixedCurrencies.accept(
            "column %s has amounts in %s and in %s"
                .formatted(numbers.get(index).text(), first, found));
      }
    }
  }

  private IllegalArgumentException invalid(ColumnRef column, String problem) {
    return new IllegalArgumentException(
        (columns.amounts().isEmpty() ? "delta" : column.text()) + ": " + problem);
  }
}
