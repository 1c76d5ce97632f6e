package org.tallyring.benchmarks.redis;

import org.tallyring.benchmarks.redis.RedisServer.Fsync;
import org.tallyring.load.CallStyle;

/** What is compared: the way in to Tallyring, and what Redis does beside it. */
enum Scenario {
  /** Streams of the client library; pipelined ZINCRBYs, of which the last second can be lost. */
  PIPELINED_EVERYSEC(Recipe.SORTED_SETS, Fsync.EVERYSEC, CallStyle.PIPELINED),
  /** Streams of the client library; pipelined ZINCRBYs, on disk before the acknowledgement. */
  PIPELINED_ALWAYS(Recipe.SORTED_SETS, Fsync.ALWAYS, CallStyle.PIPELINED),
  /** The same with a script that counts an event once, as sessions do in Tallyring. */
  IDEMPOTENT_ALWAYS(Recipe.IDEMPOTENT, Fsync.ALWAYS, CallStyle.PIPELINED),
  /** One increment a call, one call under way on each connection. */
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
