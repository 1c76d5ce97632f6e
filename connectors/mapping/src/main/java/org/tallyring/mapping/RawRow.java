package org.tallyring.mapping;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One event as unparsed strings, which {@link RowParser} converts to an {@link InputRow}. A field
 * is null if the input has no such column.
 *
 * @param line the 1-based number of the row's first line
 * @param keyParts the cells of the key columns
 * @param labels the label values, by name; an empty value means none
 */
public record RawRow(
    long line,
    List<String> keyParts,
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
    return new RawRow(line, List.of(key), null, Amounts.NONE, null, null, Map.of());
  }

  /** The key, whose parts are {@linkplain #join joined}. */
  public String key() {
    return join(keyParts);
  }

  /**
   * Joins several parts with {@code |}, and escapes that character and the backslash, so that
   * different parts give different keys. Stored keys depend on this.
   *
   * @return the empty string if all parts are empty
   */
  public static String join(List<String> parts) {
    if (parts.size() == 1 || parts.stream().allMatch(String::isEmpty)) {
      return parts.get(0);
    }
    return parts.stream()
        .map(part -> part.replace("\\", "\\\\").replace("|", "\\|"))
        .collect(Collectors.joining("|"));
  }

  /** The same row, with a function applied to each part of its key. */
  public RawRow withKey(UnaryOperator<String> change) {
    return new RawRow(
        line, keyParts.stream().map(change).toList(), time, amounts, eventId, user, labels);
  }
}
