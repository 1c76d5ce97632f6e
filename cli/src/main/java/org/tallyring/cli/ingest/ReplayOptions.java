package org.tallyring.cli.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.EncodingOption;
import org.tallyring.files.Quoting;
import org.tallyring.files.ReplayFormat;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.TotalRowPolicy;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RowOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that describe the input files of an import. Omitted ones are detected per file. */
final class ReplayOptions {

  /** The options that change no count of a file that can be read, or that are stored separately. */
  private static final Set<String> NOT_IN_FINGERPRINT =
      Set.of(
          "--format",
          "--delimiter",
          "--quote",
          "--sheet",
          "--at",
          "--again",
          "--resume",
          "--scale",
          "--strategy",
          "--round");

  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private ReplayColumns columns = new ReplayColumns();
  @Mixin private NewMetricOptions created = new NewMetricOptions();
  @Mixin private ReplayRowOptions rows = new ReplayRowOptions();
  @Mixin private EncodingOption encoding = new EncodingOption();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "The file format. Default: detected.",
        "csv, tsv, xlsx, parquet: tables.",
        "jsonl, json: JSON objects; COL is a field name, or a path such as a.b.",
        "log, combined: an access log. COL is target, path, method, host, address, user, status, referrer, agent, or a name in the log's #Fields line.",
        "items: one session per line, with item ids separated by spaces or -1; never detected."
      })
  private @Nullable ReplayFormat format;

  @Option(
      names = "--delimiter",
      paramLabel = "C",
      description =
          "The field separator of csv and tsv, one character; \\t is a tab."
              + " Default: detected.")
  private @Nullable String delimiter;

  @Option(
      names = "--quote",
      paramLabel = "STYLE",
      description =
          "none or double: whether double quotes enclose the fields of csv and tsv. Default: detected if tabs separate the fields, otherwise double.")
  private @Nullable Quoting quoting;

  @Option(
      names = "--total-rows",
      paramLabel = "ACTION",
      description =
          "skip or count the rows of a table that are named like a total. Default: skip those that have the sum of other rows.")
  private @Nullable TotalRowPolicy totalRows;

  @Option(names = "--no-header", description = "Read the first line as data, not as a header.")
  private boolean noHeader;

  @Option(
      names = "--sheet",
      paramLabel = "NAME",
      description = "The sheet of an Excel workbook. Default: the one that has the columns.")
  private @Nullable String sheet;

  @Option(
      names = "--log-format",
      paramLabel = "LINE",
      description =
          "The format of an access log: Apache's LogFormat or nginx's log_format. Default: detected.")
  private @Nullable String logFormat;

  @Option(
      names = "--time-format",
      paramLabel = "FORMAT",
      description = {
        "The format of --time: dmy, mdy or ymd (the order of day, month and year),"
            + " epoch_s, epoch_ms, epoch_us, epoch_ns or epoch_day (since 1970), excel (days since"
            + " 1900), iso, or a java.time pattern such as 'yyyy-MM-dd HH:mm:ss'. Default:"
            + " detected, unless it is ambiguous.",
        "Fields that a pattern omits are taken from 1970-01-01T00:00."
      })
  private @Nullable String timeFormat;

  @Mixin private TimeZoneOption timeZone = new TimeZoneOption();

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      description = "The metric of all rows. Default: clicks; in an access log, the method.")
  private @Nullable String metric;

  @Option(
      names = "--exact-keys",
      description =
          "Do not normalize keys, users and metric names. By default, surrounding"
              + " whitespace and zero-width spaces are removed, and accents are normalized.")
  private boolean exactKeys;

  @Option(
      names = "--again",
      description =
          "Count the files although they were imported before, or overlap files that were. If that is interrupted, resume it without this option.")
  private boolean again;

  @Option(
      names = "--resume",
      description =
          "Take a file that begins with all lines of an imported one for that file, although it has another path.")
  private boolean resume;

  /**
   * Builds the import plan.
   *
   * @throws CliException if the options conflict
   */
  ReplayPlan plan(ArchiveReplayOptions period) {
    if (metric != null && columns.hasMetric()) {
      throw CliException.usage("--metric cannot be used with --metric-column");
    }
    if (again && resume) {
      throw CliException.usage("--again cannot be used with --resume");
    }
    InputColumns mapping = columns.columns(metric);
    RowOptions rowOptions =
        rows.options(
            mapping.rows().where(),
            period,
            Objects.requireNonNullElse(timeZone.zone(), ZoneOffset.UTC));
    if (format == ReplayFormat.ITEMS) {
      rejectForFormat(mapping.given().stream().map(ColumnRef::option).findFirst().orElse(null));
      rejectForFormat(timeFormat == null ? null : "--time-format");
    }
    if (timeFormat != null && !columns.hasTime()) {
      throw CliException.usage("--time-format needs --time");
    }
    if (format != null && !format.isDelimited()) {
      rejectForFormat(delimiter == null ? null : "--delimiter");
      rejectForFormat(quoting == null ? null : "--quote");
      rejectForFormat(noHeader && format != ReplayFormat.XLSX ? "--no-header" : null);
    }
    if (format != null && !format.isLog()) {
      rejectForFormat(logFormat == null ? null : "--log-format");
    }
    ColumnRef time = mapping.time();
    // With --at, a JSON object may lack its time, as a row may have an empty cell.
    boolean timeIsOptional =
        rowOptions.times().at() != null && time != null && time.fallback() == null;
    return new ReplayPlan(
        format,
        mapping
            .spelled(column ->
                timeIsOptional && column.equals(time)
                    ? new ColumnRef(column.option(), column.text(), "")
                    : column)
            .with(rowOptions),
        delimiter(),
        !noHeader,
        timeFormat,
        timeZone.zone(),
        metric,
        encoding.charset(),
        sheet,
        logFormat,
        exactKeys,
        quoting,
        totalRows,
        created.parse(mapping, metric),
        fingerprint(),
        again,
        resume);
  }

  List<String> splits() {
    return columns.splits();
  }

  /** Only the given options are hashed, so that a new option keeps the stored hashes valid. */
  private long fingerprint() {
    Map<String, List<String>> given = new TreeMap<>();
    for (OptionSpec option : spec.options()) {
      if (!option.originalStringValues().isEmpty()) {
        given.put(option.longestName(), option.originalStringValues());
      }
    }
    given.keySet().removeAll(NOT_IN_FINGERPRINT);
    return Integer.toUnsignedLong(Hashing.sha256().hashString(given.toString(), UTF_8).asInt());
  }

  private void rejectForFormat(@Nullable String given) {
    if (given != null && format != null) {
      throw CliException.usage(given + " cannot be used with --format " + format.optionText());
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
