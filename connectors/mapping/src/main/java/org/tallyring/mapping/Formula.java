package org.tallyring.mapping;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Computes an amount from columns with the four operations, exactly. Immutable.
 *
 * <p>A column is a name of letters, digits, {@code _} and {@code .}, a name in double quotes, or a
 * number such as {@code #3}.
 */
final class Formula {

  /** Also bounds the nesting, and the digits of a result. */
  static final int MAX_LENGTH = 256;

  private static final Pattern TOKEN =
      Pattern.compile(
          "\\s*(\\d+(?:\\.\\d+)?|\"(?:[^\"]|\"\")+\"|#\\d+|[\\p{L}_][\\p{L}\\p{N}_.]*|[-+*/()])\\s*");

  /** More digits than any amount can have, so a quotient that is cut to them is never exact. */
  private static final MathContext QUOTIENT = new MathContext(60);

  /** Division is deferred, so that 1 / 3 * 3 is exactly 1. */
  private record Fraction(BigDecimal numerator, BigDecimal denominator) {

    static Fraction of(BigDecimal number) {
      return new Fraction(number, BigDecimal.ONE);
    }

    Fraction apply(char operator, Fraction other) {
      BigDecimal left = numerator.multiply(other.denominator);
      BigDecimal right = other.numerator.multiply(denominator);
      BigDecimal both = denominator.multiply(other.denominator);
      if (operator == '/' && other.numerator.signum() == 0) {
        throw new ArithmeticException("division by zero");
      }
      return switch (operator) {
        case '+' -> new Fraction(left.add(right), both);
        case '-' -> new Fraction(left.subtract(right), both);
        case '*' -> new Fraction(numerator.multiply(other.numerator), both);
        default -> new Fraction(left, right);
      };
    }
  }

  private interface Term {
    Fraction evaluate(IntFunction<BigDecimal> columns);
  }

  private record Column(int index) implements Term {
    @Override
    public Fraction evaluate(IntFunction<BigDecimal> columns) {
      return Fraction.of(columns.apply(index));
    }
  }

  private final Term root;

  private Formula(Term root) {
    this.root = root;
  }

  /**
   * Parses a formula.
   *
   * @param indexOf numbers the columns that it reads
   * @throws IllegalArgumentException with what was expected, if it is malformed
   */
  static Formula parse(String text, ToIntFunction<String> indexOf) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("at most " + MAX_LENGTH + " characters");
    }
    Deque<String> tokens = new ArrayDeque<>();
    Matcher token = TOKEN.matcher(text);
    for (int at = 0; at < text.length(); at = token.end()) {
      if (!token.region(at, text.length()).lookingAt()) {
        throw malformed();
      }
      tokens.add(token.group(1));
    }
    Term root = new Parser(tokens, indexOf).operations("+-");
    if (!tokens.isEmpty()) {
      throw malformed();
    }
    return new Formula(root);
  }

  boolean isColumn() {
    return root instanceof Column;
  }

  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException(
        "columns and numbers with + - * / and parentheses; put a column name with other characters in double quotes");
  }

  /**
   * Evaluates the formula.
   *
   * @param columns the number in a column, by its index
   * @throws ArithmeticException for a division by zero
   */
  BigDecimal evaluate(IntFunction<BigDecimal> columns) {
    Fraction result = root.evaluate(columns);
    return result.denominator.compareTo(BigDecimal.ONE) == 0
        ? result.numerator
        : result.numerator.divide(result.denominator, QUOTIENT);
  }

  private record Parser(Deque<String> tokens, ToIntFunction<String> indexOf) {

    /** Parses operands that are joined by operators of one precedence. */
    Term operations(String operators) {
      Supplier<Term> operand = operators.equals("+-") ? () -> operations("*/") : this::factor;
      Term term = operand.get();
      while (!tokens.isEmpty() && operators.contains(tokens.element())) {
        term = operation(term, tokens.remove().charAt(0), operand.get());
      }
      return term;
    }

    private static Term operation(Term left, char operator, Term right) {
      return columns -> left.evaluate(columns).apply(operator, right.evaluate(columns));
    }

    private Term factor() {
      String token = tokens.isEmpty() ? ")" : tokens.remove();
      if (token.equals("-")) {
        return operation(columns -> Fraction.of(BigDecimal.ZERO), '-', factor());
      }
      if (token.equals("(")) {
        Term inner = operations("+-");
        if (!")".equals(tokens.poll())) {
          throw malformed();
        }
        return inner;
      }
      if ("+*/)".contains(token)) {
        throw malformed();
      }
      if (Character.isDigit(token.charAt(0))) {
        Fraction number = Fraction.of(new BigDecimal(token));
        return columns -> number;
      }
      int index =
          indexOf.applyAsInt(
              token.startsWith("\"")
                  ? token.substring(1, token.length() - 1).replace("\"\"", "\"")
                  : token);
      return new Column(index);
    }
  }
}
