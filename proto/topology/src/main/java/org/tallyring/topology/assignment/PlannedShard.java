package org.tallyring.topology.assignment;

import org.tallyring.topology.name.NameRules;

/**
 * A live shard server, as input to placement.
 *
 * @param id its name, which follows {@link NameRules}
 * @param weight its share of the ranges relative to the other shards' weights, 1 to {@value
 *     #MAX_WEIGHT}
 * @param zone its failure zone; may be empty. It affects only standbys: a range has one owner at a
 *     time, and its journal's replicas are spread over the bookies' zones
 */
public record PlannedShard(String id, int weight, String zone) {

  /** The highest weight. It bounds the ring's size, which grows with the sum of all weights. */
  public static final int MAX_WEIGHT = 100;

  /** Validates the name and the weight. */
  public PlannedShard {
    String violation = NameRules.violation("shard", id);
    if (violation != null) {
      throw new IllegalArgumentException(violation);
    }
    if (weight < 1 || weight > MAX_WEIGHT) {
      throw new IllegalArgumentException(
          "weight: " + weight + " (expected: 1.." + MAX_WEIGHT + ")");
    }
  }
}
