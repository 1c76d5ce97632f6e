package org.tallyring.client;

import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.RangeOwnership;

/**
 * How the cluster is, as {@link TallyringClient#health()} found it.
 *
 * @param state how it is, in a word
 * @param rangesServed for how many of its ranges the cluster takes increments and answers reads
 * @param rangesTotal into how many ranges its keys are divided; 0 if nobody told
 * @param reason why it is in this state, for people
 */
public record ClusterHealth(State state, int rangesServed, int rangesTotal, String reason) {

  /** What the figures mean for a service. */
  public enum State {
    /** Everything can be recorded and read. */
    UP,
    /**
     * A part has to wait, as for seconds after the loss of a shard. What is recorded meanwhile is
     * kept and sent when it can be, so a service has no reason to take no more requests.
     */
    DEGRADED,
    /** Nothing can be recorded or read: no server answers, or none serves a range. */
    DOWN
  }

  /** What a server told. */
  static ClusterHealth of(GetTopologyResponse response) {
    int total = response.getTopology().getRangesCount();
    int served =
        (int)
            response.getTopology().getRangesList().stream()
                .filter(RangeOwnership::getServing)
                .count();
    String figures = served + " of " + total + " ranges are served";
    if (served == 0) {
      return new ClusterHealth(State.DOWN, served, total, figures);
    }
    int writable =
        (int)
            response.getTopology().getRangesList().stream()
                .filter(range -> range.getServing() && !range.getUnwritable())
                .count();
    if (writable < served) {
      return new ClusterHealth(
          State.DEGRADED,
          writable,
          total,
          figures + ", but " + (served - writable) + " of them take no writes");
    }
    if (response.getTopology().getOutOfTouch()) {
      return new ClusterHealth(
          State.DEGRADED,
          served,
          total,
          figures + ", as far as a shard knows that has lost the coordination service");
    }
    return new ClusterHealth(served < total ? State.DEGRADED : State.UP, served, total, figures);
  }

  /** Nobody told anything. */
  static ClusterHealth unknown(String reason) {
    return new ClusterHealth(State.DOWN, 0, 0, reason);
  }
}
