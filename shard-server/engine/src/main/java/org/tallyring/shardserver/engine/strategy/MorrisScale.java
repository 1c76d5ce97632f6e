package org.tallyring.shardserver.engine.strategy;

/**
 * The arithmetic of Morris's approximate counter (R. Morris: Counting Large Numbers of Events in
 * Small Registers, CACM 21(10), 1978; analysed by P. Flajolet: Approximate Counting: A Detailed
 * Analysis, BIT 25, 1985). A counter holds an exponent {@code c}, which represents the count {@code
 * (base^c - 1) / (base - 1)}. An increment of 1 raises it with probability {@code base^-c}, so the
 * estimate is unbiased.
 *
 * <p>The relative standard error is {@code sqrt((base - 1) / 2)} for large counts, and lower for
 * small ones. Adding {@code n} at once rounds the sum to an adjacent exponent with one coin flip,
 * which is also unbiased and has less error than {@code n} single steps.
 *
 * <p>Exponents have 2 bytes, hence the minimum base: at {@value #MIN_BASE} the largest count is
 * 10^12. The class uses StrictMath, because all machines must compute the same bits.
 */
public final class MorrisScale {

  /** Gives a standard error of 1.4%, and counts up to 6 * 10^14. */
  public static final double DEFAULT_BASE = 1.0004;

  static final double MIN_BASE = 1.0003;

  /** The textbook counter has base 2. */
  static final double MAX_BASE = 16;

  /** Counters saturate at this exponent. */
  static final int MAX_EXPONENT = Character.MAX_VALUE;

  private final double base;
  private final double logOfBase;

  /**
   * Creates a scale.
   *
   * @param base {@value #MIN_BASE} to {@value #MAX_BASE}
   */
  public MorrisScale(double base) {
    if (!(base >= MIN_BASE && base <= MAX_BASE)) {
      throw new IllegalArgumentException(
          "base: " + base + " (expected: " + MIN_BASE + ".." + MAX_BASE + ")");
    }
    this.base = base;
    this.logOfBase = StrictMath.log(base);
  }

  double base() {
    return base;
  }

  /** The relative standard error of a large count. */
  public double standardError() {
    return StrictMath.sqrt((base - 1) / 2);
  }

  /** The rounded count that an exponent represents, saturating at {@link Long#MAX_VALUE}. */
  long count(int exponent) {
    return Math.round(value(exponent));
  }

  /**
   * The exponent after an increment.
   *
   * @param delta may be negative; the count stops at 0
   * @param coin a uniform random number in {@code [0, 1)}
   */
  char add(char exponent, long delta, double coin) {
    if (delta == 1) {
      boolean raised = exponent < MAX_EXPONENT && coin < StrictMath.exp(-exponent * logOfBase);
      return raised ? (char) (exponent + 1) : exponent;
    }
    return exponentOf(value(exponent) + delta, coin);
  }

  /** Rounds a count to an adjacent exponent, without bias over {@code coin}. */
  private char exponentOf(double count, double coin) {
    if (!(count > 0)) {
      return 0;
    }
    int below = (int) Math.min(MAX_EXPONENT, StrictMath.log1p(count * (base - 1)) / logOfBase);
    // The logarithm may be off by a rounding error either way.
    while (below > 0 && value(below) > count) {
      below--;
    }
    while (below < MAX_EXPONENT && value(below + 1) <= count) {
      below++;
    }
    if (below == MAX_EXPONENT) {
      return MAX_EXPONENT;
    }
    double floor = value(below);
    boolean raised = coin < (count - floor) / (value(below + 1) - floor);
    return (char) (raised ? below + 1 : below);
  }

  private double value(int exponent) {
    return StrictMath.expm1(exponent * logOfBase) / (base - 1);
  }
}
