package org.tallyring.shardserver.engine.state;

import java.util.Map;

/**
 * How counts spread over the values of a label.
 *
 * @param counts by value, "none" for increments without one; none is 0
 * @param unknown the rest of all counts: what was counted without it being known with which value
 */
public record Breakdown(Map<String, Long> counts, long unknown) {

  /** Of nothing. */
  public static final Breakdown EMPTY = new Breakdown(Map.of(), 0);
}
