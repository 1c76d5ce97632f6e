package org.tallyring.shardserver.engine.deduplication;

import java.util.List;
import org.tallyring.proto.internal.v1.EventIdRunReference;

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
