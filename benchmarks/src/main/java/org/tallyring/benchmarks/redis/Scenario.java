package org.tallyring.benchmarks.redis;

import org.tallyring.benchmarks.redis.RedisServer.Fsync;
import org.tallyring.load.CallStyle;

/** Pairs a Tallyring call style with the Redis recipe and fsync policy that it is compared with. */
enum Scenario {
  /** Client library streams against pipelined ZINCRBYs, whose last second can be lost. */
  PIPELINED_EVERYSEC(Recipe.SORTED_SETS, Fsync.EVERYSEC, CallStyle.PIPELINED),
  /** Client library streams against pipelined ZINCRBYs, fsynced before the acknowledgement. */
  PIPELINED_ALWAYS(Recipe.SORTED_SETS, Fsync.ALWAYS, CallStyle.PIPELINED),
  /** The same with a script that deduplicates events, as producer sessions do in Tallyring. */
  IDEMPOTENT_ALWAYS(Recipe.IDEMPOTENT, Fsync.ALWAYS, CallStyle.PIPELINED),
  /** One increment per call, and one call in flight per connection. */
  UNARY_EVERYSEC(Recipe.SORTED_SETS, Fsync.EVERYSEC, CallStyle.UNARY),
  /** The same, on disk before the acknowledgement. */
  UNARY_ALWAYS(Recipe.SORTED_SETS, Fsync.ALWAYS, CallStyle.UNARY),
  /** Threads that each wait for their acknowledgement; in Redis, one script call. */
  CALLERS_ALWAYS(Recipe.SCRIPTED, Fsync.ALWAYS, CallStyle.WAITING);

  private final Recipe recipe;
  private final Fsync fsync;
  private final CallStyle style;

  Scenario(Recipe recipe, Fsync fsync, CallStyle style) {
    this.recipe = recipe;
    this.fsync = fsync;
    this.style = style;
  }

  Recipe recipe() {
    return recipe;
  }

  Fsync fsync() {
    return fsync;
  }

  CallStyle style() {
    return style;
  }
}
