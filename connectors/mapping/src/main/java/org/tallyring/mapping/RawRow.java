package org.tallyring.mapping;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One event as unparsed strings, which {@link RowParser} converts to a {@link Row}. A field is null
 * if the input has no such column.
 *
 * @param line the 1-based number of the row's first line
 * @param labels the label values, by name; an empty value means none
 */
public record RawRow(
    long line,
    String key,
    @Nullable String time,
    Amounts amounts,
    @Nullable String eventId,
    @Nullable String user,
    Map<String, String> labels) {

  /**
   * The cells from which {@link AmountParser} computes the amounts of a row.
   *
   * @param operands the cells of {@link AmountColumns#operands}
   * @param omitted the metrics that the row does not count; see {@link ListAmounts}
   * @param retracts whether the row takes back an earlier one
   */
  public record Amounts(
      @Nullable String metric,
      @Nullable String delta,
      List<String> operands,
      Set<String> omitted,
      boolean retracts) {
    private static final Amounts NONE = new Amounts(null, null, List.of(), Set.of(), false);
  }

  /** Creates a row that has only a key. */
  public static RawRow ofKey(long line, String key) {
    return new RawRow(line, key, null, Amounts.NONE, null, null, Map.of());
  }

  public RawRow withKey(String newKey) {
    return new RawRow(line, newKey, time, amounts, eventId, user, labels);
  }
}
