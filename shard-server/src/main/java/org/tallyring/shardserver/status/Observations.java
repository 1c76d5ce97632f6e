package org.tallyring.shardserver.status;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.shard.Problem;

/**
 * The facts from which a status is derived.
 *
 * @param connected whether the observer has a ZooKeeper session; without one, the view is stale
 * @param reports the local status of each shard that responds; empty at its call limit
 * @param bookies empty if they cannot be listed
 * @param disks of the bookies that respond, by id
 * @param zooKeeper by address, whether a server is in a quorum
 * @param probation the number of recent failures of each shard that is on probation
 */
record Observations(
    String observer,
    boolean standalone,
    long nowMillis,
    ClusterView view,
    boolean connected,
    Map<String, GetStatusResponse> reports,
    List<Bookie> bookies,
    Map<String, DiskSpace> disks,
    Map<String, Boolean> zooKeeper,
    Map<String, Integer> probation) {

  /** The id under which a shard's process is listed. */
  String nodeOf(String shardId) {
    return standalone ? "standalone" : shardId;
  }

  /** The id under which a bookie's process is listed. */
  String nodeOf(Bookie bookie) {
    return nodeOf(
        view.registered().values().stream()
            .filter(shard -> shard.getBookieId().equals(bookie.getId()))
            .map(Member::getId)
            .findFirst()
            .orElse(bookie.getId()));
  }

  boolean responds(String shardId) {
    return reports.containsKey(shardId) && view.members().containsKey(shardId);
  }

  int zooKeeperServing() {
    return Collections.frequency(zooKeeper.values(), true);
  }

  List<Bookie> writableBookies() {
    return bookies.stream()
        .filter(bookie ->
            bookie.getState() == BookieState.BOOKIE_STATE_WRITABLE
                && disks.containsKey(bookie.getId()))
        .toList();
  }

  /** A write needs the ack quorum, except in a standalone. */
  int requiredBookies() {
    return standalone ? 1 : ReplicaSetting.acks(ReplicaSetting.of(view.maintenance()));
  }

  /** Without a listing, a cluster of nodes still shows which of its bookies respond. */
  boolean lacksBookies() {
    if (!bookies.isEmpty()) {
      return writableBookies().size() < requiredBookies();
    }
    return !view.members().isEmpty()
        && view.members().values().stream().noneMatch(shard -> shard.getBookieId().isEmpty())
        && reports.size() < requiredBookies();
  }

  List<Integer> unwritableRanges() {
    boolean none = lacksBookies();
    return IntStream.range(0, view.ranges().size())
        .filter(id -> none || !isWritable(id))
        .boxed()
        .toList();
  }

  private boolean isWritable(int rangeId) {
    RangeRecord range = view.ranges().get(rangeId);
    Member owner = view.members().get(range.getOwner());
    return owner != null
        && range.getServing()
        && responds(owner.getId())
        && !owner.getUnwritableRangesList().contains(rangeId)
        && !isOutOfDisk(owner.getId());
  }

  /**
   * A shard rejects increments at the reserve of the disks, while its bookies are still writable.
   */
  private boolean isOutOfDisk(String shardId) {
    return reports
        .getOrDefault(shardId, GetStatusResponse.getDefaultInstance())
        .getProblemsList()
        .stream()
        .anyMatch(problem -> problem.getCode().equals(Problem.OUT_OF_DISK.name()));
  }
}
