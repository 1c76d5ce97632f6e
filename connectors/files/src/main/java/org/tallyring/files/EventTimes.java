package org.tallyring.files;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Between which times the events of a run lie. A wrong format can read every time without an error
 * and put all of them into another age, mostly January 1970; only the whole run shows it. Not
 * thread-safe.
 */
final class EventTimes {

  /** Files of real events are seldom older; what a wrong format makes of them mostly is. */
  private static final Duration UNLIKELY_AGE = Duration.ofDays(20 * 365L);

  private final long now;
  private long earliest = Long.MAX_VALUE;
  private long latest = Long.MIN_VALUE;

  /**
   * No events yet.
   *
   * @param now events after it are no evidence: a shard refuses them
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

  /** What is unlikely about the events, in a sentence; null if nothing is. */
  @Nullable String doubt() {
    if (latest == Long.MIN_VALUE || latest > now - UNLIKELY_AGE.toMillis()) {
      return null;
    }
    return "all event times are between "
        + Instant.ofEpochMilli(earliest)
        + " and "
        + Instant.ofEpochMilli(latest)
        + "; if that is wrong, set --time-format";
  }
}
