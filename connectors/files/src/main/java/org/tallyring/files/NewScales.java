package org.tallyring.files;

import com.google.common.collect.Lists;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.Metrics;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.Quantity;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Defines the metrics that an import creates. A metric gets the given scale, or else the highest
 * that its amounts are written with. Not thread-safe.
 */
final class NewScales implements RowHandler {

  /** A scale that fewer than one in this many amounts need is probably caused by outliers. */
  private static final int RARE = 100;

  /** Enough to round a weighted amount without bias. */
  private static final int WEIGHT_DECIMALS = 3;

  private final ReplayPlan plan;
  private final Consumer<String> notes;
  private final TextNormalizer normalizer;
  private final Map<String, Digits> digits = new HashMap<>();
  private NumberReader numbers;
  private long fractions;

  private static final class Digits {
    /** The number of amounts by the scale that they need. The last element has all higher ones. */
    final long[] needed = new long[Decimals.MAX_SCALE + 2];

    int written;

    long above(int scale) {
      return Arrays.stream(needed, scale + 1, needed.length).sum();
    }
  }

  NewScales(ReplayPlan plan, Consumer<String> notes) {
    this.plan = plan;
    this.notes = notes;
    this.numbers = new NumberReader(plan.columns(), Map.of(), null);
    this.normalizer = new TextNormalizer(plan.exactKeys());
  }

  /** Starts a file. */
  NewScales reading(NumberReader reader) {
    numbers = reader;
    return this;
  }

  /**
   * Checks that each new metric can take all its amounts. Rounding cannot be added later.
   *
   * @throws ConnectorException if one cannot
   */
  void requireFit(Metrics metrics) {
    digits.forEach((metric, seen) -> {
      long tooPrecise = seen.above(Decimals.MAX_SCALE);
      if (tooPrecise > 0 && plan.created().round().getNumber() == 0 && !metrics.existed(metric)) {
        throw ConnectorException.invalid(
            "new metric %s cannot take %d of %d amounts, which have more than %d decimals. Add --round half-even to round them, or --scale to reject them. Nothing was counted"
                .formatted(metric, tooPrecise, seen.above(-1), Decimals.MAX_SCALE));
      }
    });
  }

  /** Whether the rows have to be inspected. */
  boolean dependOnRows() {
    return plan.columns().hasNumbers()
        && plan.fixedMetrics().stream().anyMatch(metric -> plan.created().scale(metric) == null);
  }

  /**
   * The number of inspected amounts that were not integers, and whose metrics have no given scale.
   */
  long fractions() {
    return fractions;
  }

  /** Returns the definition of a new metric, and reports a scale that was found in the rows. */
  MetricDefinition define(String metric) {
    Integer given = plan.created().scale(metric);
    return plan.created().strategy(metric).toBuilder()
        .setName(metric)
        .setSampled(plan.columns().amounts().hasWeight())
        .addAllLabels(plan.columns().labels().keySet())
        .setScale(given == null ? detect(metric) : given)
        .setRound(plan.created().round())
        .build();
  }

  private int detect(String metric) {
    Digits seen = digits.get(metric);
    if (seen == null || seen.written == 0 || plan.created().strategy(metric).hasDistinct()) {
      return 0;
    }
    String option = plan.columns().amounts().isEmpty() ? "--delta" : "its --amount";
    String note =
        "new metric "
            + metric
            + " gets scale "
            + seen.written
            + ", because "
            + option
            + (plan.columns().amounts().hasWeight() ? " or weight" : "")
            + " has decimals; --scale sets another";
    int usual =
        IntStream.rangeClosed(0, seen.written)
            .filter(scale -> seen.above(scale) * RARE <= seen.above(-1))
            .findFirst()
            .orElse(seen.written);
    if (usual < seen.written && seen.above(usual) > 0) {
      note +=
          ". Only "
              + seen.above(usual)
              + " of "
              + seen.above(-1)
              + " amounts need more than "
              + usual
              + " digits; to round them, create it with --scale "
              + metric
              + "="
              + usual
              + " --round half-even";
    }
    notes.accept(note);
    return seen.written;
  }

  @Override
  public void row(RawRow row) {
    String metric = row.amounts().metric();
    String delta = row.amounts().delta();
    if (delta != null) {
      inspect(
          metric == null ? plan.defaultMetric() : MetricSpelling.of(normalizer.of(metric)),
          List.of(delta));
    }
    // A row that lacks an operand may be imported later, with --default.
    List<String> operands =
        Lists.transform(row.amounts().operands(), cell -> cell.isEmpty() ? "0" : cell);
    plan.columns().amounts().metrics().forEach(name -> inspect(name, operands));
  }

  /** An amount that has the decimals of a fractional weight. An integer weight needs none. */
  private static BigDecimal weighted(BigDecimal amount, double weight) {
    if (weight == Math.rint(weight) || amount.scale() >= Decimals.MAX_SCALE) {
      return amount;
    }
    return amount
        .multiply(BigDecimal.valueOf(weight))
        .setScale(
            Math.min(Math.max(0, amount.scale()) + WEIGHT_DECIMALS, Decimals.MAX_SCALE),
            RoundingMode.HALF_EVEN);
  }

  private void inspect(String metric, List<String> cells) {
    if (plan.created().scale(metric) != null
        || (digits.size() == NamespaceMetrics.MAX_METRICS && !digits.containsKey(metric))) {
      return;
    }
    BigDecimal number;
    try {
      number = weighted(numbers.amount(metric, 0, cells), numbers.weight(cells));
    } catch (IllegalArgumentException invalid) {
      // The import reports it.
      return;
    }
    Digits seen = digits.computeIfAbsent(metric, absent -> new Digits());
    int needed = Quantity.neededScale(number);
    seen.needed[Math.min(needed, Decimals.MAX_SCALE + 1)]++;
    if (needed > 0 && (needed <= Decimals.MAX_SCALE || plan.created().round().getNumber() != 0)) {
      fractions++;
      seen.written = Math.max(seen.written, Math.min(number.scale(), Decimals.MAX_SCALE));
    }
  }
}
