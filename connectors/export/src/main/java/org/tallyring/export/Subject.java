package org.tallyring.export;

import java.util.List;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.Filter;

/**
 * Identifies the data in a target. Windows that were written for a different subject are rewritten.
 *
 * @param namespaceUid distinguishes the namespace from a deleted one of the same name
 * @param rows describes the options that selected and formatted the rows
 */
record Subject(String namespace, long namespaceUid, String rows) {
  static final String BY = ", by ";
  private static final String WHERE = ", where ";

  /** Appends filters to a description of rows. Their order and that of their values is ignored. */
  static String rows(String layout, List<Filter> where) {
    return where.isEmpty()
        ? layout
        : where.stream()
            .map(filter ->
                filter.toBuilder()
                    .clearValues()
                    .addAllValues(new TreeSet<>(filter.getValuesList()))
                    .build())
            .map(FilterText::format)
            .distinct()
            .sorted()
            .collect(Collectors.joining(",", layout + WHERE, ""));
  }

  /**
   * Rejects a target that has windows with other filters or label columns. Expired windows cannot
   * be rewritten, so it would mix counts with different meanings.
   *
   * @param advice where to export to instead
   */
  void checkSameFilters(String storedRows, Object target, String advice) {
    UnaryOperator<String> option =
        labels(storedRows).equals(labels(rows)) ? Subject::filters : Subject::labels;
    if (!option.apply(storedRows).equals(option.apply(rows))) {
      throw ConnectorException.failed(
          "--to: "
              + target
              + " was exported "
              + option.apply(storedRows)
              + " and cannot be continued "
              + option.apply(rows)
              + "; export to "
              + advice);
    }
  }

  /**
   * Returns the revision with which a stored window counts for this subject.
   *
   * @param isSame whether the window was written for this subject
   * @throws ConnectorException if the window has other options, and cannot be rewritten
   */
  long revisionOf(long stored, boolean isSame, String storedRows, Object target) {
    if (!ExportTarget.isFrozen(stored)) {
      return isSame ? stored : ExportTarget.OUTDATED;
    }
    if (!storedRows.equals(rows)) {
      throw ConnectorException.failed(
          "--to: %s has windows that are older than a key TTL and cannot be rewritten; keep their options (%s), or export to a new target"
              .formatted(target, storedRows));
    }
    return stored;
  }

  /** Whether the rows have label columns. */
  boolean hasLabels() {
    return labels(rows).startsWith("with --by ");
  }

  private static String labels(String rows) {
    int where = rows.indexOf(WHERE);
    String layout = where < 0 ? rows : rows.substring(0, where);
    int by = layout.indexOf(BY);
    return by < 0 ? "without --by" : "with --by " + layout.substring(by + BY.length());
  }

  private static String filters(String rows) {
    int where = rows.indexOf(WHERE);
    return where < 0 ? "without --where" : "with --where " + rows.substring(where + WHERE.length());
  }
}
