package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.RankedRow;

/**
 * One page of the ranking of all keys.
 *
 * @param label the response metadata; every page covers the same ranges
 * @param rows the rows, in rank order
 * @param total the number of ranked keys
 * @param nextPageToken the token of the next page; an empty string after the last page
 */
public record RankingPage(Label label, List<Row> rows, long total, String nextPageToken) {

  /** Copies the list. */
  public RankingPage {
    rows = List.copyOf(rows);
  }

  /**
   * One row.
   *
   * @param rank the rank, starting at 1
   * @param key the key
   * @param count its count
   */
  public record Row(long rank, String key, long count) {

    static Row of(RankedRow row) {
      return new Row(row.getRank(), row.getKey().toStringUtf8(), row.getCount());
    }
  }

  static RankingPage of(ListRankingResponse response) {
    return new RankingPage(
        Label.of(response.getLabel()),
        response.getRowsList().stream().map(Row::of).toList(),
        response.getTotal(),
        response.getNextPageToken());
  }
}
