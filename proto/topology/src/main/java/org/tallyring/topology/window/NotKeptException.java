package org.tallyring.topology.window;

import java.util.Locale;

/** The buckets that a query needs have expired. */
public final class NotKeptException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final long keptFromMillis;

  NotKeptException(String message, long keptFromMillis) {
    super(message);
    this.keptFromMillis = keptFromMillis;
  }

  /** Reports a query that starts before a level's retention cutoff. */
  static NotKeptException tooOld(
      String requested, WindowLevel level, Calendar calendar, long keptFromMillis) {
    return new NotKeptException(
        requested
            + " (expected: "
            + calendar.text(keptFromMillis)
            + " or later; earlier "
            + plural(level)
            + " have expired)",
        keptFromMillis);
  }

  /** Returns the name of a level's buckets, for messages. */
  static String plural(WindowLevel level) {
    return (level == WindowLevel.MINUTE ? "bucket" : level.name().toLowerCase(Locale.ROOT)) + "s";
  }

  /** Returns the retention cutoff: the start of the oldest retained bucket. */
  public long keptFromMillis() {
    return keptFromMillis;
  }
}
