package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.v1.GetRankResponse;

/**
 * The rank of a key among all keys.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param rank the rank, starting at 1; 0 if the count is 0, because such keys are not ranked
 * @param total the number of ranked keys
 * @param count the key's count
 * @param above the rows immediately above the key, in rank order
 * @param below the rows immediately below the key, in rank order
 */
public record KeyRank(
    Label label,
    long rank,
    long total,
    long count,
    List<RankingPage.Row> above,
    List<RankingPage.Row> below) {

  /** Copies the lists. */
  public KeyRank {
    above = List.copyOf(above);
    below = List.copyOf(below);
  }

  static KeyRank of(GetRankResponse response) {
    return new KeyRank(
        Label.of(response.getLabel()),
        response.getRank(),
        response.getTotal(),
        response.getCount(),
        response.getAboveList().stream().map(RankingPage.Row::of).toList(),
        response.getBelowList().stream().map(RankingPage.Row::of).toList());
  }
}
