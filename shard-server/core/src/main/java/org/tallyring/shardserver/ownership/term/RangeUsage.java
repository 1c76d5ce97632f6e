package org.tallyring.shardserver.ownership.term;

import java.util.ArrayDeque;
import java.util.Deque;
import org.tallyring.proto.v1.RangeStatus;

/**
 * Measures a range's increment rate over about the last minute of this term, and the memory of its
 * state. Confined to the range's loop.
 */
final class RangeUsage {

  static final long SPAN_MILLIS = 60_000;

  /** The minimum interval between samples. */
  static final long STEP_MILLIS = 5_000;

  private record Sample(long atMillis, long increments) {}

  private final Deque<Sample> samples = new ArrayDeque<>();
  private long bytes;

  RangeUsage(long increments, long nowMillis) {
    samples.add(new Sample(nowMillis, increments));
  }

  /** Samples the total number of increments and the size of the state. */
  void measure(long increments, long stateBytes, long nowMillis) {
    bytes = stateBytes;
    Sample newest = samples.getLast();
    if (nowMillis < newest.atMillis()) {
      // The clock stepped back, so earlier samples are invalid.
      samples.clear();
      samples.add(new Sample(nowMillis, increments));
    } else if (nowMillis - newest.atMillis() >= STEP_MILLIS) {
      samples.add(new Sample(nowMillis, increments));
    }
    while (nowMillis - samples.getFirst().atMillis() > SPAN_MILLIS && samples.size() > 1) {
      samples.removeFirst();
    }
  }

  /** Writes the size and the rate. */
  void writeTo(long increments, long nowMillis, RangeStatus.Builder status) {
    Sample oldest = samples.getFirst();
    long elapsed = Math.max(0, nowMillis - oldest.atMillis());
    status
        .setBytes(bytes)
        .setMeasuredMillis(elapsed)
        .setIncrementsPerSecond(
            elapsed == 0 ? 0 : (increments - oldest.increments()) * 1_000 / elapsed);
  }
}
