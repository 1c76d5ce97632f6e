package org.tallyring.files;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the range of an import's event times. A wrong format can parse every time without an error
 * but place all of them in the distant past, usually January 1970. Only the whole range reveals
 * that. Not thread-safe.
 */
final class EventTimes {

  /** Real events are rarely older than this, and misparsed ones usually are. */
  private static final Duration IMPLAUSIBLE_AGE = Duration.ofDays(20 * 365L);

  private final long now;
  private long earliest = Long.MAX_VALUE;
  private long latest = Long.MIN_VALUE;

  /**
   * Starts with an empty range.
   *
   * @param now later events are ignored, because shards reject future times
   */
  EventTimes(Instant now) {
    this.now = now.toEpochMilli();
  }

  void add(long millis) {
    if (millis <= now) {
      earliest = Math.min(earliest, millis);
      latest = Math.max(latest, millis);
    }
  }

  /** Returns a warning if all events are implausibly old, otherwise null. */
  @Nullable String warning() {
    if (latest == Long.MIN_VALUE || latest > now - IMPLAUSIBLE_AGE.toMillis()) {
      return null;
    }
    return "all event times are between "
        + Instant.ofEpochMilli(earliest)
        + " and "
        + Instant.ofEpochMilli(latest)
        + "; if that is wrong, set --time-format";
  }
}
