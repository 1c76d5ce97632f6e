package org.tallyring.benchmarks.redis;

import java.util.List;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.load.CallStyle;
import org.tallyring.load.Clock;
import org.tallyring.load.Destination;
import org.tallyring.load.LoadPlan;
import org.tallyring.load.LoadReport;
import org.tallyring.load.LoadRun;
import org.tallyring.load.LoadWatcher;
import org.tallyring.load.Outcomes;

/** Pairs a Tallyring call style with the Redis recipe that it is compared with. */
public enum Scenario {

  /** Client library streams against pipelined ZINCRBYs, fsynced before the acknowledgement. */
  PIPELINED_ALWAYS(Recipe.SORTED_SETS, CallStyle.PIPELINED),

  /** One increment per call, and one call in flight per connection. */
  UNARY_ALWAYS(Recipe.SORTED_SETS, CallStyle.UNARY),
  /** Threads that each wait for their acknowledgement; in Redis, one script call. */
  CALLERS_ALWAYS(Recipe.SCRIPTED, CallStyle.WAITING);

  /** Deep enough to hide network and disk latency. */
  private static final int PIPELINE_DEPTH = 1_000;

  private final Recipe recipe;

  private final CallStyle style;

  Scenario(Recipe recipe, CallStyle style) {
    this.recipe = recipe;

    this.style = style;
  }

  Recipe recipe() {
    return recipe;
  }

  CallStyle style() {
    return style;
  }

  /** Describes the Tallyring side. */
  public Destination destination(Endpoint server, int unaryConnections) {
    int connections = style == CallStyle.UNARY ? unaryConnections : 1;
    return new Destination(
        server.address(),
        server.loadCredentials(),
        "default",
        List.of("clicks"),
        connections,
        style,
        1,
        false);
  }

  /** Runs the Redis side. */
  public LoadReport run(
      RedisServer server, LoadPlan plan, int unaryConnections, LoadWatcher watcher)
      throws InterruptedException {
    int connections = style == CallStyle.UNARY ? unaryConnections : plan.threads();
    int depth = style == CallStyle.PIPELINED ? PIPELINE_DEPTH : 1;
    Outcomes outcomes = new Outcomes();
    try (RedisTarget target =
        RedisTarget.open(server, this, plan.keys(), connections, depth, outcomes)) {
      return new LoadRun(plan, target, outcomes, Clock.SYSTEM, watcher).run();
    }
  }
}
