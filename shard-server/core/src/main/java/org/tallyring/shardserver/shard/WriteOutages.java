package org.tallyring.shardserver.shard;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.memory.Restriction;
import org.tallyring.shardserver.memory.StateMemory;

/**
 * Finds the ranges that this shard owns and cannot write to. Their records in ZooKeeper still say
 * that they are served, because reads continue. One thread checks; any may read the result.
 */
final class WriteOutages {

  /** A hand-off or a change of bookies blocks writes for less than this many checks. */
  private static final int CHECKS_UNTIL_REPORTED = 3;

  private final String shardId;
  private final IntPredicate isWritable;
  private Map<Integer, Integer> failedChecks = Map.of();
  private volatile List<Integer> unwritable = List.of();
  private volatile List<Long> restricted = List.of();

  WriteOutages(String shardId, IntPredicate isWritable) {
    this.shardId = shardId;
    this.isWritable = isWritable;
  }

  /** Checks every range of the shard, and returns whether {@link #unwritable} has changed. */
  boolean check(ClusterView view) {
    Map<Integer, Integer> failed = new TreeMap<>();
    for (int rangeId = 0; rangeId < view.ranges().size(); rangeId++) {
      RangeRecord record = view.ranges().get(rangeId);
      // A recovering range is not marked as serving, so recovery does not count as an outage.
      if (record.getOwner().equals(shardId) && record.getServing() && !isWritable.test(rangeId)) {
        failed.put(rangeId, failedChecks.getOrDefault(rangeId, 0) + 1);
      }
    }
    failedChecks = failed;
    List<Integer> before = unwritable;
    unwritable =
        failed.entrySet().stream()
            .filter(range -> range.getValue() >= CHECKS_UNTIL_REPORTED)
            .map(Map.Entry::getKey)
            .toList();
    return !unwritable.equals(before);
  }

  /** Checks the namespaces with rules, and returns whether {@link #restricted} has changed. */
  boolean checkNamespaces(ClusterView view, StateMemory memory) {
    List<Long> before = restricted;
    restricted =
        memory.takesNewKeys()
            ? List.of()
            : view.namespaces().unsorted().stream()
                .filter(namespace -> namespace.getRulesCount() > 0)
                .map(NamespaceDefinition::getUid)
                .filter(uid -> memory.restriction(uid) != Restriction.NONE)
                .sorted()
                .toList();
    return !restricted.equals(before);
  }

  /** The uids of the namespaces whose rules must not take the shard's rejections for a drop. */
  List<Long> restricted() {
    return restricted;
  }

  List<Integer> unwritable() {
    return unwritable;
  }

  /** How many ranges of the cluster have no live owner that can write to them. */
  long inCluster(ClusterView view) {
    return IntStream.range(0, view.ranges().size())
        .filter(rangeId -> {
          RangeRecord record = view.ranges().get(rangeId);
          Member owner = view.members().get(record.getOwner());
          return owner == null
              || !record.getServing()
              || owner.getUnwritableRangesList().contains(rangeId)
              || unwritable.contains(rangeId);
        })
        .count();
  }
}
