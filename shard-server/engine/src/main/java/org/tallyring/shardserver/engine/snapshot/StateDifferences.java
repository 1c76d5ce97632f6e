package org.tallyring.shardserver.engine.snapshot;

import java.util.List;

/**
 * The differences between two states of a range.
 *
 * @param count the total number of differences
 * @param first the first differences found, up to a limit
 */
public record StateDifferences(long count, List<StateDifference> first) {

  /** Equal states. */
  public static final StateDifferences NONE = new StateDifferences(0, List.of());
}
