package org.tallyring.proto.time;

import com.google.protobuf.Timestamp;
import java.time.Instant;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.topology.window.WindowLevel;

/**
 * Tells the times of a query from timestamps that were never set. grpc-js sends a {@code Date} as
 * an empty timestamp, and Go sends its zero time as the start of the year 1. A caller that means
 * one of those instants adds a nanosecond, which queries round off.
 *
 * <p>An empty start is valid, because clients of 0.10.0 send it to mean "from the beginning".
 */
public final class QueryTimes {

  private QueryTimes() {}

  /** Converts a time that the user has chosen, such that {@link #check} accepts it. */
  public static Timestamp of(Instant time) {
    Timestamp.Builder converted =
        Timestamp.newBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano());
    return (isUnset(converted.build()) ? converted.setNanos(1) : converted).build();
  }

  /** As {@link #of(Instant)}, for epoch milliseconds. */
  public static Timestamp of(long millis) {
    return of(Instant.ofEpochMilli(millis));
  }

  /** Rejects a selector with an unset time, with BAD_WINDOW. */
  public static void check(WindowSelector window) {
    check("window.time", window.hasTime(), window.getTime());
    checkStart("window.start_time", window.hasStartTime(), window.getStartTime());
    check("window.end_time", window.hasEndTime(), window.getEndTime());
  }

  /** Rejects a field that is present and has an unset time, with BAD_WINDOW. */
  public static void check(String field, boolean present, Timestamp time) {
    if (present && isUnset(time)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          field,
          Instant.ofEpochSecond(time.getSeconds()) + " is the value of an unset time",
          "a Timestamp with its seconds set, and not a JavaScript Date; for this very time, set nanos to 1");
    }
  }

  /** As {@link #check(String, boolean, Timestamp)}, but accepts an empty timestamp. */
  public static void checkStart(String field, boolean present, Timestamp time) {
    check(field, present && time.getSeconds() != 0, time);
  }

  private static boolean isUnset(Timestamp time) {
    return time.getNanos() == 0
        && (time.getSeconds() == 0 || time.getSeconds() == WindowLevel.MIN_TIME_MILLIS / 1000);
  }
}
