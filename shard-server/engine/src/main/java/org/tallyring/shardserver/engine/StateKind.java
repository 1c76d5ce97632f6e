package org.tallyring.shardserver.engine;

import java.util.Locale;

/** The kinds of state that a namespace is charged for. */
public enum StateKind {
  KEYS,
  /** The buckets of exact counts and values. */
  COUNTS,
  /** The buckets of {@code distinct}, {@code morris} and {@code heavy_hitters} metrics. */
  SKETCHES,
  /** The hits and all-time counts of a sliding window. */
  HITS,
  /** Label values, their combinations, and the counts by label. */
  LABELS,
  EVENT_IDS,
  /** Request ids, producer sessions, their results, and final rejections. */
  REQUESTS,
  SOURCE_POSITIONS,
  /** The keys for which a threshold rule has fired. */
  RULES;

  /** The name that users see, such as {@code event_ids}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
