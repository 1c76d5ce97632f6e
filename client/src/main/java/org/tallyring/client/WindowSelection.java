package org.tallyring.client;

import com.google.protobuf.Timestamp;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.Align;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * The time that a query reads: a tumbling window, a sliding span or a date range. Immutable.
 *
 * <p>A span is computed from whole buckets, at the metric's base resolution while that is retained.
 * The base resolution is 1 minute by default, and 1 ms for a sliding window. The result's {@link
 * Label} reports the interval used. An older span must start and end on a retained hour, day or
 * month boundary in the namespace's time zone. Otherwise the query fails with WINDOW_NOT_RETAINED,
 * unless it uses {@link #around}.
 *
 * <p>With {@link WindowLevel#ALL}, every factory method selects all time.
 */
public final class WindowSelection {

  private static final String LEVEL_RULE =
      " (expected: hour, day, week, month, quarter, year, all or START..END)";
  private static final String RANGE_SEPARATOR = "..";
  private static final String AT_RULE =
      " (expected: current, sealed or a time like 2026-01-31T12:00:00Z)";

  private static final List<Window> KINDS =
      List.of(
          Window.WINDOW_HOUR,
          Window.WINDOW_DAY,
          Window.WINDOW_WEEK,
          Window.WINDOW_MONTH,
          Window.WINDOW_QUARTER,
          Window.WINDOW_YEAR,
          Window.WINDOW_ALL);

  private final WindowSelector selector;

  private WindowSelection(WindowSelector selector) {
    this.selector = selector;
  }

  /** All time. */
  public static WindowSelection allTime() {
    return current(WindowLevel.ALL);
  }

  /** The window that is in progress. */
  public static WindowSelection current(WindowLevel level) {
    return new WindowSelection(of(level).setCurrent(true).build());
  }

  /** The latest window that is final. */
  public static WindowSelection sealed(WindowLevel level) {
    return new WindowSelection(of(level).setSealed(true).build());
  }

  /** The window that contains {@code time}. */
  public static WindowSelection at(WindowLevel level, Instant time) {
    return new WindowSelection(of(level).setTime(QueryTimes.of(time)).build());
  }

  /** The week, quarter or year that is in progress. */
  public static WindowSelection current(CalendarPeriod period) {
    return new WindowSelection(of(period).setCurrent(true).build());
  }

  /** The latest week, quarter or year that is final. */
  public static WindowSelection sealed(CalendarPeriod period) {
    return new WindowSelection(of(period).setSealed(true).build());
  }

  /** The week, quarter or year that contains {@code time}. */
  public static WindowSelection at(CalendarPeriod period, Instant time) {
    return new WindowSelection(of(period).setTime(QueryTimes.of(time)).build());
  }

  /**
   * The date range from {@code start} to {@code end}, which is exclusive.
   *
   * @throws TallyringException with BAD_WINDOW if the end is not after the start
   */
  public static WindowSelection between(Instant start, Instant end) {
    if (!end.isAfter(start)) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "end: " + end + " (expected: after the start, " + start + ")");
    }
    return new WindowSelection(
        since(start).selector.toBuilder().setEndTime(QueryTimes.of(end)).build());
  }

  /**
   * The days from {@code start} to {@code end}, which is exclusive, in the namespace's time zone.
   *
   * @throws TallyringException with BAD_WINDOW if the end is not after the start
   */
  public static WindowSelection between(LocalDate start, LocalDate end) {
    return new WindowSelection(
        between(midnight(start), midnight(end)).selector.toBuilder()
            .setLocalStart(true)
            .setLocalEnd(true)
            .build());
  }

  /** The date range from {@code start} until now. */
  public static WindowSelection since(Instant start) {
    return new WindowSelection(
        WindowSelector.newBuilder().setStartTime(QueryTimes.of(start)).build());
  }

  /** The date range from the start of a day in the namespace's time zone until now. */
  public static WindowSelection since(LocalDate start) {
    return new WindowSelection(
        since(midnight(start)).selector.toBuilder().setLocalStart(true).build());
  }

  /**
   * The sliding span of this length that ends now. A query fails with BAD_WINDOW if the span is
   * shorter than the metric's base resolution.
   *
   * @throws TallyringException with BAD_WINDOW if the length is below 1 ms or above 400 days
   */
  public static WindowSelection last(Duration length) {
    return new WindowSelection(span(length).setCurrent(true).build());
  }

  /**
   * The sliding span of this length that ends at {@code end}. A query fails with BAD_WINDOW if the
   * span is shorter than the metric's base resolution.
   *
   * @throws TallyringException with BAD_WINDOW if the length is below 1 ms or above 400 days
   */
  public static WindowSelection lastUntil(Duration length, Instant end) {
    return new WindowSelection(span(length).setTime(QueryTimes.of(end)).build());
  }

  /**
   * Allows the span or date range to be widened to the smallest enclosing whole buckets, if no
   * retained buckets have its boundaries. {@link Label#isWider} reports whether it was widened.
   *
   * @throws TallyringException with BAD_WINDOW if this is a tumbling window
   */
  public WindowSelection around() {
    if (!selector.hasLast() && !selector.hasStartTime()) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_WINDOW, "align: around requires a span or a date range");
    }
    return new WindowSelection(selector.toBuilder().setAlign(Align.ALIGN_AROUND).build());
  }

  /**
   * Parses a selection.
   *
   * @param level {@code hour}, {@code day}, {@code week}, {@code month}, {@code quarter}, {@code
   *     year} or {@code all}; or a date range, {@code START..END} or {@code START..}, of ISO-8601
   *     dates or of times with an offset
   * @param at {@code current}, {@code sealed} or an ISO-8601 time with an offset; null for {@code
   *     sealed} and for a date range
   * @throws TallyringException with BAD_WINDOW if a string is none of these
   */
  public static WindowSelection parse(String level, @Nullable String at) {
    if (level.contains(RANGE_SEPARATOR)) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          at == null ? null : "at cannot be used with a date range");
      return parseRange(level);
    }
    WindowSelector.Builder selector =
        WindowSelector.newBuilder()
            .setWindow(
                KINDS.stream()
                    .filter(kind -> Windows.name(kind).equalsIgnoreCase(level))
                    .findFirst()
                    .orElseThrow(() ->
                        TallyringException.definite(
                            ErrorReason.ERROR_REASON_BAD_WINDOW, "window: " + level + LEVEL_RULE)));
    if (at == null || at.equals("sealed")) {
      return new WindowSelection(selector.setSealed(true).build());
    }
    if (at.equals("current")) {
      return new WindowSelection(selector.setCurrent(true).build());
    }
    try {
      return new WindowSelection(selector.setTime(QueryTimes.of(instant(at))).build());
    } catch (DateTimeException malformed) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_WINDOW, "at: " + at + AT_RULE, malformed);
    }
  }

  private static WindowSelection parseRange(String range) {
    int separator = range.indexOf(RANGE_SEPARATOR);
    String start = range.substring(0, separator);
    String end = range.substring(separator + RANGE_SEPARATOR.length());
    try {
      if (start.contains("T")) {
        return end.isEmpty() ? since(instant(start)) : between(instant(start), instant(end));
      }
      return end.isEmpty()
          ? since(LocalDate.parse(start))
          : between(LocalDate.parse(start), LocalDate.parse(end));
    } catch (DateTimeException malformed) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "window: "
              + range
              + " (expected: two dates such as 2026-11-01..2026-12-01, or two times with an offset)",
          malformed);
    }
  }

  private static Instant instant(String time) {
    return OffsetDateTime.parse(time).toInstant();
  }

  /** The API carries a local time as if it were in UTC. */
  private static Instant midnight(LocalDate date) {
    return date.atStartOfDay().toInstant(ZoneOffset.UTC);
  }

  /** The selection as a message of the API. */
  public WindowSelector toSelector() {
    return selector;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof WindowSelection that && selector.equals(that.selector);
  }

  @Override
  public int hashCode() {
    return selector.hashCode();
  }

  @Override
  public String toString() {
    String align = selector.getAlign() == Align.ALIGN_AROUND ? " align around" : "";
    if (selector.hasStartTime()) {
      return boundary(selector.getStartTime())
          + RANGE_SEPARATOR
          + (selector.hasEndTime() ? boundary(selector.getEndTime()) : "")
          + align;
    }
    return (selector.hasLast()
            ? "last " + ProtoTimes.duration(selector.getLast())
            : Windows.name(selector.getWindow()))
        + switch (selector.getAtCase()) {
          case CURRENT -> " at current";
          case TIME -> " at " + Label.instant(selector.getTime());
          case SEALED, AT_NOT_SET -> " at sealed";
        }
        + align;
  }

  private String boundary(Timestamp time) {
    Instant instant = Label.instant(time);
    return selector.getLocalStart()
        ? LocalDate.ofInstant(instant, ZoneOffset.UTC).toString()
        : instant.toString();
  }

  private static WindowSelector.Builder span(Duration length) {
    if (!TimeSelection.isSpan(length)) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "last: " + length + " (expected: " + TimeSelection.SPAN_RULE + ")");
    }
    return WindowSelector.newBuilder().setLast(ProtoTimes.duration(length));
  }

  private static WindowSelector.Builder of(WindowLevel level) {
    return WindowSelector.newBuilder().setWindow(Windows.window(level));
  }

  private static WindowSelector.Builder of(CalendarPeriod period) {
    return WindowSelector.newBuilder().setWindow(Windows.window(period));
  }
}
