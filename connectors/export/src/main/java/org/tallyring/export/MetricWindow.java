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
 * @param metric the metric
 * @param level which of the three
 * @param startMillis when it starts
 * @param calendar of the namespace
 */
public record MetricWindow(String metric, WindowLevel level, long startMillis, Calendar calendar)
    implements Comparable<MetricWindow> {

  private static final Comparator<MetricWindow> ORDER =
      Comparator.comparing(MetricWindow::metric)
          .thenComparing(MetricWindow::level)
          .thenComparing(MetricWindow::startMillis);

  /** With the offset, since an hour comes twice when a clock is put back. */
  private static final DateTimeFormatter SHOWN_HOUR =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmxx", Locale.ROOT);

  private static final DateTimeFormatter HOUR = format("uuuu-MM-dd'T'HH");
  private static final DateTimeFormatter DAY = format("uuuu-MM-dd");
  private static final DateTimeFormatter MONTH = format("uuuu-MM");

  private static DateTimeFormatter format(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.ROOT);
  }

  /** One of a namespace without a time zone. */
  public MetricWindow(String metric, WindowLevel level, long startMillis) {
    this(metric, level, startMillis, Calendar.UTC);
  }

  /** The window of a {@linkplain #name() name}. */
  static MetricWindow named(String name, Calendar calendar) {
    String[] parts = name.split("/", 3);
    WindowLevel level = WindowLevel.valueOf(parts[1].toUpperCase(Locale.ROOT));
    boolean isShownHour = level == WindowLevel.HOUR && !calendar.zone().isEmpty();
    long start =
        isShownHour
            ? OffsetDateTime.parse(parts[2], SHOWN_HOUR).toInstant().toEpochMilli()
            : calendar.firstAt(TimeText.parse(parts[2]).toEpochMilli());
    return new MetricWindow(parts[0], level, start, calendar);
  }

  /** The same in the calendar of its namespace. */
  MetricWindow in(Calendar other) {
    return new MetricWindow(metric, level, startMillis, other);
  }

  /** Those of one kind and metric come together, in the order of time. */
  @Override
  public int compareTo(MetricWindow other) {
    return ORDER.compare(this, other);
  }

  /** Another one of its kind and metric. */
  MetricWindow at(long otherStartMillis) {
    return new MetricWindow(metric, level, otherStartMillis, calendar);
  }

  /** Its kind as all answers name it, for example {@code hour}. */
  public String kind() {
    return level.name().toLowerCase(Locale.ROOT);
  }

  /** When it starts. */
  public Instant start() {
    return Instant.ofEpochMilli(startMillis);
  }

  /** When it ends, exclusive. */
  public Instant end() {
    return Instant.ofEpochMilli(endMillis());
  }

  long endMillis() {
    return BucketWidth.MINUTE.in(calendar).end(level, startMillis);
  }

  /** Its name in a directory, for example {@code clicks/hour/2026-11-24T05}. */
  String name() {
    // The clock shows a date from the first moment of its day on.
    OffsetDateTime shown =
        start()
            .atOffset(
                ZoneOffset.ofTotalSeconds((int) (calendar.offsetMillis(startMillis) / 1_000)));
    DateTimeFormatter format =
        switch (level) {
          case MONTH -> MONTH;
          case DAY -> DAY;
          case HOUR, MINUTE, ALL -> calendar.zone().isEmpty() ? HOUR : SHOWN_HOUR;
        };
    return metric + "/" + kind() + "/" + format.format(shown);
  }
}
