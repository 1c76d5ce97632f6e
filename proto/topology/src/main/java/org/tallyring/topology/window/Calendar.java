package org.tallyring.topology.window;

import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/*
 * Day boundaries
 * --------------
 * Offset transitions skip local times (a gap) or repeat them (an overlap), sometimes at midnight,
 * and some zones have skipped whole dates. One rule covers all cases: a day begins at the first
 * instant whose local time is its midnight or later. So a day that begins in a gap begins after it,
 * an hour that repeats after midnight belongs to the new date, and a skipped date has no bucket.
 *
 * Hours and shorter buckets follow local time, and also end at every transition. So a bucket never
 * spans two offsets, and shorter buckets always nest within hours.
 */

/**
 * A time zone as a table of UTC offsets and their transitions, which defines where hours, days and
 * months begin. It does not use the JVM's zone rules, which change between releases. Immutable.
 */
public final class Calendar {

  /** The calendar of namespaces without a time zone. */
  public static final Calendar UTC = new Calendar("", new long[0], new long[] {0});

  private static final long HOUR_MILLIS = 3_600_000L;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;
  private static final long MAX_OFFSET_MILLIS = 18 * HOUR_MILLIS;
  private static final long MINUTE_MILLIS = 60_000L;

  private final String zone;

  /** The instants of the offset transitions, ascending. */
  private final long[] transitions;

  /** The UTC offsets: before the first transition, and after each. */
  private final long[] offsets;

  private Calendar(String zone, long[] transitions, long[] offsets) {
    this.zone = zone;
    this.transitions = transitions;
    this.offsets = offsets;
  }

  /**
   * Creates the calendar of a zone.
   *
   * @param zone its name
   * @param changesMillis the instants of its past and future offset transitions, ascending
   * @param offsetsMillis the UTC offset before the first transition and after each
   * @throws IllegalArgumentException if the name is empty, or the arrays are inconsistent
   */
  public static Calendar of(String zone, long[] changesMillis, long[] offsetsMillis) {
    boolean isValid = !zone.isEmpty() && offsetsMillis.length == changesMillis.length + 1;
    for (int i = 0; isValid && i < offsetsMillis.length; i++) {
      isValid =
          Math.abs(offsetsMillis[i]) <= MAX_OFFSET_MILLIS
              && (i < 2 || changesMillis[i - 1] > changesMillis[i - 2]);
    }
    if (!isValid) {
      throw new IllegalArgumentException(
          "time_zone: "
              + zone
              + " (expected: ascending transitions, and one more offset than transitions)");
    }
    return new Calendar(zone, changesMillis.clone(), offsetsMillis.clone());
  }

  /** Returns the zone's name; empty for {@link #UTC}. */
  public String zone() {
    return zone;
  }

  /** Returns the instants of the offset transitions, ascending. */
  public LongStream changesMillis() {
    return LongStream.of(transitions);
  }

  /** Returns the UTC offsets: before the first transition and after each. */
  public LongStream offsetsMillis() {
    return LongStream.of(offsets);
  }

  /** Returns a copy with only the transitions between two times. */
  public Calendar between(long startMillis, long endMillis) {
    int first = offsetIndex(startMillis);
    int last = offsetIndex(endMillis);
    return new Calendar(
        zone,
        Arrays.copyOfRange(transitions, first, last),
        Arrays.copyOfRange(offsets, first, last + 1));
  }

  @SuppressWarnings("ReferenceEquality") // An equivalent named zone must still show its name.
  boolean isUtc() {
    return this == UTC;
  }

  /** The index of the offset at a time. */
  private int offsetIndex(long timeMillis) {
    int found = Arrays.binarySearch(transitions, timeMillis);
    return found < 0 ? -found - 1 : found + 1;
  }

  private long from(int offsetIndex) {
    return offsetIndex == 0 ? Long.MIN_VALUE : transitions[offsetIndex - 1];
  }

  private long until(int offsetIndex) {
    return offsetIndex == transitions.length ? Long.MAX_VALUE : transitions[offsetIndex];
  }

  /** Returns the UTC offset at a time, in milliseconds. */
  public long offsetMillis(long timeMillis) {
    return offsets[offsetIndex(timeMillis)];
  }

  /** Converts an instant to local time, in milliseconds since 1970-01-01T00:00 local. */
  public long localTime(long timeMillis) {
    return timeMillis + offsetMillis(timeMillis);
  }

