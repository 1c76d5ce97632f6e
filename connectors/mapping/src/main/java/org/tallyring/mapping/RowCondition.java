package org.tallyring.mapping;

import java.math.BigDecimal;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A condition of {@code --where} that a row must meet to be counted.
 *
 * <p>A numeric comparison accepts every {@link Quantity}. It skips a row whose cell is empty or a
 * dash, and rejects one with other text.
 *
 * @param option the option with its value as it was given, for messages
 * @param column the column that is compared
 * @param operator how it is compared
 * @param values the normalized operands; one of them must match
 * @param mark the decimal mark of cells that are compared as numbers; null if it is unknown
 */
public record RowCondition(
    String option,
    ColumnRef column,
    Operator operator,
    List<String> values,
    @Nullable DecimalMark mark) {

  private static final String RULE =
      "COL=VALUE, COL!=VALUE, COL^=PREFIX, COL!^=PREFIX, 'COL in (A,B)', or <, <=, > or >= and a number such as 1250.5";
  private static final Pattern NUMERIC =
      Pattern.compile(
          "([^=]*[^=<>!\\s])\\s*([<>]=?)\\s*([+-]?\\d{0,30}\\.?\\d{1,30}(?:[eE][+-]?\\d\\d?)?)\\s*");

  private static final Pattern COMPARISON = Pattern.compile("([^=]*?)(!?\\^?=)(.*)");
  private static final Pattern LIST = Pattern.compile("(?i)([^=]+?)\\s+in\\s*\\((.*)\\)\\s*");
  private static final TextNormalizer NORMALIZER = new TextNormalizer(false);

  /** The result of a condition for one cell. */
  public enum Outcome {
    MET,
    NOT_MET,
    /** The cell is not a number, or the result depends on its decimal mark. */
    UNKNOWN
  }

  /** A comparison of strings or numbers. */
  public enum Operator {
    EQUALS("="),
    NOT_EQUALS("!="),
    PREFIX("^="),
    NOT_PREFIX("!^="),
    LESS("<"),
    AT_MOST("<="),
    GREATER(">"),
    AT_LEAST(">=");

    private final String symbol;

    Operator(String symbol) {
      this.symbol = symbol;
    }
  }

  /**
   * Parses the value of an option such as {@code --where}.
   *
   * @throws MappingException if it is not a condition
   */
  public static RowCondition parse(String option, String text) {
    Matcher list = LIST.matcher(text);
    if (list.matches()) {
      return of(option, text, list.group(1), Operator.EQUALS, list.group(2).split(",", -1));
    }
    Matcher comparison = (NUMERIC.matcher(text).matches() ? NUMERIC : COMPARISON).matcher(text);
    // Without this check, == and a >= without a number would parse as = and match no row.
    if (comparison.matches()
        && comparison.group(1).matches(".*[^<>\\s]\\s*")
        && !comparison.group(3).startsWith("=")) {
      for (Operator operator : Operator.values()) {
        if (operator.symbol.equals(comparison.group(2))) {
          return of(option, text, comparison.group(1), operator, comparison.group(3));
        }
      }
    }
    throw new MappingException(option, text, RULE);
  }

  private static RowCondition of(
      String option, String text, String column, Operator operator, String... values) {
    return new RowCondition(
        option + " " + text,
        new ColumnRef(option, column.strip()),
        operator,
        Stream.of(values).map(NORMALIZER::of).toList(),
        /* mark= */ null);
  }

  RowCondition with(ColumnRef spelled) {
    return new RowCondition(option, spelled, operator, values, mark);
  }

  /** The same condition with a decimal mark, unless it has one. */
  public RowCondition withDefaultMark(@Nullable DecimalMark other) {
    return mark == null ? new RowCondition(option, column, operator, values, other) : this;
  }

  /** Whether it compares numbers. */
  public boolean isNumeric() {
    return operator.compareTo(Operator.LESS) >= 0;
  }

  /** Whether no cell can meet both conditions, as far as their operands show. */
  public boolean excludes(RowCondition other) {
    return column.text().equals(other.column.text())
        && (excludesInThisOrder(other) || other.excludesInThisOrder(this));
  }

  private boolean excludesInThisOrder(RowCondition other) {
    return switch (operator) {
      case EQUALS -> values.stream().allMatch(value -> other.test(value) == Outcome.NOT_MET);
      case PREFIX -> other.operator == Operator.NOT_PREFIX && other.values.containsAll(values);
      case LESS, AT_MOST -> {
        if (other.operator.compareTo(Operator.GREATER) < 0) {
          yield false;
        }
        int sign = new BigDecimal(values.get(0)).compareTo(new BigDecimal(other.values.get(0)));
        yield sign < 0
            || (sign == 0 && (operator == Operator.LESS || other.operator == Operator.GREATER));
      }
      case NOT_EQUALS, NOT_PREFIX, GREATER, AT_LEAST -> false;
    };
  }

  /** Tests a cell. A missing value is passed as the empty string. */
  public Outcome test(String cell) {
    String value = NORMALIZER.of(column.orDefault(cell));
    return switch (operator) {
      case EQUALS -> outcome(values.contains(value));
      case NOT_EQUALS -> outcome(!values.contains(value));
      case PREFIX -> outcome(values.stream().anyMatch(value::startsWith));
      case NOT_PREFIX -> outcome(values.stream().noneMatch(value::startsWith));
      case LESS -> compare(value, sign -> sign < 0);
      case AT_MOST -> compare(value, sign -> sign <= 0);
      case GREATER -> compare(value, sign -> sign > 0);
      case AT_LEAST -> compare(value, sign -> sign >= 0);
    };
  }

  private static Outcome outcome(boolean isMet) {
    return isMet ? Outcome.MET : Outcome.NOT_MET;
  }

  private Outcome compare(String cell, IntPredicate accepted) {
    Quantity number = Quantity.parse(cell);
    if (number == null) {
      return TextNormalizer.isPlaceholder(cell) ? Outcome.NOT_MET : Outcome.UNKNOWN;
    }
    BigDecimal bound = new BigDecimal(values.get(0));
    Predicate<DecimalMark> isMet = each -> accepted.test(number.with(each).compareTo(bound));
    if (mark != null) {
      return outcome(isMet.test(mark));
    }
    boolean withPoint = isMet.test(DecimalMark.POINT);
    return withPoint == isMet.test(DecimalMark.COMMA) ? outcome(withPoint) : Outcome.UNKNOWN;
  }

  /** Explains an {@link Outcome#UNKNOWN}. */
  String violation(String cell) {
    String value = NORMALIZER.of(column.orDefault(cell));
    Quantity number = Quantity.parse(value);
    return column.text()
        + ": "
        + (number == null
            ? value + " (expected: a number, for " + option + ")"
            : NumberReader.ambiguity(column, value, number));
  }

  /** Whether the condition is about empty cells, which are then expected. */
  public boolean testsForEmpty() {
    return values.contains("");
  }
}
