package org.tallyring.client;

import java.math.BigDecimal;
import java.util.List;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.GetTrendingResponse;

/**
 * The fastest-growing keys of the current hour, each compared with its own baseline; see {@link
 * Rankings#trending}.
 *
 * @param label the response metadata; its window is the current hour
 * @param items the keys, by descending score
 * @param baselineHours the number of whole hours in the baseline
 */
public record Trending(Label label, List<Item> items, int baselineHours) {

  /** Copies the list. */
  public Trending {
    items = List.copyOf(items);
  }

  /**
   * A growing key.
   *
   * @param rank the rank, starting at 1
   * @param key the key
   * @param count its count in the current hour so far
   * @param baselineCount its count over the baseline
   * @param score its distance from the usual count, in standard deviations; {@link
   *     Query#trending()} also returns that count
   */
  public record Item(int rank, String key, long count, long baselineCount, BigDecimal score) {}

  static Trending of(GetTrendingResponse response) {
    return new Trending(
        Label.of(response.getLabel()),
        response.getItemsList().stream()
            .map(
                item ->
                    new Item(
                        item.getRank(),
                        item.getKey().toStringUtf8(),
                        item.getCount(),
                        item.getBaselineCount(),
                        CriterionText.decimal(item.getScoreMicros())))
            .toList(),
        response.getBaselineHours());
  }
}
