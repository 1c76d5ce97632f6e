package org.tallyring.files;

import java.nio.charset.Charset;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.time.DateHours;
import org.tallyring.files.time.TimeFormat;

/**
 * How the files of a replay are to be read. What is null is found out from each file.
 *
 * @param format how they are written
 * @param columns which columns matter
 * @param delimiter what separates fields
 * @param header whether the columns have names
 * @param timeFormat how times are written
 * @param timeZone the zone of times that have none; null if it is not given, which means UTC
 * @param metric the metric of rows that do not say; null for clicks, or what the format has
 * @param charset the encoding
 * @param sheet the sheet of a workbook; null for the first
 * @param logFormat the server's own description of an access log's lines; null for the usual ones
 * @param exactKeys whether keys that look alike stay apart
 * @param scale the scale of metrics that are created
 */
public record ReplayPlan(
    @Nullable ReplayFormat format,
    Columns columns,
    @Nullable Character delimiter,
    boolean header,
    @Nullable String timeFormat,
    @Nullable ZoneId timeZone,
    @Nullable String metric,
    @Nullable Charset charset,
    @Nullable String sheet,
    @Nullable String logFormat,
    boolean exactKeys,
    @Nullable Integer scale) {

  private static final String DEFAULT_METRIC = "clicks";

  /** Checks what can be checked before a file is opened. */
  public ReplayPlan {
    if (timeFormat != null) {
      TimeFormat.of(timeFormat, ZoneOffset.UTC);
    }
    // Other logs can declare their own field names, which only the file shows.
    if (format == ReplayFormat.COMBINED) {
      LogColumns.of(columns, List.of());
    }
  }

  /** The zone in which times without an offset are read. */
  ZoneId zone() {
    return timeZone == null ? ZoneOffset.UTC : timeZone;
  }

  /** The metric of rows that do not say. */
  public String defaultMetric() {
    return metric == null ? DEFAULT_METRIC : metric;
  }

  /**
   * Checks that a given scale is that of the default metric.
   *
   * @throws CliException if it is not
   */
  void requireScale(Metrics metrics) {
    int actual = metrics.scale(defaultMetric());
    if (scale != null && scale != actual) {
      throw CliException.failed(
          "metric "
              + defaultMetric()
              + " has scale "
              + actual
              + ", which --scale cannot change. Omit --scale, or name a new metric with --metric and --create");
    }
  }

  /** What reads the times of a file. */
  TimeFormat newTimeFormat(FileForm form) {
    return newTimeFormat(form, zone());
  }

  /** The same for another zone of times without an offset. */
  TimeFormat newTimeFormat(FileForm form, ZoneId zone) {
    if (timeFormat == null) {
      return form.dateHours()
          ? TimeFormat.of(DateHours.PATTERN, zone)
          : TimeFormat.any(zone, form.order());
    }
    TimeFormat given = TimeFormat.of(timeFormat, zone);
    return form.format().hasTypedCells() ? given.orDate(zone) : given;
  }
}
