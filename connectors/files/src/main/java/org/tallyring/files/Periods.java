package org.tallyring.files;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.tallyring.proto.internal.v1.RowDigest;

/**
 * The sum of the rows' hashes in each period of one length. Each length is a multiple of the
 * shorter ones, so sums can be merged into longer periods. Not thread-safe.
 */
final class Periods {

  static final long HOUR = 3_600;

  private static final long[] SECONDS = {1, 5, 15, 60, 300, 900, HOUR, 3 * HOUR, 6 * HOUR};

  /** Most files are short, and this keeps their segments small. */
  private static final int MAX_BELOW_AN_HOUR = 32;

  private static final int MAX_PERIODS = 128;

  private long seconds;

  /** By the number of the period since 1970. */
  private NavigableMap<Long, Integer> sums = new TreeMap<>();

  Periods(long seconds) {
    this.seconds = seconds;
  }

  long seconds() {
    return seconds;
  }

  void add(long second, int hash) {
    sums.merge(Math.floorDiv(second, seconds), hash, Integer::sum);
  }

  /** Adds stored periods, which must not be longer than these. */
  void add(RowDigest digest) {
    long period = 0;
    for (int i = 0; i < digest.getPeriodSumsCount(); i++) {
      period += digest.getPeriodGaps(i);
      add(period * digest.getPeriodSeconds(), digest.getPeriodSums(i));
    }
  }

  /** Lengthens the periods until they are few enough to be stored. */
  void bound() {
    while (sums.size() > (seconds < HOUR ? MAX_BELOW_AN_HOUR : MAX_PERIODS)) {
      lengthen();
    }
  }

  void lengthen() {
    Map<Long, Integer> shorter = sums;
    long before = seconds;
    seconds = LongStream.of(SECONDS).filter(each -> each > before).findFirst().orElse(2 * before);
    sums = new TreeMap<>();
    shorter.forEach((period, sum) -> add(period * before, sum));
  }

  void store(RowDigest.Builder digest) {
    digest.setPeriodSeconds(seconds).clearPeriodGaps().clearPeriodSums();
    long previous = 0;
    for (Map.Entry<Long, Integer> each : sums.entrySet()) {
      digest.addPeriodGaps(each.getKey() - previous).addPeriodSums(each.getValue());
      previous = each.getKey();
    }
  }

  /** Whether a time is in the hour, or the longer period, of some row. */
  boolean isNear(long second) {
    long length = Math.max(seconds, HOUR);
    long start = second - Math.floorMod(second, length);
    Long next = sums.ceilingKey(start / seconds);
    return next != null && next * seconds < start + length;
  }

  /** Whether a whole period lies between two times. */
  boolean hasPeriodWithin(long first, long last) {
    return Math.floorDiv(last + 1, seconds) > Math.ceilDiv(first, seconds);
  }

  /**
   * Finds the hours, or the longer periods, in which another file has the same rows. If periods are
   * shorter than an hour, most of them must be equal, because a single one can be by chance. Only
   * the time that both files cover is compared. One of them may begin or end within a period, so a
   * difference in the first or the last one is ignored.
   *
   * @param other has periods of the same length
   * @return the times at which the equal periods start, ascending
   */
  LongStream repeatedBy(Periods other, long firstSecond, long lastSecond) {
    long first = Math.floorDiv(firstSecond, seconds);
    long last = Math.floorDiv(lastSecond, seconds);
    Set<Long> compared = new TreeSet<>(sums.subMap(first, true, last, true).keySet());
    compared.addAll(other.sums.subMap(first, true, last, true).keySet());
    Map<Long, Integer> balance = new HashMap<>();
    for (long period : compared) {
      int ifDifferent = period == first || period == last ? 0 : -1;
      balance.merge(hour(period), isEqual(other, period) ? 1 : ifDifferent, Integer::sum);
    }
    return compared.stream()
        .filter(period -> isEqual(other, period) && balance.getOrDefault(hour(period), 0) > 0)
        .mapToLong(period -> period * seconds);
  }

  private boolean isEqual(Periods other, long period) {
    return sums.containsKey(period) && sums.get(period).equals(other.sums.get(period));
  }

  private long hour(long period) {
    return Math.floorDiv(period * seconds, HOUR);
  }
}
