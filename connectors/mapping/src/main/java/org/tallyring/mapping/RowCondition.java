package org.tallyring.mapping;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A condition of {@code --where} that a row must meet to be counted.
 *
 * @param option the option with its value as it was given, for messages
 * @param column the column that is compared
 * @param operator how it is compared
 * @param values the normalized operands; one of them must match
 */
public record RowCondition(
    String option, ColumnRef column, Operator operator, List<String> values) {

  private static final String RULE =
      "COL=VALUE, COL!=VALUE, COL^=PREFIX, COL!^=PREFIX or 'COL in (A,B)'";

  private static final Pattern COMPARISON = Pattern.compile("([^=]*?)(!?\\^?=)(.*)");
  private static final Pattern LIST = Pattern.compile("(?i)([^=]+?)\\s+in\\s*\\((.*)\\)\\s*");
  private static final TextNormalizer NORMALIZER = new TextNormalizer(false);

  /** A comparison of strings. */
  public enum Operator {
    EQUALS("="),
    NOT_EQUALS("!="),
    PREFIX("^="),
    NOT_PREFIX("!^=");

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
    Matcher comparison = COMPARISON.matcher(text);
    // Without this check, >=, <= and == would parse as = and match no row.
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
        Stream.of(values).map(NORMALIZER::of).toList());
  }

  /** Whether a cell meets the condition. A missing value is passed as the empty string. */
  public boolean accepts(String cell) {
    String value = NORMALIZER.of(column.orDefault(cell));
    return switch (operator) {
      case EQUALS -> values.contains(value);
      case NOT_EQUALS -> !values.contains(value);
      case PREFIX -> values.stream().anyMatch(value::startsWith);
      case NOT_PREFIX -> values.stream().noneMatch(value::startsWith);
    };
  }

  /** Whether the condition is about empty cells, which are then expected. */
  public boolean testsForEmpty() {
    return values.contains("");
  }
}
