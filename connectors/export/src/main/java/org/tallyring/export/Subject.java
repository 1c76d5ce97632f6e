package org.tallyring.export;

import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.Filter;

/**
 * What the windows at a target are of. Where any of it is another one, they are written anew.
 *
 * @param namespace the namespace's name
 * @param namespaceUid which namespace of that name: a deleted one leaves its name to others
 * @param rows which rows were written and how, as the options said it
 */
record Subject(String namespace, long namespaceUid, String rows) {
  private static final String WHERE = ", where ";

  /** Appends filters to a description of rows. Their order and that of their values is ignored. */
  static String rows(String layout, List<Filter> where) {
    return where.isEmpty()
        ? layout
        : where.stream()
            .map(
                filter ->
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
   * Rejects a target that has windows with other filters. Expired windows cannot be rewritten, so
   * it would mix counts with different meanings.
   *
   * @param advice where to export to instead
   */
  void checkSameFilters(String storedRows, Object target, String advice) {
    if (!filters(storedRows).equals(filters(rows))) {
      throw CliException.failed(
          "--to: "
              + target
              + " was exported "
              + filters(storedRows)
              + " and cannot be continued "
              + filters(rows)
              + "; export to "
              + advice);
    }
  }

  private static String filters(String rows) {
    int where = rows.indexOf(WHERE);
    return where < 0 ? "without --where" : "with --where " + rows.substring(where + WHERE.length());
  }
}
