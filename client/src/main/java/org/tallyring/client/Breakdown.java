package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.v1.GetBreakdownResponse;

/**
 * Counts grouped by the values of a label. Except for a {@code distinct} metric, the rows and
 * {@code others} add up to the total.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param rows the values with the highest counts, in descending order
 * @param others the part of the total that is not in {@code rows}
 * @param total the total count
 * @param unknown the count that was recorded without label values, because a label had too many. It
 *     is included in {@code others}; with a label filter it is excluded from the total
 */
public record Breakdown(Label label, List<Row> rows, long others, long total, long unknown) {

  /** Copies the list. */
  public Breakdown {
    rows = List.copyOf(rows);
  }

  /** Creates a breakdown with an {@code unknown} of 0. */
  public Breakdown(Label label, List<Row> rows, long others, long total) {
    this(label, rows, others, total, 0);
  }

  /**
   * The count of one label value.
   *
   * @param value the value; "none" for increments without one
   * @param count the count
   */
  public record Row(String value, long count) {}

  static Breakdown of(GetBreakdownResponse response) {
    return new Breakdown(
        Label.of(response.getLabel()),
        response.getRowsList().stream()
            .map(row -> new Row(row.getValue(), row.getCount()))
            .toList(),
        response.getOthers(),
        response.getTotal(),
        response.getUnknown());
  }
}
