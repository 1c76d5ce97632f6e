package org.tallyring.shardserver.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.merge.RankedCounts;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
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
  private static final Interval LATE_MINUTE =
      Interval.window(WindowLevel.MINUTE, KeyHistory.LATE_MILLIS);
  private static final WindowKey WINDOW =
      new WindowKey(UID, SimulatedCluster.METRIC, WindowLevel.ALL, 0);

  private final SimulatedCluster cluster;
  private final SimulatedThread thread;
  private final Trace trace;

  /**
   * By range, the terms whose last read succeeded. A caller may keep one that its shard has
   * dropped.
   */
  private final SetMultimap<Integer, Term> readable = LinkedHashMultimap.create();

  private record Term(SimulatedShard shard, RangeHandle range) {}

  Reader(SimulatedCluster cluster, SimulatedThread thread) {
    this.cluster = cluster;
    this.thread = thread;
    this.trace = cluster.timeline.trace;
  }

  /** Reads keys of one range in its current and recent terms, and reports each successful read. */
  void readCounts(List<KeyHistory> keys, Runnable served) {
    int rangeId = keys.get(0).rangeId;
    long[] atLeast = new long[keys.size()];
    Arrays.setAll(atLeast, i -> keys.get(i).atLeast());
    for (Term term : terms(rangeId)) {
      SimulatedShard holder = term.shard;
      trace.observe(
          holder
              .call(thread, shard -> read(holder, term.range, keys))
              .exceptionally(failure -> List.of())
              .thenAccept(counts -> {
                trace.note("read of range %d at %s: %s", rangeId, holder.id, counts);
                for (int i = 0; i < counts.size(); i++) {
                  keys.get(i).check(holder.id, counts.get(i), atLeast[i]);
                }
                if (counts.isEmpty()) {
                  readable.remove(rangeId, term);
                } else {
                  readable.put(rangeId, term);
                  served.run();
                }
              }));
    }
  }

  private Set<Term> terms(int rangeId) {
    Set<Term> terms = new LinkedHashSet<>(readable.get(rangeId));
    for (SimulatedShard holder : cluster.holders(rangeId)) {
      terms.add(new Term(holder, holder.shard.ranges().find(rangeId).orElseThrow()));
    }
    return terms;
  }

  /** Completes with no counts if the range is not readable. */
  private CompletableFuture<List<Long>> read(
      SimulatedShard holder, RangeHandle range, List<KeyHistory> keys) {
    boolean wasServing = range.state() == RangeState.SERVING;
    var read =
        range.read(engine ->
            keys.stream()
                .map(key ->
                    engine
                        .reads()
                        .count(
                            UID,
                            SimulatedCluster.METRIC,
                            key.isLate ? LATE_MINUTE : ALL_TIME,
                            key.name.getBytes(UTF_8)))
                .toList());
    // Snapshots may delete a file under a slow read or a replaced owner. The caller retries.
    trace.observe(
        read.exceptionallyCompose(failure ->
            Errors.reasonOf(Errors.unwrap(failure)) == ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE
                ? completedFuture(List.of())
                : read));
    return read.thenApply(counts -> {
      if (counts == null && wasServing && range.state() == RangeState.SERVING) {
        trace.count(WITHHELD);
      } else if (counts != null && holder.coordination.sessionState() == SessionState.SUSPENDED) {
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
    if (open.metricsRevision() < 0 || !open.coverage().isComplete()) {
      return 0;
    }
    RankedCounts ranking = open.topK().ranking();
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
      // A time from a wrong clock promises nothing.
      long atLeast = cluster.timeline.clockErrors.isEmpty() ? key.acknowledgedBefore(asOf) : 0;
      if (count != null || atLeast > mostOmitted) {
        key.check("the complete top K", count == null ? 0 : count, atLeast);
      }
    }
    trace.require(ranked.isEmpty(), "the top K has unknown keys: %s", ranked);
    return asOf;
  }
}
