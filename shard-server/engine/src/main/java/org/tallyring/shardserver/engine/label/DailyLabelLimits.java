package org.tallyring.shardserver.engine.label;

import com.google.common.primitives.Ints;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Limits each label to {@value LabelValues#MAX_VALUES} values per day of event time, so that old
 * values do not crowd out today's. Longer periods are sums of days and have no limit of their own.
 * From storage format 11, the {@linkplain LabelValues#EXEMPT_VALUES first values} do not count.
 */
public final class DailyLabelLimits {

  private static final int[] NONE = {};

  private int labels;
  private long valueCount;

  /** The sorted value numbers, by day start and label. The sorted arrays are copy-on-write. */
  private final NavigableMap<Long, int[][]> days = new TreeMap<>();

  /** Receives the values of one label on one day. */
  public interface Visitor {

    /** Receives sorted value numbers, which it must not modify. */
    void visit(long dayStartMillis, int label, int[] values);
  }

  public DailyLabelLimits(int labels) {
    this.labels = labels;
  }

  /** Appends a label without values. */
  public void addLabel() {
    labels++;
    days.replaceAll((start, day) -> {
      int[][] longer = Arrays.copyOf(day, labels);
      longer[labels - 1] = NONE;
      return longer;
    });
  }

  /** The values of a day, to pass to the methods below. */
  public int[][] day(long startMillis) {
    int[][] day = days.get(startMillis);
    if (day == null) {
      day = new int[labels][];
      Arrays.fill(day, NONE);
      days.put(startMillis, day);
    }
    return day;
  }

  /** Whether a label had a value on a day. The absence of a value is always allowed. */
  static boolean has(int[][] day, int label, int value) {
    return value == LabelValues.NONE || Arrays.binarySearch(day[label], value) >= 0;
  }

  /** Whether a label can get another value on a day. The absence of a value counts as one. */
  static boolean hasRoom(int[][] day, int label) {
    return day[label].length + 1 < LabelValues.MAX_VALUES;
  }

  void add(int[][] day, int label, int value) {
    if (!has(day, label, value)) {
      int[] values = Arrays.copyOf(day[label], day[label].length + 1);
      values[values.length - 1] = value;
      Arrays.sort(values);
      day[label] = values;
      valueCount++;
    }
  }

  /** The retained days that overlap a time. */
  Collection<int[][]> overlapping(Interval time) {
    return time.level() == WindowLevel.ALL
        ? days.values()
        : days.subMap(time.width().start(WindowLevel.DAY, time.startMillis()), time.endMillis())
            .values();
  }

  /** Drops the days that start before a time. */
  public void retire(long startMillis) {
    for (int[][] day : days.headMap(startMillis).values()) {
      valueCount -= Arrays.stream(day).mapToInt(values -> values.length).sum();
    }
    days.headMap(startMillis).clear();
  }

  /** Visits all labels that have values, by day. */
  public void forEach(Visitor visitor) {
    days.forEach((start, day) -> {
      for (int label = 0; label < labels; label++) {
        if (day[label].length > 0) {
          visitor.visit(start, label, day[label]);
        }
      }
    });
  }

  /**
   * Adds values that a snapshot holds.
   *
   * @throws IllegalArgumentException if the metric has no such label
   */
  public void restore(long dayStartMillis, int label, List<Integer> values) {
    SnapshotChecks.require(label >= 0 && label < labels, "the snapshot has an unknown label");
    int[][] day = day(dayStartMillis);
    day[label] = Ints.concat(day[label], Ints.toArray(values));
    Arrays.sort(day[label]);
    valueCount += values.size();
  }

  public long bytes() {
    return 64L * days.size() + Integer.BYTES * valueCount;
  }
}
