package org.tallyring.export;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Locale;
import org.tallyring.proto.time.TimeText;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/**
 * An hour, day or month of a metric.
 *
 * @param calendar the namespace's calendar
 */
public record MetricWindow(String metric, WindowLevel level, long startMillis, Calendar calendar)
    implements Comparable<MetricWindow> {

  private static final Comparator<MetricWindow> ORDER =
      Comparator.comparing(MetricWindow::metric)
          .thenComparing(MetricWindow::level)
          .thenComparing(MetricWindow::startMillis);

  /** Includes the UTC offset, because an hour repeats when daylight saving time ends. */
  private static final DateTimeFormatter HOUR_WITH_OFFSET =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmxx", Locale.ROOT);

  private static final DateTimeFormatter HOUR = format("uuuu-MM-dd'T'HH");
  private static final DateTimeFormatter DAY = format("uuuu-MM-dd");
  private static final DateTimeFormatter MONTH = format("uuuu-MM");

  private static DateTimeFormatter format(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.ROOT);
  }

  /** Creates a window of a namespace without a time zone. */
  public MetricWindow(String metric, WindowLevel level, long startMillis) {
    this(metric, level, startMillis, Calendar.UTC);
  }

  /** Parses a {@linkplain #name() name}. */
  static MetricWindow named(String name, Calendar calendar) {
    String[] parts = name.split("/", 3);
    WindowLevel level = WindowLevel.valueOf(parts[1].toUpperCase(Locale.ROOT));
    boolean hasOffset = level == WindowLevel.HOUR && !calendar.zone().isEmpty();
    long start =
        hasOffset
            ? OffsetDateTime.parse(parts[2], HOUR_WITH_OFFSET).toInstant().toEpochMilli()
            : calendar.firstAt(TimeText.parse(parts[2]).toEpochMilli());
    return new MetricWindow(parts[0], level, start, calendar);
  }

  MetricWindow withCalendar(Calendar other) {
    return new MetricWindow(metric, level, startMillis, other);
  }

  /** Orders by metric, level and start time. */
  @Override
  public int compareTo(MetricWindow other) {
    return ORDER.compare(this, other);
  }

  /** The window of the same metric and level with another start. */
  MetricWindow at(long otherStartMillis) {
    return new MetricWindow(metric, level, otherStartMillis, calendar);
  }

  /** The level as responses name it, for example {@code hour}. */
  public String kind() {
    return level.name().toLowerCase(Locale.ROOT);
  }

  public Instant start() {
    return Instant.ofEpochMilli(startMillis);
  }

  /** The exclusive end. */
  public Instant end() {
    return Instant.ofEpochMilli(endMillis());
  }

  long endMillis() {
    return BucketWidth.MINUTE.in(calendar).end(level, startMillis);
  }

  /** The relative path without an extension, for example {@code clicks/hour/2026-11-24T05}. */
  String name() {
    // A window is named by the local time at its start.
    OffsetDateTime localStart =
        start()
            .atOffset(
                ZoneOffset.ofTotalSeconds((int) (calendar.offsetMillis(startMillis) / 1_000)));
    DateTimeFormatter format =
        switch (level) {
          case MONTH -> MONTH;
          case DAY -> DAY;
          case HOUR, MINUTE, ALL -> calendar.zone().isEmpty() ? HOUR : HOUR_WITH_OFFSET;
        };
    return metric + "/" + kind() + "/" + format.format(localStart);
  }
}
