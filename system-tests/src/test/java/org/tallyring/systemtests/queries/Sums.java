package org.tallyring.systemtests.queries;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The counts of a key or a group.
 *
 * @param name the key or the label value
 * @param counts one per metric of {@link Shop#METRICS}
 * @param references the count in each of the four possible references of a trend
 */
record Sums(String name, List<Long> counts, List<Long> references) {

  static Sums of(String name, List<Sums> parts) {
    return new Sums(
        name,
        Shop.METRICS.stream()
            .map(metric -> parts.stream().mapToLong(part -> part.count(metric)).sum())
            .toList(),
        IntStream.range(0, 4)
            .mapToObj(i -> parts.stream().mapToLong(part -> part.references.get(i)).sum())
            .toList());
  }

  long count(String metric) {
    return counts.get(Shop.METRICS.indexOf(metric));
  }

  long baseline() {
    return references.stream().mapToLong(Long::longValue).sum();
  }
}
