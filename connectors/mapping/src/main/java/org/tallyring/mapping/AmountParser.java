package org.tallyring.mapping;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.topology.name.EventIdRules;

/** Resolves the metrics of rows and computes their amounts, for one import. Not thread-safe. */
public final class AmountParser {

  private final InputColumns columns;
  private final String defaultMetric;
  private final Metrics metrics;
  private final Function<String, MetricNames.Resolution> names;

  /** By metric, the sum of the rounded amounts minus that of the given ones. */
  private final Map<String, BigDecimal> rounding = new TreeMap<>();

  private NumberReader numbers;

  /**
   * Creates a parser.
   *
   * @param defaultMetric the metric of rows that name none
   * @param names resolves the cells of the metric column
   */
  public AmountParser(
      InputColumns columns,
      String defaultMetric,
      Metrics metrics,
      Function<String, MetricNames.Resolution> names) {
    this.columns = columns;
    this.defaultMetric = defaultMetric;
    this.metrics = metrics;
    this.names = names;
    this.numbers = new NumberReader(columns);
  }

  InputColumns columns() {
    return columns;
  }

  /** Sets the reader for the rows of the next file. */
  public void readWith(NumberReader reader) {
    numbers = reader;
  }

  /** The metrics of all rows that name none. */
  public static Collection<String> fixedMetrics(InputColumns columns, String defaultMetric) {
    return columns.amounts().isEmpty() ? List.of(defaultMetric) : columns.amounts().metrics();
  }

  /** Why a metric cannot take the rows of a mapping; null if it can. */
  public static @Nullable String violation(InputColumns columns, MetricDefinition metric) {
    if (columns.amounts().hasWeight() && !metric.getSampled()) {
      return "metric "
          + metric.getName()
          + " takes no sample weights. Use a metric that was created with --sampled";
    }
    boolean subtracts =
        !metric.hasMinimum()
            && metric.getWhenFullValue() == 0
            && (metric.hasFixedWindow()
                || metric.hasSlidingWindow()
                || metric.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET);
    if (columns.changes() && !subtracts) {
      return "metric "
          + metric.getName()
          + " cannot retract a row, which change events need. Use a fixed_window or sliding_window metric without a minimum";
    }
    return Values.areKeptBy(metric) && !columns.hasNumbers()
        ? "metric " + metric.getName() + " keeps values. Name their column with --delta"
        : null;
  }

  MetricNames.Resolution metric(@Nullable String cell) {
    if (!columns.amounts().isEmpty()) {
      return new MetricNames.Resolution(defaultMetric, null);
    }
    return cell == null
        ? new MetricNames.Resolution(defaultMetric, metrics.require(defaultMetric))
        : names.apply(cell);
  }

  /**
   * The amounts of a row; none if they all add nothing. An amount of 0 next to others stays,
   * because its metric may be the only one that declares a label.
   *
   * @param metric the row's metric, unless the mapping has amounts
   * @throws IllegalArgumentException with the reason, if a number is invalid
   */
  List<InputRow.Amount> parse(String metric, RawRow.Amounts cells) {
    String delta = cells.delta();
    boolean negated = cells.retracts();
    List<InputRow.Amount> parsed = new ArrayList<>(1);
    boolean counts = false;
    if (columns.amounts().isEmpty() && cells.omitted().isEmpty()) {
      MetricDefinition definition = metrics.definition(metric);
      BigDecimal number =
          delta == null
              ? BigDecimal.ONE
              : numbers.amount(metric, scale(definition), List.of(delta));
      counts =
          add(
              parsed,
              "delta",
              new InputRow.Amount(metric, negated ? number.negate() : number, false, delta != null),
              definition);
    }
    for (String name : columns.amounts().metrics()) {
      MetricDefinition definition = metrics.definition(name);
      boolean isOmitted = cells.omitted().contains(name);
      if (isOmitted
          && (columns.labels().isEmpty() || (definition != null && Values.areKeptBy(definition)))) {
        continue;
      }
      BigDecimal number =
          isOmitted ? BigDecimal.ZERO : numbers.amount(name, scale(definition), cells.operands());
      counts |=
          add(
              parsed,
              name,
              new InputRow.Amount(name, negated ? number.negate() : number, false, true),
              definition);
    }
    return counts ? parsed : List.of();
  }

  /** The sample weight of a row. Throws as {@link #parse} does. */
  double weight(RawRow.Amounts cells) {
    return numbers.weight(cells.operands());
  }

  /**
   * The id of a change in the metrics of its row. A namespace shares its event ids, but the same
   * change must also count in another metric, and in one that was deleted and created again.
   */
  byte[] scopedId(String change, List<InputRow.Amount> amounts) {
    return EventIdRules.within(
        amounts.stream()
            .map(amount -> amount.metric() + "/" + metrics.deletions(amount.metric()))
            .sorted()
            .collect(Collectors.joining(",")),
        change);
  }

  private static int scale(@Nullable MetricDefinition metric) {
    return metric == null ? Decimals.MAX_SCALE : metric.getScale();
  }

  /** Adds an amount in the scale of its metric, and returns whether it may change a count. */
  private boolean add(
      List<InputRow.Amount> parsed,
      String field,
      InputRow.Amount given,
      @Nullable MetricDefinition metric) {
    String unsuitable = metric == null ? null : violation(columns, metric);
    if (unsuitable != null) {
      throw new IllegalArgumentException(unsuitable);
    }
    if (metric == null || metrics.shardsConvertAmounts()) {
      parsed.add(given);
      return true;
    }
    OptionalLong units = Decimals.minorUnits(given.number(), metric);
    if (units.isEmpty()) {
      throw new IllegalArgumentException(inexact(field, given.number(), metric));
    }
    BigDecimal stored = BigDecimal.valueOf(units.getAsLong(), metric.getScale());
    if (metric.getRoundValue() != 0 && stored.compareTo(given.number()) != 0) {
      rounding.merge(metric.getName(), stored.subtract(given.number()), BigDecimal::add);
    }
    parsed.add(
        new InputRow.Amount(given.metric(), stored, Values.areKeptBy(metric), given.isMapped()));
    return stored.signum() != 0 || Values.areKeptBy(metric);
  }

  private static String inexact(String field, BigDecimal number, MetricDefinition metric) {
    int needed = Quantity.neededScale(number);
    String advice =
        needed <= metric.getScale() || metric.getRoundValue() != 0
            ? ""
            : "; it needs a metric created with "
                + (needed <= Decimals.MAX_SCALE ? "--scale " + needed + " or " : "")
                + "--round half-even";
    return field + ": " + number + " (expected: " + Decimals.rule(metric.getScale()) + advice + ")";
  }

  /** Reports how much rounding has changed the sum of each metric. */
  public void reportRounding(Consumer<String> notes) {
    rounding.forEach((metric, difference) ->
        notes.accept(
            "rounding changed the amounts of "
                + metric
                + " by "
                + (difference.signum() > 0 ? "+" : "")
                + difference.round(MathContext.DECIMAL64).stripTrailingZeros().toPlainString()
                + " in total"));
  }
}
