package org.tallyring.systemtests.queries;

import java.util.List;

/**
 * The counts of a key or a group.
 *
 * @param name the key or the label value
 * @param counts one per metric of {@link Shop#METRICS}
 * @param baseline the count over the baseline of a trend
 */
record Sums(String name, List<Long> counts, long baseline) {

  static Sums of(String name, List<Sums> parts) {
    return new Sums(
        name,
        Shop.METRICS.stream()
            .map(metric -> parts.stream().mapToLong(part -> part.count(metric)).sum())
            .toList(),
        parts.stream().mapToLong(Sums::baseline).sum());
  }

  long count(String metric) {
    return counts.get(Shop.METRICS.indexOf(metric));
  }
}
