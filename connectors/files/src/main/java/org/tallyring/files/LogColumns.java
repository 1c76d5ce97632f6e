package org.tallyring.files;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.accesslog.FieldsForm;
import org.tallyring.files.accesslog.LogEntry;
import org.tallyring.files.accesslog.LogField;

/**
 * The fields of an access log that the options name.
 *
 * @param key null for the page
 * @param metric null for the method
 * @param delta null for 1
 * @param eventId null for none
 * @param user null for none
 * @param labels by the names of the labels
 * @param compared the field of each condition, in the order of the conditions
 * @param rows which requests are skipped
 */
record LogColumns(
    @Nullable Field key,
    @Nullable Field metric,
    @Nullable Field delta,
    @Nullable Field eventId,
    @Nullable Field user,
    Map<String, Field> labels,
    List<Field> compared,
    RowOptions rows) {

  /**
   * A field that all logs have, or one that a log declares.
   *
   * @param name its name, in lower case
   * @param common null if the log declares it
   */
  record Field(String name, @Nullable LogField common) {

    /** Its value in a request; empty if it has none. */
    String in(LogEntry entry) {
      String value = common == null ? entry.declared(name) : entry.get(common);
      return value == null ? "" : value;
    }
  }

  /**
   * Finds the fields that columns name.
   *
   * @param declared the names in the log's {@code #Fields} lines, in lower case
   * @throws CliException if the log has no such field
   */
  static LogColumns of(Columns columns, List<String> declared) {
    // The time of a request is always read, so these are only checked.
    optional(columns.time(), declared);
    declaredOnly(columns.clock(), declared);
    Map<String, Field> labels = new TreeMap<>();
    columns.labels().forEach((label, column) -> labels.put(label, field(column, declared)));
    return new LogColumns(
        optional(columns.key(), declared),
        optional(columns.metric(), declared),
        declaredOnly(columns.delta(), declared),
        declaredOnly(columns.eventId(), declared),
        optional(columns.user(), declared),
        labels,
        columns.rows().where().stream().map(each -> field(each.column(), declared)).toList(),
        columns.rows());
  }

  /** Whether every column is a field that all logs have. */
  static boolean fit(Columns columns) {
    return columns.clock() == null
        && columns.delta() == null
        && columns.eventId() == null
        && columns.given().stream().allMatch(column -> LogField.of(column.text()) != null);
  }

  /** Whether the counts of different sites stay apart even if the key has no site. */
  boolean separatesSites() {
    return Stream.concat(Stream.ofNullable(metric), labels.values().stream())
        .anyMatch(
            field ->
                field.common() == LogField.HOST
                    || FieldsForm.meaning(field.name()) == LogField.HOST);
  }

  private static @Nullable Field optional(@Nullable ColumnRef column, List<String> declared) {
    return column == null ? null : field(column, declared);
  }

  private static Field field(ColumnRef column, List<String> declared) {
    LogField common = LogField.of(column.text());
    if (common != null) {
      return new Field(common.text(), common);
    }
    if (column.isNamedIn(declared)) {
      return new Field(declared.get(column.positionIn(declared)), null);
    }
    throw CliException.usage(
        column.option(),
        column.text(),
        "one of "
            + LogField.names()
            + (declared.isEmpty() ? "" : ", or of #Fields: " + ColumnRef.list(declared)));
  }

  private static @Nullable Field declaredOnly(@Nullable ColumnRef column, List<String> declared) {
    if (column != null && declared.isEmpty()) {
      throw CliException.usage(
          column.option() + " cannot be used with this access log, which has no such field");
    }
    return optional(column, declared);
  }
}
