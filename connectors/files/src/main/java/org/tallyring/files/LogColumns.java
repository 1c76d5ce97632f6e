package org.tallyring.files;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.accesslog.LogField;

/**
 * Which fields of an access log matter.
 *
 * @param key null for the page
 * @param metric null for the method
 * @param user null for nobody
 * @param labels by the names of the labels
 */
record LogColumns(
    @Nullable LogField key,
    @Nullable LogField metric,
    @Nullable LogField user,
    Map<String, LogField> labels) {

  /**
   * The fields that columns name.
   *
   * @throws CliException if a log has no such field
   */
  static LogColumns of(Columns columns) {
    field(columns.time());
    refuse(columns.clock());
    refuse(columns.delta());
    refuse(columns.eventId());
    Map<String, LogField> labels = new TreeMap<>();
    columns
        .labels()
        .forEach((label, column) -> labels.put(label, Objects.requireNonNull(field(column))));
    return new LogColumns(
        field(columns.key()), field(columns.metric()), field(columns.user()), labels);
  }

  /** Whether every column is a field that a log can have. */
  static boolean fit(Columns columns) {
    return columns.clock() == null
        && columns.delta() == null
        && columns.eventId() == null
        && columns.given().stream().allMatch(column -> LogField.of(column.text()) != null);
  }

  private static @Nullable LogField field(@Nullable ColumnRef column) {
    if (column == null) {
      return null;
    }
    LogField field = LogField.of(column.text());
    if (field == null) {
      throw CliException.usage(column.option(), column.text(), "one of " + LogField.names());
    }
    return field;
  }

  private static void refuse(@Nullable ColumnRef column) {
    if (column != null) {
      throw CliException.usage(
          column.option() + ": given (expected: not with an access log, which has no such field)");
    }
  }
}