  /**
   * Returns the first instant whose local time is the given one or later.
   *
   * @param localMillis milliseconds since 1970-01-01T00:00 local
   */
  public long firstAt(long localMillis) {
    // Offsets are below 24 h, so a day earlier the local time was still smaller.
    int offsetIndex = offsetIndex(localMillis - DAY_MILLIS);
    while (offsetIndex < transitions.length
        && transitions[offsetIndex] + offsets[offsetIndex] <= localMillis) {
      offsetIndex++;
    }
    return Math.max(from(offsetIndex), localMillis - offsets[offsetIndex]);
  }

  /**
   * Returns the instant at which as much local time has passed since one start as had passed since
   * another start at a given boundary.
   *
   * @param sinceMillis the start to measure from
   * @param otherMillis the other start
   * @param timeMillis a bucket boundary after the other start
   */
  long sameTime(long sinceMillis, long otherMillis, long timeMillis) {
    return firstAt(localTime(sinceMillis) + localTime(timeMillis - 1) + 1 - localTime(otherMillis));
  }

  /** The start of the bucket that contains a time, where hours are split into equal buckets. */
  long partStart(long partMillis, long timeMillis) {
    int offsetIndex = offsetIndex(timeMillis);
    long localTime = timeMillis + offsets[offsetIndex];
    return Math.max(
        from(offsetIndex),
        Math.floorDiv(localTime, partMillis) * partMillis - offsets[offsetIndex]);
  }

  /** The exclusive end of that bucket. */
  long partEnd(long partMillis, long timeMillis) {
    int offsetIndex = offsetIndex(timeMillis);
    long localTime = timeMillis + offsets[offsetIndex];
    return Math.min(
        until(offsetIndex),
        (Math.floorDiv(localTime, partMillis) + 1) * partMillis - offsets[offsetIndex]);
  }

  /** The start of the window that contains a time. */
  long start(WindowLevel level, long timeMillis) {
    return switch (level) {
      case MINUTE -> partStart(MINUTE_MILLIS, timeMillis);
      case HOUR -> partStart(HOUR_MILLIS, timeMillis);
      case DAY -> firstOf(date(timeMillis));
      case MONTH -> firstOf(month(timeMillis));
      case ALL -> 0;
    };
  }

  /** The end, exclusive, of the window that contains a time. */
  long end(WindowLevel level, long timeMillis) {
    return switch (level) {
      case MINUTE -> partEnd(MINUTE_MILLIS, timeMillis);
      case HOUR -> partEnd(HOUR_MILLIS, timeMillis);
      case DAY -> firstOf(date(timeMillis) + 1);
      case MONTH -> firstOf(LocalDate.ofEpochDay(month(timeMillis)).plusMonths(1).toEpochDay());
      case ALL -> Long.MAX_VALUE;
    };
  }

  /** The latest date that has begun, in days since 1970-01-01. */
  private long date(long timeMillis) {
    long date = Math.floorDiv(localTime(timeMillis), DAY_MILLIS);
    while (firstOf(date + 1) <= timeMillis) {
      date++;
    }
    return date;
  }

  /** The date of the day that contains a time. */
  public LocalDate dateOf(long timeMillis) {
    return LocalDate.ofEpochDay(date(timeMillis));
  }

  /** Returns the instant at which a date begins. */
  public long startOf(LocalDate date) {
    return firstOf(date.toEpochDay());
  }

  /** Returns the local hour of a time, 0 to 23. */
  public int hourOfDay(long timeMillis) {
    return (int) (Math.floorMod(localTime(timeMillis), DAY_MILLIS) / HOUR_MILLIS);
  }

  /** The first date of the month that contains a time, in days since 1970-01-01. */
  private long month(long timeMillis) {
    return LocalDate.ofEpochDay(date(timeMillis)).withDayOfMonth(1).toEpochDay();
  }

  private long firstOf(long date) {
    return firstAt(date * DAY_MILLIS);
  }

  /** Formats a time with its offset, such as {@code 2026-10-02T00:00:00+05:30}, or in UTC. */
  public String text(long timeMillis) {
    long offset = offsetMillis(timeMillis);
    Instant time = Instant.ofEpochMilli(timeMillis);
    if (isUtc() || offset % MINUTE_MILLIS != 0) {
      // Historical offsets with seconds are rarely supported, so those times are written in UTC.
      return time.toString();
    }
    ZoneOffset zoneOffset = ZoneOffset.ofTotalSeconds((int) (offset / 1_000));
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
        OffsetDateTime.ofInstant(time, zoneOffset));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof Calendar that
            && zone.equals(that.zone)
            && Arrays.equals(transitions, that.transitions)
            && Arrays.equals(offsets, that.offsets));
  }

  @Override
  public int hashCode() {
    return zone.hashCode();
  }

  @Override
  public String toString() {
    return isUtc() ? "UTC" : zone;
  }
}
