package org.tallyring.proto.time;

import java.time.Instant;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects epoch timestamps that are in another unit than milliseconds, or were never set.
 *
 * <p>A number matches a unit if, in that unit, it falls in the years 2000 to 2099. Read as
 * milliseconds, such seconds lie between 11 January and 17 February 1970, and smaller units after
 * the year 9999, so no number matches two units.
 */
public final class EpochUnits {

  private static final long FROM_SECONDS = Instant.parse("2000-01-01T00:00:00Z").getEpochSecond();
  private static final long TO_SECONDS = Instant.parse("2100-01-01T00:00:00Z").getEpochSecond();

  private static final long YEAR_ONE = Instant.parse("0001-01-01T00:00:00Z").toEpochMilli();

  /** Explains the rejection of a time for which {@link #isZeroTime} is true. */
  public static final String ZERO_TIME =
      "is 0001-01-01, the value of an unset time in Go and .NET (expected: the time of the event)";

  /** What other languages and databases give for an unset time. Each is also a real time. */
  private static final Set<Long> UNSET =
      Set.of(
          0L, // A default number, and a JavaScript Date in grpc-js.
          -1L, // Kafka and C.
          -6_795_364_578_871L, // Go's zero time, as UnixNano() / 1e6.
          Instant.parse("1601-01-01T00:00:00Z").toEpochMilli(), // Windows.
          Instant.parse("1753-01-01T00:00:00Z").toEpochMilli(), // SqlDateTime.MinValue.
          Instant.parse("1899-12-30T00:00:00Z").toEpochMilli(), // OLE, Delphi and spreadsheets.
          Instant.parse("1900-01-01T00:00:00Z").toEpochMilli()); // SQL Server.

  private EpochUnits() {}

  /** Returns whether a time is the start of the year 1 in any zone, or that time in seconds. */
  public static boolean isZeroTime(long millis) {
    long day = TimeUnit.DAYS.toMillis(1);
    return (millis > YEAR_ONE - day && millis < YEAR_ONE + day) || millis == YEAR_ONE / 1000;
  }

  /** Returns whether a number is a valid time, but more likely unset or in seconds. */
  public static boolean isDoubtful(long millis) {
    return isUnset(millis) || looksLikeSeconds(millis);
  }

  /** Returns whether a number is what some language or database gives for an unset time. */
  public static boolean isUnset(long millis) {
    // The first test spares current times the lookup.
    return millis <= 0 && UNSET.contains(millis);
  }

  /** Returns whether a number that should be milliseconds looks like seconds. */
  private static boolean looksLikeSeconds(long millis) {
    return millis >= FROM_SECONDS && millis < TO_SECONDS;
  }

  /**
   * Returns a hint about the apparent unit, such as {@code looks like seconds, of
   * 2026-12-01T10:00:00Z}; null if the number matches no other unit than milliseconds, and is not
   * the value of an unset time.
   */
  public static @Nullable String mistaken(long millis) {
    if (UNSET.contains(millis)) {
      return "is the value of an unset time";
    }
    if (looksLikeSeconds(millis)) {
      return text("seconds", millis);
    }
    long micros = TimeUnit.MICROSECONDS.toSeconds(millis);
    if (looksLikeSeconds(micros)) {
      return text("microseconds", micros);
    }
    long nanos = TimeUnit.NANOSECONDS.toSeconds(millis);
    return looksLikeSeconds(nanos) ? text("nanoseconds", nanos) : null;
  }

  private static String text(String unit, long seconds) {
    return "looks like " + unit + ", of " + Instant.ofEpochSecond(seconds);
  }
}
