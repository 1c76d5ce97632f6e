package org.tallyring.mapping;

import com.google.common.collect.Sets;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.tallyring.proto.limit.Limits;
import org.tallyring.topology.name.NameRules;

/**
 * The amounts of {@code --amount}: a formula for each metric, and the columns that they read.
 * Immutable.
 */
public final class AmountColumns {

  /** No amounts. */
  public static final AmountColumns NONE = new AmountColumns(Map.of(), List.of());

  /** The name of the sample weight among the formulas. No metric has upper-case letters. */
  static final String WEIGHT = "FORMULA";

  private final Map<String, Formula> formulas;
  private final List<ColumnRef> operands;
  private final Set<String> metrics;

  private AmountColumns(Map<String, Formula> formulas, List<ColumnRef> operands) {
    this.formulas = formulas;
    this.operands = operands;
    metrics = Sets.difference(formulas.keySet(), Set.of(WEIGHT)).immutableCopy();
  }

  /**
   * Parses values such as {@code revenue=Quantity*UnitPrice}. A metric without a formula counts
   * rows.
   *
   * @param option the name of the option, for messages
   * @throws MappingException if one is malformed
   */
  public static AmountColumns parse(String option, List<String> values) {
    if (values.size() > Limits.AMOUNTS) {
      throw new MappingException(option, values.size() + " amounts", "at most " + Limits.AMOUNTS);
    }
    Map<String, Formula> formulas = new LinkedHashMap<>();
    List<ColumnRef> operands = new ArrayList<>();
    for (String value : values) {
      String[] parts = value.split("=", 2);
      String violation = NameRules.violation(option, parts[0]);
      if (violation != null || formulas.containsKey(parts[0])) {
        throw violation == null
            ? new MappingException(option, parts[0] + " twice", "each metric once")
            : new MappingException(violation);
      }
      formulas.put(
          parts[0], formula(option, value, parts[0], parts.length == 1 ? "1" : parts[1], operands));
    }
    return new AmountColumns(formulas, List.copyOf(operands));
  }

  /** Parses a formula, and appends its columns to the operands. */
  private static Formula formula(
      String option, String value, String name, String text, List<ColumnRef> operands) {
    try {
      return Formula.parse(
          text,
          column -> {
            operands.add(new ColumnRef(option + " " + name, column));
            return operands.size() - 1;
          });
    } catch (IllegalArgumentException malformed) {
      throw new MappingException(option, value, String.valueOf(malformed.getMessage()));
    }
  }

  /** Returns a copy with a formula for the sample weight, such as {@code 1/rate}. */
  AmountColumns withWeight(String option, String text) {
    List<ColumnRef> columns = new ArrayList<>(operands);
    Map<String, Formula> all = new LinkedHashMap<>(formulas);
    all.put(WEIGHT, formula(option, text, WEIGHT, text, columns));
    return new AmountColumns(all, List.copyOf(columns));
  }

  public boolean hasWeight() {
    return formulas.containsKey(WEIGHT);
  }

  /** The metrics, in the given order. */
  public Set<String> metrics() {
    return metrics;
  }

  public boolean isEmpty() {
    return formulas.isEmpty();
  }

  /** The columns whose cells are the {@link RawRow.Amounts#operands} of a row. */
  public List<ColumnRef> operands() {
    return operands;
  }

  AmountColumns spelled(UnaryOperator<ColumnRef> spelling) {
    return new AmountColumns(formulas, operands.stream().map(spelling).toList());
  }

  /** Whether the amount of a metric is anything but a plain column. */
  boolean isComputed(String metric) {
    Formula formula = formulas.get(metric);
    return formula != null && !formula.isColumn();
  }

  /** The indexes of the operands of one metric. */
  List<Integer> operandsOf(String metric) {
    return IntStream.range(0, operands.size())
        .filter(index -> operands.get(index).option().endsWith(" " + metric))
        .boxed()
        .toList();
  }

  /**
   * Computes the amount of a metric from the operands, by index.
   *
   * @throws IllegalArgumentException if a divisor is 0
   */
  BigDecimal evaluate(String metric, IntFunction<BigDecimal> numbers) {
    try {
      return Objects.requireNonNull(formulas.get(metric)).evaluate(numbers);
    } catch (ArithmeticException undefined) {
      throw new IllegalArgumentException(
          (metric.equals(WEIGHT) ? "sample_weight" : metric) + ": " + undefined.getMessage(),
          undefined);
    }
  }
}
