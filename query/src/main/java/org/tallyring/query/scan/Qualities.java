package org.tallyring.query.scan;

import com.google.common.math.LongMath;
import org.tallyring.proto.internal.v1.CountQuality;

/** Combines error bounds. */
public final class Qualities {

  private Qualities() {}

  /** The bounds of counts of which each has one of two qualities. */
  public static CountQuality worse(CountQuality one, CountQuality other) {
    if (one.equals(other)) {
      return one;
    }
    CountQuality.Builder worse =
        one.toBuilder()
            .setMaxError(Math.max(one.getMaxError(), other.getMaxError()))
            .setStandardError(Math.max(one.getStandardError(), other.getStandardError()));
    if (other.hasSinceMillis()
        && (!one.hasSinceMillis() || other.getSinceMillis() > one.getSinceMillis())) {
      worse.setSinceMillis(other.getSinceMillis());
    }
    return worse.build();
  }

  /** The bounds of a sum of two counts. */
  static CountQuality sum(CountQuality one, CountQuality other) {
    return worse(one, other).toBuilder()
        .setMaxError(LongMath.saturatedAdd(one.getMaxError(), other.getMaxError()))
        .build();
  }
}
