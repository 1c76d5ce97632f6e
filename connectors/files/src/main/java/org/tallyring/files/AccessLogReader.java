package org.tallyring.files;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;
import org.tallyring.files.accesslog.LogEntry;
import org.tallyring.files.accesslog.LogField;
import org.tallyring.files.accesslog.LogForm;

/**
 * Requests in an access log. The key is the target, behind the name of the site if the log has one;
 * the metric is the method. Lines without a request are left out: they are in every log.
 */
final class AccessLogReader implements RowReader {

  private final LogForm form;
  private final LogColumns columns;
  private final boolean methodIsMetric;
  private final LogEntry entry = new LogEntry();

  /**
   * Makes a reader for one file.
   *
   * @param methodIsMetric whether the metric is the method where no column is given for it
   */
  AccessLogReader(LogForm form, LogColumns columns, boolean methodIsMetric) {
    this.form = form;
    this.columns = columns;
    this.methodIsMetric = methodIsMetric;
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
    if (violation != null) {
      if (!violation.equals(LogForm.NO_REQUEST)) {
        handler.rejected(line.number(), violation);
      } else if (!line.text().startsWith("#")) {
        handler.leftOut(line.number());
      }
      return true;
    }
    LogField keyField = columns.key();
    String key = keyField == null ? entry.page() : entry.get(keyField);
    if (key == null) {
      handler.rejected(line.number(), (keyField == null ? "target" : keyField.text()) + ": none");
      return true;
    }
    LogField metricField = columns.metric();
    String metric =
        metricField != null
            ? orEmpty(entry.get(metricField))
            : methodIsMetric ? orEmpty(entry.get(LogField.METHOD)) : null;
    if (!columns.labels().isEmpty()) {
      Map<String, String> labels = new TreeMap<>();
      columns.labels().forEach((label, field) -> labels.put(label, orEmpty(entry.get(field))));
      handler.labels(labels);
    }
    LogField userField = columns.user();
    handler.row(
        line.number(),
        key,
        orEmpty(entry.get(LogField.TIME)),
        metric,
        null,
        null,
        userField == null ? null : entry.get(userField));
    return true;
  }

  private static String orEmpty(@Nullable String value) {
    return value == null ? "" : value;
  }
}
