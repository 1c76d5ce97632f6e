package org.tallyring.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.tallyring.load.keys.ZipfKeys;

/** A snapshot of the counts of all keys of a load. */
final class CountTable {

  private final long[][] byMetric;

  private CountTable(long[][] byMetric) {
    this.byMetric = byMetric;
  }

  /**
   * Reads the count of every key in every metric.
   *
   * @throws IllegalStateException if the reader omits a key
   */
  static CountTable read(CountReader reader, int metrics, int keys) {
    long[][] counts = new long[metrics][keys];
    for (int metric = 0; metric < metrics; metric++) {
      for (int from = 0; from < keys; from += CountReader.MAX_KEYS) {
        int to = Math.min(keys, from + CountReader.MAX_KEYS);
        List<String> page = new ArrayList<>(to - from);
        for (int rank = from; rank < to; rank++) {
          page.add(ZipfKeys.key(rank));
        }
        Map<String, Long> response = reader.read(metric, page);
        for (int rank = from; rank < to; rank++) {
          Long count = response.get(page.get(rank - from));
          if (count == null) {
            throw new IllegalStateException(
                "count: none of key " + page.get(rank - from) + " (expected: one of each)");
          }
          counts[metric][rank] = count;
        }
      }
    }
    return new CountTable(counts);
  }

  int metrics() {
    return byMetric.length;
  }

  int keys() {
    return byMetric[0].length;
  }

  long count(int metric, int rank) {
    return byMetric[metric][rank];
  }
}
