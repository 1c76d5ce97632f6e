package org.tallyring.benchmarks.redis;

import java.util.List;

/** How an increment is counted in Redis: in one sorted set for each window. */
enum Recipe {
  /** One {@code ZINCRBY} per window. A retry counts twice. */
  SORTED_SETS,
  /** The same commands in one script. */
  SCRIPTED,
  /**
   * A script that sets an event key with a TTL, and increments only if the key was absent. A retry
   * within the TTL counts once.
   */
  IDEMPOTENT;

  /** The hour, the day, the month and all time. */
  static final List<String> SETS =
      List.of("hits:hour:2026-01-01T00", "hits:day:2026-01-01", "hits:month:2026-01", "hits:all");

  /** The TTL of an event key in seconds, equal to Tallyring's default deduplication window. */
  static final String EVENT_TTL_SECONDS = "3600";

  private static final String COUNTING_SCRIPT =
      """
      redis.call('ZINCRBY', KEYS[1], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[2], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[3], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[4], 1, ARGV[1])
      return 1
      """;

  private static final String IDEMPOTENT_SCRIPT =
      """
      if redis.call('SET', KEYS[5], '1', 'NX', 'EX', ARGV[2]) then
        redis.call('ZINCRBY', KEYS[1], 1, ARGV[1])
        redis.call('ZINCRBY', KEYS[2], 1, ARGV[1])
        redis.call('ZINCRBY', KEYS[3], 1, ARGV[1])
        redis.call('ZINCRBY', KEYS[4], 1, ARGV[1])
        return 1
      end
      return 0
      """;

  /** The script to load; {@link #SORTED_SETS} does not call it. */
  String script() {
    return this == IDEMPOTENT ? IDEMPOTENT_SCRIPT : COUNTING_SCRIPT;
  }

  /** The number of replies per increment. */
  int replies() {
    return this == SORTED_SETS ? SETS.size() : 1;
  }
}
