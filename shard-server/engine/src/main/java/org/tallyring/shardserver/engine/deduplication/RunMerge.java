package org.tallyring.shardserver.engine.deduplication;

import com.google.common.collect.Iterables;
import java.util.List;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.shardserver.history.HistoryException;

/**
 * Chooses the stored runs that a flush merges with its new ids. Every lookup probes every run, so
 * their number sets the cost of an id. Only the newest runs are merged, so that whole runs expire.
 *
 * @param first the index of the oldest run to merge; the number of runs if there is none
 * @param level the level of the result
 * @param maxCount the number of ids in the inputs
 */
record RunMerge(int first, int level, long maxCount) {

  /** Bounds the time of a merge, and its filter, which is built on the heap. */
  static final long MAX_IDS = 12_000_000;

  private static final int FAN_IN = 8;

  /**
   * Plans the merge for a flush, and has it written.
   *
   * @param stored oldest first
   * @param write called again with a smaller merge if a stored run is unreadable
   */
  static void run(List<EventIdRunReference> stored, long newIds, Consumer<RunMerge> write) {
    int mergeable = 0;
    while (true) {
      RunMerge merge = of(stored.subList(mergeable, stored.size()), newIds);
      try {
        write.accept(new RunMerge(mergeable + merge.first, merge.level, merge.maxCount));
        return;
      } catch (HistoryException e) {
        // An unreadable run stays as it is. Only newer ones can be merged, to preserve their order.
        long file = e.unreadableFile().orElseThrow(() -> e);
        mergeable = 1 + Iterables.indexOf(stored, run -> run.getFile() == file);
      }
    }
  }

  /**
   * Plans the merge for a flush.
   *
   * @param stored oldest first
   */
  static RunMerge of(List<EventIdRunReference> stored, long newIds) {
    RunMerge merge = new RunMerge(stored.size(), 0, newIds);
    for (RunMerge next = merge.promoted(stored); next.first < merge.first; ) {
      merge = next;
      next = merge.promoted(stored);
    }
    return merge;
  }

  /**
   * Extends this merge to the other runs of its level if the level is full: it has {@value #FAN_IN}
   * runs, or no room for another within {@link #MAX_IDS}.
   */
  private RunMerge promoted(List<EventIdRunReference> stored) {
    int start = first;
    long count = maxCount;
    while (start > 0
        && first - start < FAN_IN - 1
        && stored.get(start - 1).getLevel() <= level
        && count + stored.get(start - 1).getCount() <= MAX_IDS) {
      count += stored.get(--start).getCount();
    }
    boolean full = first - start == FAN_IN - 1 || count + maxCount > MAX_IDS;
    return full ? new RunMerge(start, level + 1, count) : this;
  }
}
