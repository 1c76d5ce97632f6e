package org.tallyring.client;

import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.ComparedKey;
import org.tallyring.proto.v1.ComparedTime;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.WatchTopKResponse;

/**
 * The keys with the highest counts of a metric in one window.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param items the top keys, in rank order; fewer than requested if there are fewer keys
 * @param totalCount the sum of the counts of all keys, ranked or not; empty if the metric's
 *     strategy has no sum, or if it does not fit in 64 bits
 * @param compared the period of {@link TopKQuery#compare}; null without a comparison, or if that
 *     period has expired
 */
public record TopK(
    Label label, List<Item> items, OptionalLong totalCount, @Nullable Compared compared) {

  /** Copies the list. */
  public TopK {
    items = List.copyOf(items);
  }

  /** Creates a ranking without a comparison. */
  public TopK(Label label, List<Item> items, OptionalLong totalCount) {
    this(label, items, totalCount, null);
  }

  /** Creates a ranking without a total. */
  public TopK(Label label, List<Item> items) {
    this(label, items, OptionalLong.empty());
  }

  /**
   * The earlier period that a ranking is compared with.
   *
   * @param label the period's response metadata
   * @param totalCount the period's total; see {@link TopK#totalCount}
   */
  public record Compared(Label label, OptionalLong totalCount) {}

  /**
   * The rank and count of a key in the compared period.
   *
   * @param rank the rank, starting at 1; 0 if the key was not ranked
   * @param count its count; 0 if the ranking is by score
   * @param score its exact score; 0 if the ranking is by count
   */
  public record Standing(long rank, long count, BigDecimal score) {}

  /**
   * A row of a ranking. Equal counts are ordered by the keys' bytes, ascending.
   *
   * @param rank the rank, starting at 1
   * @param key the key
   * @param count its count in the window
   * @param included its counts of the {@linkplain TopKQuery#include included metrics}, by metric
   * @param score its exact score; 0 if the ranking is by count
   * @param compared its rank and count in the compared period; null without a comparison, or if
   *     that period has expired
   */
  public record Item(
      int rank,
      String key,
      long count,
      Map<String, Long> included,
      BigDecimal score,
      @Nullable Standing compared) {

    /** Copies the map. */
    public Item {
      included = Map.copyOf(included);
    }

    /** Creates a row without a comparison. */
    public Item(int rank, String key, long count, Map<String, Long> included, BigDecimal score) {
      this(rank, key, count, included, score, null);
    }

    /** Creates a row of a ranking by count. */
    public Item(int rank, String key, long count) {
      this(rank, key, count, Map.of(), BigDecimal.ZERO);
    }

    private static Item of(GetTopKRequest request, RankedKey item) {
      Map<String, Long> included = new LinkedHashMap<>();
      for (int i = 0; i < item.getIncludedCount(); i++) {
        included.put(request.getInclude(i), item.getIncluded(i));
      }
      return new Item(
          item.getRank(),
          item.getKey().toStringUtf8(),
          item.getCount(),
          included,
          CriterionText.decimal(item.getScoreMicros()),
          item.hasCompared() ? standing(request, item.getCompared()) : null);
    }

    private static Standing standing(GetTopKRequest request, ComparedKey earlier) {
      return request.getScoreCount() > 0
          ? new Standing(earlier.getRank(), 0, CriterionText.decimal(earlier.getCount()))
          : new Standing(earlier.getRank(), earlier.getCount(), BigDecimal.ZERO);
    }
  }

  static TopK of(GetTopKRequest request, GetTopKResponse response) {
    return new TopK(
        Label.of(response.getLabel()),
        items(request, response.getItemsList()),
        total(response.hasTotalCount(), response.getTotalCount()),
        response.hasCompared() ? compared(response.getCompared()) : null);
  }

  /** Converts a message of a watch stream. */
  static TopK of(GetTopKRequest request, WatchTopKResponse message) {
    return new TopK(
        Label.of(message.getLabel()),
        items(request, message.getItemsList()),
        total(message.hasTotalCount(), message.getTotalCount()));
  }

  private static Compared compared(ComparedTime earlier) {
    return new Compared(
        Label.of(earlier.getLabel()), total(earlier.hasTotalCount(), earlier.getTotalCount()));
  }

  private static List<Item> items(GetTopKRequest request, List<RankedKey> items) {
    return items.stream().map(item -> Item.of(request, item)).toList();
  }

  private static OptionalLong total(boolean isKnown, long total) {
    return isKnown ? OptionalLong.of(total) : OptionalLong.empty();
  }
}
