package org.tallyring.shardserver.controller;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.Decision;
import org.tallyring.topology.planning.AssignmentPlan;

/** Rebalances on request. Thread-safe. */
public interface Rebalancer {

  /**
   * The result of a rebalance.
   *
   * @param plan the moves that were started or, in a dry run, all planned moves
   * @param moving how many ranges were already moving
   * @param loadsKnown whether the plan used load measurements
   * @param decisions the most recent decisions, oldest first
   */
  record Rebalancing(
      AssignmentPlan plan, int moving, boolean loadsKnown, List<Decision> decisions) {}

  /**
   * Plans with the current loads and, unless this is a dry run, starts the moves. Fails with
   * NOT_READY if this shard is not the controller or cannot plan right now.
   */
  CompletableFuture<Rebalancing> rebalance(boolean dryRun);
}
