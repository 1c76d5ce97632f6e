package org.tallyring.files;

import com.google.common.collect.Streams;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.accesslog.FieldsForm;
import org.tallyring.files.accesslog.LogEntry;
import org.tallyring.files.accesslog.LogField;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.DecimalMark;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RowOptions;

/**
 * Maps the fields of an access log to the fields of an increment.
 *
 * @param keys empty for the page
 * @param metric null for the HTTP method
 * @param delta null for 1
 * @param eventId null for none
 * @param user null for none
 * @param labels by label name
 * @param conditionFields the field of each condition, in the order of the conditions
 * @param operands the fields that amounts read
 * @param rows the options that skip requests
 */
record LogColumns(
    List<Field> keys,
    @Nullable Field metric,
    @Nullable Field delta,
    @Nullable Field eventId,
    @Nullable Field user,
    Map<String, Field> labels,
    List<Field> conditionFields,
    List<Field> operands,
    RowOptions rows) {

  /**
   * A standard field, or one that the log declares.
   *
   * @param name in lower case
   * @param common null for a declared field
   */
  record Field(String name, @Nullable LogField common, ColumnRef column, InputColumns mapping) {

    /** The field's value in an entry; empty if it is absent. */
    String in(LogEntry entry) {
      String value = common == null ? entry.declared(name) : entry.get(common);
      return column.orDefault(value == null ? "" : mapping.withoutNull(value));
    }
  }

  /**
   * Resolves columns to log fields.
   *
   * @param declared the names in the log's {@code #Fields} lines, in lower case
   * @throws ConnectorException if the log has no such field
   */
  static LogColumns of(InputColumns columns, List<String> declared) {
    // The request time is always used, so these columns are only validated.
    optional(columns.time(), columns, declared);
    declaredOnly(columns.clock(), columns, declared);
    Map<String, Field> labels = new TreeMap<>();
    columns
        .labels()
        .forEach((label, column) -> labels.put(label, field(column, columns, declared)));
    return new LogColumns(
        columns.keys().stream().map(each -> field(each, columns, declared)).toList(),
        optional(columns.metric(), columns, declared),
        declaredOnly(columns.delta(), columns, declared),
        declaredOnly(columns.eventId(), columns, declared),
        optional(columns.user(), columns, declared),
        labels,
        columns.rows().where().stream()
            .map(each -> field(each.column(), columns, declared))
            .toList(),
        columns.amounts().operands().stream().map(each -> field(each, columns, declared)).toList(),
        columns.rows().withConditions(each -> each.withDefaultMark(DecimalMark.POINT)));
  }

  /** Whether every column is a standard log field. */
  static boolean areStandardFields(InputColumns columns) {
    return columns.clock() == null
        && columns.delta() == null
        && columns.eventId() == null
        && columns.given().stream().allMatch(column -> LogField.of(column.text()) != null);
  }

  /** Whether a key column, the metric or a label separates hosts. */
  boolean separatesHosts() {
    return Streams.concat(keys.stream(), Stream.ofNullable(metric), labels.values().stream())
        .anyMatch(field ->
            field.common() == LogField.HOST || FieldsForm.meaning(field.name()) == LogField.HOST);
  }

  private static @Nullable Field optional(
      @Nullable ColumnRef column, InputColumns columns, List<String> declared) {
    return column == null ? null : field(column, columns, declared);
  }

  private static Field field(ColumnRef column, InputColumns columns, List<String> declared) {
    LogField common = LogField.of(column.text());
    if (common != null) {
      return new Field(common.text(), common, column, columns);
    }
    if (column.isNamedIn(declared)) {
      return new Field(declared.get(column.positionIn(declared)), null, column, columns);
    }
    throw ConnectorException.invalid(
        column.option(),
        column.text(),
        "one of "
            + LogField.names()
            + (declared.isEmpty() ? "" : ", or of #Fields: " + ColumnRef.list(declared)));
  }

  private static @Nullable Field declaredOnly(
      @Nullable ColumnRef column, InputColumns columns, List<String> declared) {
    if (column != null && declared.isEmpty()) {
      throw ConnectorException.invalid(
          column.option() + " cannot be used with this access log, which has no such field");
    }
    return optional(column, columns, declared);
  }
}
