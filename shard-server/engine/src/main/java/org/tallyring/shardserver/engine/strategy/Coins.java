package org.tallyring.shardserver.engine.strategy;

/**
 * Deterministic coin flips. A flip is a hash of the increment's identity in the journal, so two
 * engines that apply the same entries get the same flips.
 *
 * <p>The hash is the finalizer of SplittableRandom (Steele, Lea, Flood: Fast Splittable
 * Pseudorandom Number Generators, OOPSLA 2014; its constants are Stafford's variant 13), which
 * decorrelates consecutive inputs.
 */
final class Coins {

  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private Coins() {}

  /**
   * A number in {@code [0, 1)}, uniformly distributed over increments.
   *
   * @param increment the number of increments that the range applied before this one
   * @param salt distinguishes the counters that one increment updates
   */
  static double flip(long increment, long salt) {
    long bits = mix(mix(increment * GOLDEN + GOLDEN) + salt * GOLDEN);
    return (bits >>> 11) * 0x1.0p-53;
  }

  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
