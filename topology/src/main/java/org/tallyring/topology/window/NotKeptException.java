package org.tallyring.topology.window;

import java.util.Locale;

/** The buckets that a question is about are not kept any more. */
public final class NotKeptException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final long keptFromMillis;

  /**
   * @param keptFromMillis the start of the oldest bucket that is kept
   */
  NotKeptException(String message, long keptFromMillis) {
    super(message);
    this.keptFromMillis = keptFromMillis;
  }

  /** What is asked for begins before the oldest bucket of a level that is kept. */
  static NotKeptException tooOld(
      String what, WindowLevel level, Calendar calendar, long keptFromMillis) {
    return new NotKeptException(
        what
            + " (expected: "
            + calendar.text(keptFromMillis)
            + " or later; earlier "
            + plural(level)
            + " have expired)",
        keptFromMillis);
  }

  /** What buckets of a level are called. */
  static String plural(WindowLevel level) {
    return (level == WindowLevel.MINUTE ? "bucket" : level.name().toLowerCase(Locale.ROOT)) + "s";
  }

  /** The start of the oldest bucket that is kept. */
  public long keptFromMillis() {
    return keptFromMillis;
  }
}
