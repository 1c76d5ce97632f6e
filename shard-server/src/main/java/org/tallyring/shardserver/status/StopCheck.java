package org.tallyring.shardserver.status;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.tallyring.proto.v1.NodeStatus;

/**
 * Decides whether the cluster survives the stop of one more process. In doubt, it does not.
 *
 * @param impaired the processes that have a broken link or a slow disk, or keep failing
 * @param linkEnds both ends of each broken link. The observer may be the only one not to reach them
 */
record StopCheck(
    Observations seen,
    FailureCheck failures,
    int rangesToMove,
    Set<String> impaired,
    Set<String> linkEnds) {

  /** Returns the row with the decision. */
  NodeStatus decide(NodeStatus node) {
    Optional<String> blocker =
        node.getState().equals(NodeRows.DOWN) ? Optional.empty() : blocker(node);
    return node.toBuilder()
        .setCanStop(blocker.isEmpty())
        .setStopBlocker(blocker.orElse(""))
        .build();
  }

  private Optional<String> blocker(NodeStatus node) {
    if (seen.standalone()) {
      return Optional.of("it is the only process");
    }
    if (!seen.connected()) {
      return Optional.of(
          node.getState().equals(NodeRows.UNREACHABLE)
              ? "unknown without a quorum"
              : "no failover without ZooKeeper");
    }
    if (failures.isAbsent(node)) {
      return linkEnds.contains(node.getId())
          ? Optional.of("other nodes may still need it")
          : Optional.empty();
    }
    if (!Set.of(node.getId()).containsAll(impaired)) {
      return Optional.of("another node is impaired");
    }
    return failures
        .without(List.of(node))
        .map(lack -> lack.describe(1))
        .or(() ->
            Optional.of("ranges are moving")
                .filter(moving -> node.getRanges() > 0 && rangesToMove > 0));
  }
}
