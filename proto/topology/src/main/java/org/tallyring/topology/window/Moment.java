package org.tallyring.topology.window;

/**
 * Selects a window, or the end of a span.
 *
 * @param kind how the time is determined
 * @param timeMillis epoch milliseconds, in local time for {@link Kind#SHOWN}; 0 for the kinds that
 *     follow the current time
 */
public record Moment(Kind kind, long timeMillis) {

  /** How the time is determined. */
  public enum Kind {
    /** Now: the window that contains it, the span that ends with it. */
    CURRENT,
    /** The latest final window; the span that ends with the latest final bucket. */
    SEALED,
    /** An explicit instant: the window that contains it, the span that ends with it. */
    TIME,
    /** Like {@link #TIME}, but a local time in the namespace's zone. */
    SHOWN
  }

  /** The current time. */
  public static final Moment CURRENT = new Moment(Kind.CURRENT, 0);

  /** The latest final bucket. */
  public static final Moment SEALED = new Moment(Kind.SEALED, 0);

  /**
   * Selects an instant.
   *
   * @throws IllegalArgumentException if it is outside the years 1 to 9999
   */
  public static Moment at(long timeMillis) {
    return new Moment(Kind.TIME, checked("window.time", timeMillis));
  }

  /**
   * Selects a local time in the namespace's zone, in milliseconds since 1970-01-01T00:00 local.
   *
   * @throws IllegalArgumentException if it is outside the years 1 to 9999
   */
  public static Moment shown(long localMillis) {
    return new Moment(Kind.SHOWN, checked("window.time", localMillis));
  }

  /** Returns whether it advances with the current time. */
  boolean isMoving() {
    return kind == Kind.CURRENT || kind == Kind.SEALED;
  }

  /** Converts a local time to an instant; other kinds are returned unchanged. */
  Moment by(Calendar calendar) {
    return kind == Kind.SHOWN ? new Moment(Kind.TIME, calendar.firstAt(timeMillis)) : this;
  }

  /**
   * Validates an event time.
   *
   * @param name the field name for the error message
   * @throws IllegalArgumentException if it is outside the years 1 to 9999
   */
  static long checked(String name, long timeMillis) {
    if (timeMillis < WindowLevel.MIN_TIME_MILLIS || timeMillis >= WindowLevel.MAX_TIME_MILLIS) {
      throw new IllegalArgumentException(
          name + ": " + timeMillis + " ms (expected: in the years 1 to 9999)");
    }
    return timeMillis;
  }
}
