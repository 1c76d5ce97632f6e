package org.tallyring.proto.window;

import java.util.Locale;
import java.util.Optional;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/** Converts between the API's {@link Window} enum and bucket levels or calendar periods. */
public final class Windows {

  private Windows() {}

  /**
   * Returns the level of a window; empty for calendar periods, for unknown values, and for {@code
   * WINDOW_BUCKET}, which depends on the metric.
   */
  public static Optional<WindowLevel> level(Window window) {
    return switch (window) {
      case WINDOW_MINUTE -> Optional.of(WindowLevel.MINUTE);
      case WINDOW_HOUR -> Optional.of(WindowLevel.HOUR);
      case WINDOW_DAY -> Optional.of(WindowLevel.DAY);
      case WINDOW_MONTH -> Optional.of(WindowLevel.MONTH);
      case WINDOW_ALL -> Optional.of(WindowLevel.ALL);
      case WINDOW_BUCKET,
          WINDOW_WEEK,
          WINDOW_QUARTER,
          WINDOW_YEAR,
          WINDOW_UNSPECIFIED,
          UNRECOGNIZED ->
          Optional.empty();
    };
  }

  /** Returns the calendar period of a window; empty for all other values. */
  public static Optional<CalendarPeriod> period(Window window) {
    for (CalendarPeriod period : CalendarPeriod.values()) {
      if (window(period) == window) {
        return Optional.of(period);
      }
    }
    return Optional.empty();
  }

  /** Returns the name used in parameters and documents, such as {@code hour}. */
  public static String name(Window window) {
    return window.name().substring(window.name().indexOf('_') + 1).toLowerCase(Locale.ROOT);
  }

  /** Returns the API's value for a calendar period. */
  public static Window window(CalendarPeriod period) {
    return switch (period) {
      case WEEK -> Window.WINDOW_WEEK;
      case QUARTER -> Window.WINDOW_QUARTER;
      case YEAR -> Window.WINDOW_YEAR;
    };
  }

  /** Returns the API's value for a level. */
  public static Window window(WindowLevel level) {
    return switch (level) {
      case MINUTE -> Window.WINDOW_MINUTE;
      case HOUR -> Window.WINDOW_HOUR;
      case DAY -> Window.WINDOW_DAY;
      case MONTH -> Window.WINDOW_MONTH;
      case ALL -> Window.WINDOW_ALL;
    };
  }
}
