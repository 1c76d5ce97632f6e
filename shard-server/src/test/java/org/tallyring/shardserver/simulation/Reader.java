package org.tallyring.shardserver.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.merge.Ranking;
import org.tallyring.proto.limit.Limits;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.RangeState;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/** Reads counts and rankings, and checks them against the histories of their keys. */
final class Reader {
  static final String WITHHELD = "reads withheld for lack of a lease";
  static final String WITHOUT_ZOOKEEPER = "reads served without ZooKeeper";
  static final String RANKINGS = "complete rankings";
  static final String FLOORS = "complete rankings with a floor";

  private static final long UID = SimulatedCluster.NAMESPACE.getUid();
  private static final Interval ALL_TIME = Interval.window(WindowLevel.ALL, 0);
  private static final WindowKey WINDOW =
      new WindowKey(UID, SimulatedCluster.METRIC, WindowLevel.ALL, 0);

  private final SimulatedCluster cluster;
  private final SimulatedThread thread;
  private final Trace trace;

  Reader(SimulatedCluster cluster, SimulatedThread thread) {
    this.cluster = cluster;
    this.thread = thread;
    this.trace = cluster.timeline.trace;
  }

  /** Reads keys of one range at each of its holders, and reports each successful read. */
  void readCounts(List<KeyHistory> keys, Runnable served) {
    long[] atLeast = new long[keys.size()];
    Arrays.setAll(atLeast, i -> keys.get(i).atLeast());
    for (SimulatedShard holder : cluster.holders(keys.get(0).rangeId)) {
      trace.observe(
          holder
              .call(thread, shard -> read(holder, keys))
              .exceptionally(failure -> List.of())
              .thenAccept(
                  counts -> {
                    trace.note(
                        "read of range %d at %s: %s", keys.get(0).rangeId, holder.id, counts);
                    for (int i = 0; i < counts.size(); i++) {
                      keys.get(i).check(holder.id, counts.get(i), atLeast[i]);
                    }
                    if (!counts.isEmpty()) {
                      served.run();
                    }
                  }));
    }
  }

  /** Completes with no counts if the range is not readable. */
  private CompletableFuture<List<Long>> read(SimulatedShard holder, List<KeyHistory> keys) {
    OwnedRange range = holder.shard.ranges().find(keys.get(0).rangeId).orElse(null);
    if (range == null) {
      return completedFuture(List.of());
    }
    boolean wasServing = range.state() == RangeState.SERVING;
    var read =
        range.read(
            engine ->
                keys.stream()
                    .map(
                        key ->
                            engine
                                .reads()
                                .count(
                                    UID,
                                    SimulatedCluster.METRIC,
                                    ALL_TIME,
                                    key.name.getBytes(UTF_8)))
                    .toList());
    trace.observe(read);
    return read.thenApply(
        counts -> {
          if (counts == null && wasServing && range.state() == RangeState.SERVING) {
            trace.count(WITHHELD);
          } else if (counts != null
              && holder.coordination.sessionState() == SessionState.SUSPENDED) {
            trace.count(WITHOUT_ZOOKEEPER);
          }
          return counts == null ? List.of() : counts;
        });
  }

  /**
   * Checks the aggregator's top K if it claims to be complete.
   *
   * @return the time before which it includes every acknowledged increment; 0 if it is incomplete
   */
  long readRanking(List<KeyHistory> keys) {
    OpenRankings.Open open = cluster.aggregator.rankings.read(WINDOW);
    if (!open.covered() || !open.coverage().isComplete()) {
      return 0;
    }
    Ranking ranking = open.topK().ranking();
    boolean hasFloor = open.topK().floor() != RangePart.NO_FLOOR;
    trace.count(hasFloor ? FLOORS : RANKINGS);
    Map<String, Long> ranked = new HashMap<>();
    long lowest = Long.MAX_VALUE;
    for (int i = 0; i < ranking.size(); i++) {
      boolean isNew = ranked.put(new String(ranking.key(i), UTF_8), ranking.count(i)) == null;
      trace.require(isNew && ranking.count(i) <= lowest, "the top K is unsorted or repeats a key");
      lowest = ranking.count(i);
    }
    trace.mix(ranked.hashCode());
    long mostOmitted = hasFloor || ranking.size() == Limits.RANKED_KEYS ? lowest : 0;
    long asOf = open.coverage().asOfMillis() - SimulatedProcess.MAX_SKEW_MILLIS;
    for (KeyHistory key : keys) {
      Long count = ranked.remove(key.name);
      long atLeast = key.acknowledgedBefore(asOf);
      if (count != null || atLeast > mostOmitted) {
        key.check("the complete top K", count == null ? 0 : count, atLeast);
      }
    }
    trace.require(ranked.isEmpty(), "the top K has unknown keys: %s", ranked);
    return asOf;
  }
}
