package org.tallyring.query.scan;

import com.google.common.primitives.Longs;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.ScanColumn;

/**
 * Tracks how many steps of a funnel each key has taken, bucket by bucket. Not thread-safe.
 *
 * <p>The order within a bucket is unknown, so each key advances twice: under the order that takes
 * the most steps, and under the one that takes the fewest. The true number lies between them.
 */
final class FunnelProgress {

  /** For each step, the first step that reads the same column. */
  private final int[] columnOf;

  /** By column and slot, the count in the current bucket, up to the number of steps. */
  private final byte[][] counts;

  /** By slot, the steps taken under the best order and under the worst. */
  private final byte[] maxSteps;

  private final byte[] minSteps;

  /** By step, the keys that reached it under the best order and under the worst. */
  private final long[] possible;

  private final long[] certain;

  /** The slots with counts in the current bucket, once per column. */
  private IntStream.Builder active = IntStream.builder();

  FunnelProgress(List<ScanColumn> steps, int keys) {
    columnOf = steps.stream().mapToInt(steps::indexOf).toArray();
    counts = new byte[steps.size()][keys];
    maxSteps = new byte[keys];
    minSteps = new byte[keys];
    possible = new long[steps.size()];
    certain = new long[steps.size()];
  }

  /** The columns to read, without repeated ones. */
  int[] columns() {
    return Arrays.stream(columnOf).distinct().toArray();
  }

  /** Sets a key's positive count of a column in the current bucket. */
  void set(int column, int slot, long count) {
    counts[column][slot] = (byte) Math.min(count, columnOf.length);
    active.add(slot);
  }

  /** Advances the keys that have counts in the current bucket, and starts the next bucket. */
  void endBucket() {
    active.build().forEach(this::advance);
    active = IntStream.builder();
  }

  private void advance(int slot) {
    int steps = columnOf.length;
    // In the worst order, the column of the next step comes last, and no other column is used.
    if (minSteps[slot] < steps) {
      int column = columnOf[minSteps[slot]];
      int end = Math.min(steps, minSteps[slot] + counts[column][slot]);
      while (minSteps[slot] < end && columnOf[minSteps[slot]] == column) {
        certain[minSteps[slot]++]++;
      }
    }
    while (maxSteps[slot] < steps && counts[columnOf[maxSteps[slot]]][slot] > 0) {
      counts[columnOf[maxSteps[slot]]][slot]--;
      possible[maxSteps[slot]++]++;
    }
    for (byte[] bySlot : counts) {
      bySlot[slot] = 0;
    }
  }

  /** The keys that may have reached each step, followed by those that certainly did. */
  long[] reached() {
    return Longs.concat(possible, certain);
  }
}
