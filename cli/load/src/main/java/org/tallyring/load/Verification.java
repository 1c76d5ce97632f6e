package org.tallyring.load;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.load.keys.ZipfKeys;

/**
 * A comparison of every key's count with the sent increments.
 *
 * @param keys the number of counts compared: keys times metrics
 * @param differing the number of counts that differ
 * @param first the first differences, at most 10
 */
public record Verification(long keys, long differing, List<Difference> first) {

  private static final int MAX_REPORTED = 10;

  /** Copies the list. */
  public Verification {
    first = List.copyOf(first);
  }

  /**
   * A count that differs from the expected one.
   *
   * @param metric the metric's index, from 0
   * @param key the key
   * @param atLeast the lowest expected count
   * @param atMost the highest expected count; above {@code atLeast} if increments ended in doubt
   * @param counted the actual count
   */
  public record Difference(int metric, String key, long atLeast, long atMost, long counted) {}

  /**
   * Compares the counts.
   *
   * @param before the counts before anything was sent
   * @param after the counts after all calls have ended
   * @param outcomes identifies the sent increments that failed
   */
  static Verification of(CountTable before, CountTable after, SentCounts sent, Outcomes outcomes) {
    long differing = 0;
    List<Difference> first = new ArrayList<>();
    for (int metric = 0; metric < after.metrics(); metric++) {
      for (int rank = 0; rank < after.keys(); rank++) {
        long max = before.count(metric, rank) + sent.of(metric, rank) - outcomes.lost(metric, rank);
        long min = max - outcomes.inDoubt(metric, rank);
        long counted = after.count(metric, rank);
        if (counted < min || counted > max) {
          differing++;
          if (first.size() < MAX_REPORTED) {
            first.add(new Difference(metric, ZipfKeys.key(rank), min, max, counted));
          }
        }
      }
    }
    return new Verification((long) after.metrics() * after.keys(), differing, first);
  }
}
