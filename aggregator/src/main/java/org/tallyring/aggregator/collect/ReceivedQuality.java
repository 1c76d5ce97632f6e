package org.tallyring.aggregator.collect;

import java.util.OptionalLong;
import org.tallyring.aggregator.merge.Quality;
import org.tallyring.proto.internal.v1.CountQuality;

/** Converts {@code CountQuality} messages to {@link Quality}. */
final class ReceivedQuality {

  private ReceivedQuality() {}

  /** An unset message means that the counts are exact and complete. */
  static Quality of(CountQuality received) {
    return new Quality(
        received.getMaxError(),
        received.getStandardError(),
        received.hasSinceMillis()
            ? OptionalLong.of(received.getSinceMillis())
            : OptionalLong.empty());
  }
}
