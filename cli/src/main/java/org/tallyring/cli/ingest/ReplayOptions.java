package org.tallyring.cli.ingest;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.EncodingOption;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.ReplayFormat;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.RowOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How the files of a replay are written. What is not given is found out from each file. */
final class ReplayOptions {

  @Mixin private ReplayColumns columns = new ReplayColumns();
  @Mixin private ScaleOption scale = new ScaleOption();
  @Mixin private ReplayRowOptions rows = new ReplayRowOptions();
  @Mixin private EncodingOption encoding = new EncodingOption();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "How the file is written, if that is not found out.",
        "csv: fields with commas between them, or with what --delimiter says.",
        "tsv: fields with tabs between them.",
        "jsonl, json: JSON objects; COL is a field's name, or a path like a.b.",
        "xlsx: an Excel workbook.",
        "parquet: a Parquet file.",
        "log, combined: an access log of Apache, nginx, IIS, CloudFront, Caddy, Traefik or an AWS"
            + " load balancer. COL is target, path, method, host, address, user, status, referrer,"
            + " agent, or a name in the log's #Fields line.",
        "items: a session of item ids a line, with spaces or -1 between them. This one has to be"
            + " given."
      })
  private @Nullable ReplayFormat format;

  @Option(
      names = "--delimiter",
      paramLabel = "C",
      description = "One character between fields, in csv and tsv; \\t is a tab.")
  private @Nullable String delimiter;

  @Option(
      names = "--no-header",
      description = "The first line is a row, not the names of the columns.")
  private boolean noHeader;

  @Option(
      names = "--sheet",
      paramLabel = "NAME",
      description = "The sheet of an Excel workbook. Without it: the first that has the columns.")
  private @Nullable String sheet;

  @Option(
      names = "--log-format",
      paramLabel = "LINE",
      description =
          "How the lines of an access log are made, as the server's configuration has it: Apache's"
              + " LogFormat or nginx's log_format.")
  private @Nullable String logFormat;

  @Option(
      names = "--time-format",
      paramLabel = "FORMAT",
      description = {
        "How times are written, if they have more than one meaning or none that is found out: dmy,"
            + " mdy or ymd (the order of day, month and year), epoch_s, epoch_ms, epoch_us or"
            + " epoch_ns (since 1970), excel (days since 1900), iso, or a pattern of java.time, for"
            + " example 'yyyy-MM-dd HH:mm:ss'.",
        "What a pattern lacks is the earliest: 1970, January, the 1st, midnight."
      })
  private @Nullable String timeFormat;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description =
          "The zone of times that have none, for example Europe/Berlin or -07:00. Default: UTC.")
  private @Nullable String timeZone;

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      description = "The metric of all rows. Default: clicks; in an access log, the method.")
  private @Nullable String metric;

  @Option(
      names = "--exact-keys",
      description =
          "Leave keys, users and names of metrics as they are. Otherwise surrounding whitespace"
              + " and zero-width spaces are removed, and accents are normalized.")
  private boolean exactKeys;

  /**
   * How to read.
   *
   * @throws CliException if the options do not go together
   */
  ReplayPlan plan() {
    if (metric != null && columns.hasMetric()) {
      throw CliException.usage("--metric and --metric-column: both (expected: one of them)");
    }
    RowOptions rowOptions = rows.options();
    if (format == ReplayFormat.ITEMS) {
      refuse(rowOptions.where().isEmpty() ? null : "--where");
      refuse(columns.firstGiven());
      refuse(timeFormat == null ? null : "--time-format");
    }
    if (timeFormat != null && !columns.hasTime()) {
      throw CliException.usage("--time-format: without --time (expected: both)");
    }
    if (format != null && !format.isDelimited()) {
      refuse(delimiter == null ? null : "--delimiter");
      refuse(noHeader && format != ReplayFormat.XLSX ? "--no-header" : null);
    }
    if (format != null && !format.isLog()) {
      refuse(logFormat == null ? null : "--log-format");
    }
    return new ReplayPlan(
        format,
        columns.columns().with(rowOptions),
        delimiter(),
        !noHeader,
        timeFormat,
        zone(),
        metric,
        encoding.charset(),
        sheet,
        logFormat,
        exactKeys,
        scale.scale());
  }

  private void refuse(@Nullable String given) {
    if (given != null && format != null) {
      throw CliException.usage(
          given + ": given (expected: not with --format " + format.optionText() + ")");
    }
  }

  private @Nullable ZoneId zone() {
    if (timeZone == null) {
      return null;
    }
    try {
      ZoneId zone = ZoneId.of(timeZone);
      return zone.normalized().equals(ZoneOffset.UTC) ? ZoneOffset.UTC : zone;
    } catch (DateTimeException e) {
      throw CliException.usage(
          "--time-zone", timeZone, "a zone such as Europe/Berlin, or an offset such as -07:00");
    }
  }

  private @Nullable Character delimiter() {
    if (delimiter == null) {
      return null;
    }
    if (delimiter.equals("\\t")) {
      return '\t';
    }
    boolean usable =
        delimiter.length() == 1 && "\"\r\n".indexOf(delimiter) < 0 && !delimiter.equals("\uFEFF");
    if (!usable) {
      throw CliException.usage("--delimiter", delimiter, "one character, other than a quote");
    }
    return delimiter.charAt(0);
  }
}
