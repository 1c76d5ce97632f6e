package org.tallyring.systemtests.chaos;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Measures how long writes to each range stall.
 *
 * <p>A range stalls while a write is pending and none is acknowledged. A gap ends at an
 * acknowledgement, and starts at the previous one or when the write was sent, whichever is later.
 * An idle range therefore has no gap, and the result does not depend on the write rate.
 * Thread-safe.
 */
final class WriteGaps {

  /** A stall of one range, in nanoseconds on the load's clock. */
  record Gap(int range, long from, long to) {

    private static final Gap NONE = new Gap(0, 0, 0);

    long millis() {
      return (to - from) / 1_000_000;
    }

    /** Describes the gap with times relative to {@code moment}. */
    String since(long moment) {
      return "%d ms (range %d, from %d to %d ms)"
          .formatted(millis(), range, (from - moment) / 1_000_000, (to - moment) / 1_000_000);
    }
  }

  /** A gap of this length is an outage, which health must report. */
  static final Duration OUTAGE = Duration.ofSeconds(15);

  private final long[] lastAck;
  private final List<Gap> outages = new ArrayList<>();
  private Gap worst = Gap.NONE;

  WriteGaps(int ranges) {
    lastAck = new long[ranges];
    Arrays.fill(lastAck, Long.MIN_VALUE);
  }

  /** Records an acknowledgement. Both times are nanoseconds on the same clock. */
  synchronized void acknowledged(int range, long sentAt, long now) {
    long since = Math.max(lastAck[range], sentAt);
    if (now - since > worst.to - worst.from) {
      worst = new Gap(range, since, now);
    }
    if (now - since > OUTAGE.toNanos()) {
      outages.add(new Gap(range, since, now));
    }
    lastAck[range] = now;
  }

  /** All gaps so far that were outages. */
  synchronized List<Gap> outages() {
    return List.copyOf(outages);
  }

  /** Whether every range has acknowledged a write after {@code moment}. */
  synchronized boolean allAcknowledgedSince(long moment) {
    return Arrays.stream(lastAck).allMatch(ack -> ack > moment);
  }

  /** The ranges without an acknowledgement after {@code moment}. */
  synchronized int[] silentSince(long moment) {
    return IntStream.range(0, lastAck.length).filter(i -> lastAck[i] <= moment).toArray();
  }

  /** Returns and resets the worst gap of any range. */
  synchronized Gap takeWorst() {
    Gap taken = worst;
    worst = Gap.NONE;
    return taken;
  }
}
