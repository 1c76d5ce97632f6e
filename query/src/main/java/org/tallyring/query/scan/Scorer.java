package org.tallyring.query.scan;

import com.google.common.math.BigIntegerMath;
import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.grpc.Status;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.ScanPlanOrBuilder;
import org.tallyring.proto.internal.v1.Scoring;
import org.tallyring.proto.internal.v1.UsualScoring;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.query.usual.Usual;

/** Computes the value that ranks a key or a group from its counts. Immutable. */
public final class Scorer {

  private static final long MICROS = 1_000_000;

  private final Scoring scoring;
  private final boolean ascending;
  private final int[] inputs;
  private final long[] weights;

  /** The inputs that are columns of values. */
  private final int[] valueInputs;

  /** The factor that converts a quotient of minor units to millionths. */
  private final long ratioFactor;

  /** The number of minor units in 1, for growth. */
  private final double unit;

  public Scorer(ScanPlanOrBuilder plan) {
    scoring = plan.getScoring();
    ascending = plan.getAscending();
    inputs = plan.hasScoring() ? Ints.toArray(scoring.getColumnsList()) : new int[] {0};
    weights = Longs.toArray(scoring.getWeightsMicrosList());
    valueInputs =
        IntStream.range(0, plan.getColumnsCount())
            .filter(column ->
                Ints.contains(inputs, column)
                    && plan.getColumns(column).getRule() != ValueRule.VALUE_RULE_NONE)
            .toArray();
    boolean scaled = scoring.getScalesCount() > 0;
    ratioFactor =
        scaled
            ? MICROS / Decimals.unit(scoring.getScales(0)) * Decimals.unit(scoring.getScales(1))
            : MICROS;
    unit = scaled ? (double) Decimals.unit(scoring.getScales(0)) : 1;
  }

  /** The columns that the value depends on. */
  int[] inputs() {
    return Ints.concat(inputs, Ints.toArray(scoring.getUsual().getVarianceColumnsList()));
  }

  /** Whether a row has a value: not with an absent input, or a ratio with a zero denominator. */
  public boolean isDefined(long[] counts) {
    for (int column : valueInputs) {
      if (counts[column] == Values.ABSENT) {
        return false;
      }
    }
    return !scoring.getRatio() || counts[inputs[1]] != 0;
  }

  /** Whether a row is ranked only if its first input is not 0. */
  boolean needsFirstInput() {
    return scoring.getBaselineMillis() > 0
        ? !ascending && scoring.getMinCount() > 0
        : inputs.length == 1;
  }

  /** False for most rows that are not ranked by growth, without computing their score. */
  boolean mayBeRanked(long[] counts) {
    if (!scoring.hasUsual()) {
      return true;
    }
    long count = counts[inputs[0]];
    int references = inputs.length / 2;
    // To be beyond the median, a count must be beyond half of the references.
    int beyond = 0;
    for (int i = 0; i < references; i++) {
      double reference = reference(counts, i);
      beyond += (ascending ? count < reference : count > reference) ? 1 : 0;
    }
    return 2 * beyond >= references && (ascending || count >= scoring.getMinCount());
  }

  /** Whether a row with a defined value is ranked. */
  public boolean isRanked(long[] counts, long value) {
    if (scoring.hasUsual() && ascending) {
      return value < 0 && usual(counts).expected() >= scoring.getMinCount();
    }
    if (scoring.getBaselineMillis() > 0) {
      return value > 0 && counts[inputs[0]] >= scoring.getMinCount();
    }
    return value != 0 || scoring.getRatio() || valueInputs.length > 0;
  }

  /**
   * The count, or the score in millionths.
   *
   * @param counts by column
   * @throws io.grpc.StatusRuntimeException COUNT_OVERFLOW if the score exceeds 64 bits
   */
  public long value(long[] counts) {
    if (weights.length > 0) {
      return weighted(counts);
    }
    if (inputs.length == 1) {
      return counts[0];
    }
    return scoring.getRatio()
        ? ratio(counts[inputs[0]], counts[inputs[1]])
        : Math.round(MICROS * usual(counts).score((double) counts[inputs[0]]));
  }

