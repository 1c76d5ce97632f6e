package org.tallyring.files;

import java.nio.charset.Charset;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.AmountParser;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MetricNames;
import org.tallyring.mapping.Metrics;
import org.tallyring.mapping.time.DateHours;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.MetricDefinition;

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
 * @param created the options of created metrics
 * @param fingerprint a hash of the options that determine what the rows count, other than their
 *     {@link org.tallyring.mapping.RowTimes}. Stored imports depend on it
 * @param again whether the files count even if they were imported before
 * @param resumes whether a file with the lines of an earlier one is that file, whatever its path
 */
public record ReplayPlan(
    @Nullable ReplayFormat format,
    InputColumns columns,
    @Nullable Character delimiter,
    boolean header,
    @Nullable String timeFormat,
    @Nullable ZoneId timeZone,
    @Nullable String metric,
    @Nullable Charset charset,
    @Nullable String sheet,
    @Nullable String logFormat,
    boolean exactKeys,
    @Nullable Quoting quoting,
    @Nullable TotalRowPolicy totalRows,
    NewMetrics created,
    long fingerprint,
    boolean again,
    boolean resumes) {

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

  /** A plan with the defaults of all options that only files have, such as the delimiter. */
  public static ReplayPlan of(
      InputColumns columns,
      @Nullable String timeFormat,
      @Nullable ZoneId timeZone,
      @Nullable String metric,
      NewMetrics created) {
    return new ReplayPlan(
        /* format= */ null,
        columns,
        /* delimiter= */ null,
        /* header= */ true,
        timeFormat,
        timeZone,
        metric,
        /* charset= */ null,
        /* sheet= */ null,
        /* logFormat= */ null,
        /* exactKeys= */ false,
        /* quoting= */ null,
        /* totalRows= */ null,
        created,
        /* fingerprint= */ 0,
        /* again= */ false,
        /* resumes= */ false);
  }

  /** The same options with another mapping. */
  ReplayPlan with(InputColumns mapping) {
    return new ReplayPlan(
        format,
        mapping,
        delimiter,
        header,
        timeFormat,
        timeZone,
        metric,
        charset,
        sheet,
        logFormat,
        exactKeys,
        quoting,
        totalRows,
        created,
        fingerprint,
        again,
        resumes);
  }

  /** Whether the rows have event ids, which change events derive. */
  boolean hasEventIds() {
    return columns.eventId() != null || columns.changes();
  }

  /** The zone in which times without an offset are read. */
  ZoneId zone() {
    return timeZone == null ? ZoneOffset.UTC : timeZone;
  }

  /** The metric of rows that name none. */
  public String defaultMetric() {
    return metric == null ? DEFAULT_METRIC : metric;
  }

  /** The metrics of all rows that name none. */
  public Collection<String> fixedMetrics() {
    return AmountParser.fixedMetrics(columns, defaultMetric());
  }

  /**
   * Ensures that the {@link #fixedMetrics} exist, and fit the options.
   *
   * @throws ConnectorException if one is unusable
   */
  void requireMetrics(NamespaceMetrics metrics) {
    for (String name : fixedMetrics()) {
      String violation = metrics.require(name);
      violation = violation == null ? mismatch(metrics.definition(name)) : violation;
      if (violation != null) {
        throw ConnectorException.failed(violation);
      }
    }
    for (String label : columns.labels().keySet()) {
      if (fixedMetrics().stream()
          .noneMatch(name -> metrics.definition(name).getLabelsList().contains(label))) {
        throw ConnectorException.failed(
            NamespaceMetrics.missingLabel(
                fixedMetrics().iterator().next(), label, columns.labels().keySet()));
      }
    }
  }

  private @Nullable String mismatch(MetricDefinition metric) {
    Integer scale = created.scale(metric.getName());
    MetricDefinition wanted = created.strategy(metric.getName());
    Object strategy = MetricFields.format(metric).get("strategy");
    String differs = null;
    if (scale != null && scale != metric.getScale()) {
      differs = "scale " + metric.getScale() + ", which --scale cannot change. Omit --scale";
    } else if (!wanted.equals(MetricDefinition.getDefaultInstance())
        && !Objects.equals(strategy, MetricFields.format(wanted).get("strategy"))) {
      differs = "the strategy " + strategy + ", which --strategy cannot change. Omit --strategy";
    } else if (created.round().getNumber() != 0 && created.round() != metric.getRound()) {
      differs = "other rounding, which --round cannot change. Omit --round";
    }
    return differs == null
        ? AmountParser.violation(columns, metric)
        : "metric "
            + metric.getName()
            + " has "
            + differs
            + ", or name a new metric with --metric and --create";
  }

  /** Creates the parser of amounts for one import. */
  AmountParser newAmountParser(Metrics metrics, Consumer<String> notes) {
    return new AmountParser(
        columns, defaultMetric(), metrics, new MetricNames(metrics, notes)::find);
  }

  /** The labels that each metric must have. Of several amounts, each takes those that it has. */
  List<String> requiredLabels() {
    return columns.amounts().metrics().size() > 1
        ? List.of()
        : List.copyOf(columns.labels().keySet());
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
    return form.format().hasTypedCells() || columns.changes() ? given.orDate(zone) : given;
  }
}
