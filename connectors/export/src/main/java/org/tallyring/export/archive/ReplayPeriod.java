package org.tallyring.export.archive;

import com.google.common.base.Splitter;
import java.time.Instant;
import java.util.List;
import org.tallyring.topology.window.WindowLevel;

/**
 * The event times that a replay counts.
 *
 * @param endMillis exclusive
 */
public record ReplayPeriod(long startMillis, long endMillis) {

  public static final ReplayPeriod ALL =
      new ReplayPeriod(WindowLevel.MIN_TIME_MILLIS, WindowLevel.MAX_TIME_MILLIS);

  /** The period of a {@link #part}. */
  static ReplayPeriod ofPart(String part) {
    List<String> words = Splitter.on(' ').splitToList(part);
    return words.size() == 1
        ? ALL
        : new ReplayPeriod(Long.parseLong(words.get(1)), Long.parseLong(words.get(2)));
  }

  /**
   * Late events interleave the rows of two periods, so each is a source part with its own
   * positions.
   */
  String part(String name) {
    return equals(ALL) ? name : name + " " + startMillis + " " + endMillis;
  }

  boolean contains(ArchivedRow row) {
    long millis = row.eventTime().toEpochMilli();
    return overlaps(millis, millis);
  }

  boolean overlaps(long minMillis, long maxMillis) {
    return maxMillis >= startMillis && minMillis < endMillis;
  }

  /** Describes the options that select it. */
  String options() {
    return (startMillis == ALL.startMillis
            ? "no --start"
            : "--start " + Instant.ofEpochMilli(startMillis))
        + " and "
        + (endMillis == ALL.endMillis ? "no --end" : "--end " + Instant.ofEpochMilli(endMillis));
  }
}
