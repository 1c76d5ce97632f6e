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
 * Where a date begins
 * -------------------
 * Clocks are put forward and back, at midnight too, and countries have left out whole dates. What all of
 * that has in common is that from one moment to the next a clock shows a time it may have shown before, or
 * leaves times out. So everything here is said by one rule: a date, and with it a day, begins at the first
 * moment at which the clock shows it or later. A day that begins at a gap begins after it; an hour that
 * comes again after midnight belongs to the date that has begun; a date that was left out begins where the
 * next one does and has no day.
 *
 * Hours and what is shorter are those of the clock's face, and end too where the clock is moved. So a
 * bucket never holds two different times of the clock's face, and shorter ones always lie within hours.
 */

/**
 * The clock of a place, which decides where its hours, days and months begin: how far it is ahead
 * of UTC, from each moment on at which that changed. It is made of numbers and not of the rules
 * that a JVM happens to know, which change with its release. Immutable.
 */
public final class Calendar {

  /** The calendar of those that name no zone. */
  public static final Calendar UTC = new Calendar("", new long[0], new long[] {0});

  private static final long HOUR_MILLIS = 3_600_000L;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;
  private static final long MAX_OFFSET_MILLIS = 18 * HOUR_MILLIS;
  private static final long MINUTE_MILLIS = 60_000L;

  private final String zone;

  /** When the clock was moved, rising. */
  private final long[] changes;

  /** How far it is ahead of UTC: before the first change, and after each. */
  private final long[] offsets;

  private Calendar(String zone, long[] changes, long[] offsets) {
    this.zone = zone;
    this.changes = changes;
    this.offsets = offsets;
  }

  /**
   * The calendar of a zone.
   *
   * @param zone its name
   * @param changesMillis the moments at which its clock was or will be moved
   * @param offsetsMillis how far it is ahead of UTC before the first of them and after each
   * @throws IllegalArgumentException if these are no clock
   */
  public static Calendar of(String zone, long[] changesMillis, long[] offsetsMillis) {
    boolean isClock = !zone.isEmpty() && offsetsMillis.length == changesMillis.length + 1;
    for (int i = 0; isClock && i < offsetsMillis.length; i++) {
      isClock =
          Math.abs(offsetsMillis[i]) <= MAX_OFFSET_MILLIS
              && (i < 2 || changesMillis[i - 1] > changesMillis[i - 2]);
    }
    if (!isClock) {
      throw new IllegalArgumentException(
          "time_zone: "
              + zone
              + " (expected: ascending transitions, and one more offset than transitions)");
    }
    return new Calendar(zone, changesMillis.clone(), offsetsMillis.clone());
  }

  /** The name of the zone; empty for {@link #UTC}. */
  public String zone() {
    return zone;
  }

  /** When its clock was or will be moved, rising. */
  public LongStream changesMillis() {
    return LongStream.of(changes);
  }

  /** How far its clock is ahead of UTC: before the first change and after each. */
  public LongStream offsetsMillis() {
    return LongStream.of(offsets);
  }

  /** The same with only those changes that lie between two times. */
  public Calendar between(long startMillis, long endMillis) {
    int first = at(startMillis);
    int last = at(endMillis);
    return new Calendar(
        zone,
        Arrays.copyOfRange(changes, first, last),
        Arrays.copyOfRange(offsets, first, last + 1));
  }

  @SuppressWarnings("ReferenceEquality") // Another one without changes has a name to show.
  boolean isUtc() {
    return this == UTC;
  }

  /** The index of the offset at a time. */
  private int at(long timeMillis) {
    int found = Arrays.binarySearch(changes, timeMillis);
    return found < 0 ? -found - 1 : found + 1;
  }

  private long from(int at) {
    return at == 0 ? Long.MIN_VALUE : changes[at - 1];
  }

  private long until(int at) {
    return at == changes.length ? Long.MAX_VALUE : changes[at];
  }

  /** How far the clock is ahead of UTC at a time, in milliseconds. */
  public long offsetMillis(long timeMillis) {
    return offsets[at(timeMillis)];
  }

  /** What the clock shows, in milliseconds since it showed 1970-01-01T00:00. */
  long shown(long timeMillis) {
    return timeMillis + offsetMillis(timeMillis);
  }

  /**
   * The first moment at which the clock shows a time or a later one.
   *
   * @param shownMillis in milliseconds since it showed 1970-01-01T00:00
   */
  public long firstAt(long shownMillis) {
    // No clock is a day ahead, so that it showed less a day before.
    int at = at(shownMillis - DAY_MILLIS);
    while (at < changes.length && changes[at] + offsets[at] <= shownMillis) {
      at++;
    }
    return Math.max(from(at), shownMillis - offsets[at]);
  }

  /**
   * When the clock has come as far since one time as it had since another.
   *
   * @param sinceMillis the one time
   * @param otherMillis the other time
   * @param timeMillis an edge after the other time
   */
  long sameTime(long sinceMillis, long otherMillis, long timeMillis) {
    return firstAt(shown(sinceMillis) + shown(timeMillis - 1) + 1 - shown(otherMillis));
  }

  /** The start of the part of an hour that contains a time; the hour is cut into equal ones. */
  long partStart(long partMillis, long timeMillis) {
    int at = at(timeMillis);
    long shown = timeMillis + offsets[at];
    return Math.max(from(at), Math.floorDiv(shown, partMillis) * partMillis - offsets[at]);
  }

  /** Its end. */
  long partEnd(long partMillis, long timeMillis) {
    int at = at(timeMillis);
    long shown = timeMillis + offsets[at];
    return Math.min(until(at), (Math.floorDiv(shown, partMillis) + 1) * partMillis - offsets[at]);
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
    long date = Math.floorDiv(shown(timeMillis), DAY_MILLIS);
    while (firstOf(date + 1) <= timeMillis) {
      date++;
    }
    return date;
  }

  /** The date of the day that contains a time. */
  public LocalDate dateOf(long timeMillis) {
    return LocalDate.ofEpochDay(date(timeMillis));
  }

  /** The start of a date's day. */
  public long startOf(LocalDate date) {
    return firstOf(date.toEpochDay());
  }

  /** The hour that the clock shows at a time, 0 to 23. */
  public int hourOfDay(long timeMillis) {
    return (int) (Math.floorMod(shown(timeMillis), DAY_MILLIS) / HOUR_MILLIS);
  }

  /** The first date of its month. */
  private long month(long timeMillis) {
    return LocalDate.ofEpochDay(date(timeMillis)).withDayOfMonth(1).toEpochDay();
  }

  private long firstOf(long date) {
    return firstAt(date * DAY_MILLIS);
  }

  /** A time as people write it there: {@code 2026-10-02T00:00:00+05:30}, or in UTC. */
  public String text(long timeMillis) {
    long offset = offsetMillis(timeMillis);
    Instant time = Instant.ofEpochMilli(timeMillis);
    if (isUtc() || offset % MINUTE_MILLIS != 0) {
      // Offsets with seconds, of times before railways, are not written by many.
      return time.toString();
    }
    ZoneOffset ahead = ZoneOffset.ofTotalSeconds((int) (offset / 1_000));
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(OffsetDateTime.ofInstant(time, ahead));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof Calendar that
            && zone.equals(that.zone)
            && Arrays.equals(changes, that.changes)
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
