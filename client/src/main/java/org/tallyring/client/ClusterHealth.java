package org.tallyring.client;

import java.util.List;
import java.util.Set;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.RangeOwnership;

/**
 * The result of {@link TallyringClient#health()}.
 *
 * <p>The state is also degraded if this client's increments for a range have waited 3 s without any
 * acknowledgement, or if the responding shard is disconnected from ZooKeeper. It is down if the
 * client has stopped after an internal error.
 *
 * @param state the overall status
 * @param rangesServed the number of ranges that serve reads and accept the writes of this client
 * @param rangesTotal the number of ranges in the cluster; 0 if no server responded
 * @param reason a human-readable explanation of the status
 */
public record ClusterHealth(State state, int rangesServed, int rangesTotal, String reason) {

  /** The overall status of a cluster. */
  public enum State {
    /** All ranges accept writes and serve reads. */
    UP,
    /**
     * Some operations are delayed, for example during a failover, or because this client's writes
     * get no acknowledgement. The client buffers increments and retries them, so the application
     * can keep accepting requests.
     */
    DEGRADED,
    /** Writes and reads are unavailable: no server responds, or no range is served. */
    DOWN
  }

  /**
   * Derives the health from the topology that a server returned.
   *
   * @param stalled the ids of the ranges that do not acknowledge this client's writes
   */
  static ClusterHealth of(GetTopologyResponse response, Set<Integer> stalled) {
    int total = response.getTopology().getRangesCount();
    int served =
        (int)
            response.getTopology().getRangesList().stream()
                .filter(RangeOwnership::getServing)
                .count();
    String summary = served + " of " + total + " ranges are served";
    if (served == 0) {
      return new ClusterHealth(State.DOWN, served, total, summary);
    }
    List<RangeOwnership> writable =
        response.getTopology().getRangesList().stream()
            .filter(range -> range.getServing() && !range.getUnwritable())
            .toList();
    int working =
        (int) writable.stream().filter(range -> !stalled.contains(range.getRangeId())).count();
    if (working < served) {
      String problem =
          writable.size() < served
              ? " of them accept no writes"
              : " of them do not acknowledge this client's writes";
      return new ClusterHealth(
          State.DEGRADED, working, total, summary + ", but " + (served - working) + problem);
    }
    if (response.getTopology().getOutOfTouch()) {
      return new ClusterHealth(
          State.DEGRADED,
          served,
          total,
          summary + ", according to a shard that is disconnected from ZooKeeper");
    }
    return new ClusterHealth(served < total ? State.DEGRADED : State.UP, served, total, summary);
  }

  /** The health when no server responded. */
  static ClusterHealth unknown(String reason) {
    return new ClusterHealth(State.DOWN, 0, 0, reason);
  }
}
