package org.tallyring.benchmarks.scaling;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.load.keys.ZipfKeys;

/**
 * Generates the increments of {@link SizeRun}, and the rankings that they must produce. Each key is
 * counted once, and then Zipf traffic follows. An increment of that traffic is a function of its
 * number, so the generator stores nothing per key.
 *
 * @param loadMillis the event time of each key's first increment
 * @param trafficMillis when the traffic starts
 * @param rate the traffic's increments per second
 */
record SizeData(int keys, long loadMillis, long trafficMillis, int rate) {

  static final String NAMESPACE = "size";
  static final String METRIC = "views";
  static final int K = 1_000;

  /** The first increments take these ages in turn, so that the four windows differ. */
  private static final List<Duration> AGES =
      List.of(Duration.ZERO, Duration.ofHours(1), Duration.ofDays(1), Duration.ofDays(32));

  private static final int AGED_INCREMENTS = 10_000;

  /** The top {@value #K} keys with their counts, and the sum over all keys. */
  record Ranking(List<Map.Entry<String, Long>> top, long total) {}

  Increment.Builder increment(int number) {
    return Increment.builder(METRIC, ZipfKeys.key(rank(number)))
        .eventTimeMillis(timeMillis(number));
  }

  /** The continuous form of Zipf's law with exponent 1, which needs no table of all keys. */
  private int rank(int number) {
    return (int) Math.pow(keys, new SplittableRandom(number).nextDouble()) - 1;
  }

  private long timeMillis(int number) {
    long age = number < AGED_INCREMENTS ? AGES.get(number % AGES.size()).toMillis() : 0;
    return trafficMillis + number * 1_000L / rate - age;
  }

  /** The ranking of a period after some traffic, which must have reached {@value #K} keys. */
  Ranking expected(int increments, long startMillis, long endMillis) {
    LongPredicate inPeriod = millis -> millis >= startMillis && millis < endMillis;
    long loaded = inPeriod.test(loadMillis) ? 1 : 0;
    int[] ranks =
        IntStream.range(0, increments)
            .filter(number -> inPeriod.test(timeMillis(number)))
            .map(this::rank)
            .sorted()
            .toArray();
    PriorityQueue<Map.Entry<String, Long>> top =
        new PriorityQueue<>(
            Map.Entry.<String, Long>comparingByValue()
                .thenComparing(Map.Entry::getKey, Comparator.reverseOrder()));
    for (int from = 0, to = 0; from < ranks.length; from = to) {
      while (to < ranks.length && ranks[to] == ranks[from]) {
        to++;
      }
      long count = loaded + to - from;
      if (top.size() < K || count >= top.element().getValue()) {
        top.add(Map.entry(ZipfKeys.key(ranks[from]), count));
      }
      if (top.size() > K) {
        top.remove();
      }
    }
    return new Ranking(
        top.stream().sorted(Collections.reverseOrder(top.comparator())).toList(),
        loaded * keys + ranks.length);
  }
}
