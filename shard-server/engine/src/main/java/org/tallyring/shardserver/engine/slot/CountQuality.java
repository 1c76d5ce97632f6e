package org.tallyring.shardserver.engine.slot;

import org.tallyring.shardserver.engine.batch.AbsoluteSum;

/**
 * The accuracy and completeness of counts.
 *
 * @param maxError the bound on the absolute error of any count, in addition to {@code
 *     standardError}
 * @param standardError the relative standard error of large counts; 0 unless they are approximate
 * @param sinceMillis counts of earlier event times are missing; {@link #NOTHING_MISSING} if none
 *     are
 */
public record CountQuality(long maxError, double standardError, long sinceMillis) {

  /** The {@code sinceMillis} of complete counts. */
  public static final long NOTHING_MISSING = Long.MIN_VALUE;

  /** Exact and complete. */
  public static final CountQuality EXACT = new CountQuality(0, 0, NOTHING_MISSING);

  /** Complete counts with a bound on the absolute error. */
  public static CountQuality withMaxError(long maxError) {
    return new CountQuality(maxError, 0, NOTHING_MISSING);
  }

  /** Complete counts with a relative standard error. */
  public static CountQuality withStandardError(double standardError) {
    return new CountQuality(0, standardError, NOTHING_MISSING);
  }

  /** The quality of a count that comes from either source: the worse value of each component. */
  public CountQuality or(CountQuality other) {
    return new CountQuality(
        Math.max(maxError, other.maxError),
        Math.max(standardError, other.standardError),
        Math.max(sinceMillis, other.sinceMillis));
  }

  /** The quality of a sum of two counts: absolute error bounds add up. */
  public CountQuality plus(CountQuality other) {
    return new CountQuality(
        AbsoluteSum.add(maxError, other.maxError),
        // A sum's relative error is at most that of its worse term.
        Math.max(standardError, other.standardError),
        Math.max(sinceMillis, other.sinceMillis));
  }

  public org.tallyring.proto.internal.v1.CountQuality toProto() {
    org.tallyring.proto.internal.v1.CountQuality.Builder message =
        org.tallyring.proto.internal.v1.CountQuality.newBuilder()
            .setMaxError(maxError)
            .setStandardError(standardError);
    return (sinceMillis == NOTHING_MISSING ? message : message.setSinceMillis(sinceMillis)).build();
  }
}