  /** For growth, the count over all references. */
  public long baseline(long[] counts) {
    long sum = 0;
    for (int i = 1; i < inputs.length; i++) {
      sum = LongMath.saturatedAdd(sum, counts[inputs[i]]);
    }
    return sum;
  }

  /** For growth, the usual count, if it is known. */
  public OptionalLong expected(long[] counts) {
    return scoring.hasUsual() && !scoring.getUsual().getUnobserved()
        ? OptionalLong.of(usual(counts).expected())
        : OptionalLong.empty();
  }

  private Usual usual(long[] counts) {
    double[] references = new double[inputs.length / 2];
    for (int i = 0; i < references.length; i++) {
      references[i] = reference(counts, i);
    }
    UsualScoring model = scoring.getUsual();
    long size = baseline(counts);
    // Most keys are in the last class.
    int sizeClass = model.getClassMinimumsCount();
    while (sizeClass > 0 && size >= model.getClassMinimums(sizeClass - 1)) {
      sizeClass--;
    }
    double sampling =
        model.getVarianceColumnsCount() == 0
            ? 0
            : Math.max(
                addedEventSize(counts, 0, size),
                addedEventSize(counts, Sampling.DIGITS, counts[inputs[0]]));
    return Usual.of(references, model.getNoise(sizeClass), unit + sampling);
  }

  private double addedEventSize(long[] counts, int firstDigit, long count) {
    return Sampling.addedEventSize(
        Sampling.variance(
            digit -> counts[scoring.getUsual().getVarianceColumns(firstDigit + digit)]),
        (double) count);
  }

  private double reference(long[] counts, int index) {
    return counts[inputs[2 * index + 1]]
        + scoring.getUsual().getPartialWeight() * counts[inputs[2 * index + 2]];
  }

  /** Sums in 128 bits, so that terms may cancel out and their order does not matter. */
  private long weighted(long[] counts) {
    long high = 0;
    long low = 0;
    for (int i = 0; i < weights.length; i++) {
      long sum = low + weights[i] * counts[inputs[i]];
      high +=
          Math.multiplyHigh(weights[i], counts[inputs[i]])
              + (Long.compareUnsigned(sum, low) < 0 ? 1 : 0);
      low = sum;
    }
    if (high != low >> (Long.SIZE - 1)) {
      throw overflow();
    }
    return low;
  }

  /** Rounds half away from zero. */
  private long ratio(long numerator, long denominator) {
    if (numerator == (int) numerator
        && denominator == (int) denominator
        && ratioFactor == (int) ratioFactor) {
      return LongMath.divide(numerator * ratioFactor, denominator, RoundingMode.HALF_UP);
    }
    BigInteger quotient =
        BigIntegerMath.divide(
            BigInteger.valueOf(numerator).multiply(BigInteger.valueOf(ratioFactor)),
            BigInteger.valueOf(denominator),
            RoundingMode.HALF_UP);
    if (quotient.bitLength() >= Long.SIZE) {
      throw overflow();
    }
    return quotient.longValue();
  }

  /** How much a weighted sum may differ from the true one, in whole counts. */
  long maxError(List<CountQuality> byColumn) {
    BigInteger sum = BigInteger.ZERO;
    for (int i = 0; i < weights.length; i++) {
      sum =
          sum.add(
              BigInteger.valueOf(weights[i])
                  .abs()
                  .multiply(BigInteger.valueOf(byColumn.get(inputs[i]).getMaxError())));
    }
    return BigIntegerMath.divide(sum, BigInteger.valueOf(MICROS), RoundingMode.CEILING)
        .min(BigInteger.valueOf(Long.MAX_VALUE))
        .longValue();
  }

  private static RuntimeException overflow() {
    return Errors.of(
        Status.Code.OUT_OF_RANGE,
        ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
        "score: beyond 64 bits of millionths (expected: smaller weights)");
  }
}
