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
 * The options for reading the files of an import. Unless stated otherwise, a null setting is
 * detected from each file.
 *
 * @param header whether the files have a header
 * @param timeZone the zone of times without an offset; null if it is not given, which means UTC
 * @param metric the metric of rows that name none; null for {@code clicks} or the format's default
 * @param sheet the workbook sheet
 * @param logFormat the web server's log format string; null for the standard formats
 * @param exactKeys whether to disable the normalization of keys
 * @param scale the scale of created metrics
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

  /** Validates the options that do not depend on a file. */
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

  /** The metric of rows that name none. */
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

  /** Creates the time parser for a file. */
  TimeFormat newTimeFormat(FileForm form) {
    return newTimeFormat(form, zone());
  }

  /** Creates the time parser for a file, with another zone for times without an offset. */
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
