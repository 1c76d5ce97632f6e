package org.tallyring.files;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;
import org.tallyring.files.accesslog.BotDetector;
import org.tallyring.files.accesslog.LogEntry;
import org.tallyring.files.accesslog.LogField;
import org.tallyring.files.accesslog.LogForm;
import org.tallyring.files.accesslog.StaticFiles;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowOptions;
import org.tallyring.mapping.TextNormalizer;

/**
 * Reads the requests in an access log. By default, the key is the request target, prefixed with the
 * host if the log has one, and the metric is the method. Lines without a request occur in every
 * log, and are skipped.
 */
final class AccessLogReader implements RowReader {

  /** Bounds the memory used to detect paths that several hosts share. */
  private static final int MAX_PATHS = 100_000;

  private final LogForm form;
  private final LogColumns columns;
  private final boolean methodIsMetric;
  private final LogEntry entry = new LogEntry();
  private final BotDetector bots = new BotDetector();

  /** The first host seen for each path. */
  private final Map<String, String> hostByPath = new HashMap<>();

  private boolean checksHosts;

  /**
   * Creates a reader for one file.
   *
   * @param methodIsMetric whether the HTTP method is the metric if no metric column is given
   */
  AccessLogReader(LogForm form, LogColumns columns, boolean methodIsMetric) {
    this.form = form;
    this.columns = columns;
    this.methodIsMetric = methodIsMetric;
    this.checksHosts = !columns.separatesHosts();
  }

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    if (line == null) {
      return false;
    }
    if (TextNormalizer.isBlank(line.text())) {
      return true;
    }
    entry.clear();
    String violation = form.read(line.text(), entry);

    if (LogForm.NO_REQUEST.equals(violation)) {
      if (!line.text().startsWith("#")) {
        handler.leftOut(line.number());
      }
      return true;
    }
    // A line with a malformed request still has a status, by which a condition can skip it.
    boolean parsed = violation == null || entry.get(LogField.STATUS) != null;
    if (parsed && !columns.rows().admits(line.number(), this::comparedValue, handler)) {
      return true;
    }
    String filter = parsed ? excludingOption() : null;
    if (filter != null) {
      handler.skipped(line.number(), filter);
    } else if (violation != null) {
      handler.rejected(line.number(), violation);
    } else {
      emitRow(line.number(), handler);
    }
    return true;
  }

  private String comparedValue(int condition) {
    LogColumns.Field field = columns.conditionFields().get(condition);
    return field.common() == LogField.HOST ? orEmpty(entry.site()) : field.in(entry);
  }

  /** The first option besides the conditions that skips the current request; null if it counts. */
  private @Nullable String excludingOption() {
    RowOptions options = columns.rows();

    if (options.skipBots() && bots.isBot(orEmpty(entry.get(LogField.AGENT)))) {
      return RowOptions.SKIP_BOTS;
    }
    return options.skipStatic() && StaticFiles.isStatic(orEmpty(entry.get(LogField.PATH)))
        ? RowOptions.SKIP_STATIC
        : null;
  }

  private void emitRow(long line, RowHandler handler) {
    LogColumns.Field keyField = columns.keys().isEmpty() ? null : columns.keys().get(0);
    List<String> key =
        keyField == null
            ? List.of(orEmpty(entry.page()))
            : columns.keys().stream().map(field -> field.in(entry)).toList();
    if (RawRow.join(key).isEmpty()) {
      handler.rejected(line, (keyField == null ? "target" : keyField.name()) + ": missing");
      return;
    }
    if (keyField != null && checksHosts) {
      warnOfMergedHosts(keyField, RawRow.join(key), handler);
    }
    Map<String, String> labels = new TreeMap<>();
    columns.labels().forEach((label, field) -> labels.put(label, field.in(entry)));
    String metric = valueOf(columns.metric());
    var amounts =
        new RawRow.Amounts(
            metric == null && methodIsMetric ? orEmpty(entry.get(LogField.METHOD)) : metric,
            valueOf(columns.delta()),
            columns.operands().stream().map(field -> field.in(entry)).toList(),
            Set.of(),
            /* retracts= */ false);
    String time = orEmpty(entry.get(LogField.TIME));
    handler.row(
        new RawRow(
            line, key, time, amounts, valueOf(columns.eventId()), valueOf(columns.user()), labels));
  }

  /** Warns once if the key is a path that two hosts share. */
  private void warnOfMergedHosts(LogColumns.Field keyField, String key, RowHandler handler) {
    String site = entry.site();
    String path = entry.get(LogField.PATH);
    if (site == null || path == null || !key.startsWith(path)) {
      return;
    }
    String page = columns.rows().dropQuery() ? path : key;
    String other =
        hostByPath.size() < MAX_PATHS ? hostByPath.putIfAbsent(page, site) : hostByPath.get(page);
    if (other != null && !other.equals(site)) {
      checksHosts = false;
      handler.note(
          "--key "
              + keyField.name()
              + " merges the pages of several hosts, such as "
              + page
              + " of "
              + other
              + " and "
              + site
              + "; to keep them apart, omit --key, and add --drop-query to"
              + " remove query strings");
    }
  }

  private @Nullable String valueOf(LogColumns.@Nullable Field field) {
    return field == null ? null : field.in(entry);
  }

  private static String orEmpty(@Nullable String value) {
    return value == null ? "" : value;
  }
}
