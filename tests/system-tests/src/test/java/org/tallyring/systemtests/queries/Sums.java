package org.tallyring.systemtests.queries;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The counts of a key or a group.
 *
 * @param name the key or the label value
 * @param counts one per column of {@link Shop#COLUMNS}
 * @param references the count in each of the four possible references of a trend
 */
record Sums(String name, List<Long> counts, List<Long> references) {

  static Sums of(String name, List<Sums> parts) {
    return new Sums(
        name,
        Shop.COLUMNS.stream()
            .map(metric -> parts.stream().mapToLong(part -> part.count(metric)).sum())
            .toList(),
        IntStream.range(0, 4)
            .mapToObj(i -> parts.stream().mapToLong(part -> part.references.get(i)).sum())
            .toList());
  }

  long count(String metric) {
    return counts.get(Shop.COLUMNS.indexOf(metric));
  }

  long baseline() {
    return references.stream().mapToLong(Long::longValue).sum();
  }
}
