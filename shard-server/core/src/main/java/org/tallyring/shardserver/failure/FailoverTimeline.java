package org.tallyring.shardserver.failure;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.SessionState;

/**
 * Times the steps of one failover at a time, for the log of a shard that has voted. Pure, and not
 * thread-safe.
 *
 * <p>The times are in steps of one heartbeat interval, and count from the last response before the
 * vote. So they omit the detection if the failed shard still responds. "Planned" is when the
 * controller has reassigned the ranges, and "served" when the last takeover has ended.
 */
final class FailoverTimeline {

  private enum Step {
    VOTED("voted"),
    DISCONNECTED("lost ZooKeeper"),
    RECONNECTED("reconnected"),
    FAILED("counted as failed"),
    PLANNED("planned"),
    SERVED("served");

    private final String text;

    Step(String text) {
      this.text = text;
    }
  }

  private final Map<Step, Long> reachedMillis = new EnumMap<>(Step.class);

  /** The shard that is failing over. */
  private @Nullable String failing;

  private long respondedAt;

  /**
   * Runs one periodic check, and returns the timeline of a failover that has just ended.
   *
   * @param votes the shards that this one votes against, with the times of their last responses
   */
  Optional<String> follow(
      long now, Map<String, Long> votes, SessionState session, ClusterView view) {
    if (failing == null) {
      votes.forEach((id, at) -> {
        if (view.rangesOwnedOrAssigned(id) > 0) {
          failing = id;
          respondedAt = at;
          reachedMillis.clear();
        }
      });
    }
    String shard = failing;
    if (shard == null) {
      return Optional.empty();
    }
    boolean connected = session == SessionState.CONNECTED;
    boolean live = view.members().containsKey(shard);
    reach(Step.VOTED, true, now);
    reach(Step.DISCONNECTED, !connected, now);
    reach(Step.RECONNECTED, connected && reachedMillis.containsKey(Step.DISCONNECTED), now);
    reach(Step.FAILED, !live, now);
    boolean assigned = view.assignment().value().getOwnersList().contains(shard);
    reach(Step.PLANNED, !assigned, now);
    if (view.rangesOwnedOrAssigned(shard) == 0
        && view.ranges().stream().allMatch(RangeRecord::getServing)) {
      reach(Step.SERVED, true, now);
      failing = null;
      return Optional.of(describe(shard));
    }
    // It has kept its ranges, or got some back before the failover ended.
    if (live && assigned && !votes.containsKey(shard)) {
      failing = null;
    }
    return Optional.empty();
  }

  private void reach(Step step, boolean reached, long now) {
    if (reached) {
      reachedMillis.putIfAbsent(step, TimeUnit.NANOSECONDS.toMillis(now - respondedAt));
    }
  }

  private String describe(String shard) {
    return reachedMillis.entrySet().stream()
        .map(step -> step.getKey().text + " at " + step.getValue() + " ms")
        .collect(Collectors.joining(", ", "failover of " + shard + ": ", ""));
  }
}
