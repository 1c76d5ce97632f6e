package org.tallyring.aggregator.collect;

import java.util.List;
import org.tallyring.aggregator.merge.RangePart;

/**
 * The ranges' publications for one open window.
 *
 * @param parts one per contributing range, even if it has no keys
 * @param coverage the ranges that contributed
 * @param metricsRevision see {@link OpenRankings.Open}
 * @param changes the modification count of {@link CollectedRankings} before this was read
 * @param validUntilNanos when the first part expires, on the aggregator's monotonic clock
 */
record OpenWindow(
    List<RangePart> parts,
    Coverage coverage,
    long metricsRevision,
    long changes,
    long validUntilNanos) {

  /** Compares the parts by identity. */
  boolean hasSameParts(List<RangePart> others) {
    if (parts.size() != others.size()) {
      return false;
    }
    for (int i = 0; i < parts.size(); i++) {
      if (parts.get(i) != others.get(i)) {
        return false;
      }
    }
    return true;
  }
}
