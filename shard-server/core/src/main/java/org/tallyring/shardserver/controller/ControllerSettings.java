package org.tallyring.shardserver.controller;

import static com.google.common.base.Preconditions.checkArgument;

import java.time.Duration;

/**
 * How long a controller waits for missing shards, and how fast it moves ranges.
 *
 * @param rejoinGrace how long after its start a controller waits for missing owners before it
 *     reassigns their ranges
 * @param expectedMembers how many shards a new cluster waits for before its first assignment, for
 *     at most the grace period
 * @param movesAtOnce the maximum number of concurrent range moves between live shards
 */
public record ControllerSettings(Duration rejoinGrace, int expectedMembers, int movesAtOnce) {

  /** High enough to drain a shard in seconds, and low enough to barely affect the other shards. */
  public static final int DEFAULT_MOVES_AT_ONCE = 8;

  public ControllerSettings {
    checkArgument(
        !rejoinGrace.isNegative(), "rejoinGrace: " + rejoinGrace + " (expected: 0 or longer)");
    checkArgument(
        expectedMembers >= 1, "expectedMembers: " + expectedMembers + " (expected: 1 or more)");
    checkArgument(movesAtOnce >= 1, "movesAtOnce: " + movesAtOnce + " (expected: 1 or more)");
  }
}
