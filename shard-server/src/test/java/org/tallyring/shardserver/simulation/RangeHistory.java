package org.tallyring.shardserver.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.proto.v1.RecordBatch;

/** The clients' knowledge of one range. */
final class RangeHistory {
  final int id;

  /** The first key has a quota. */
  final List<KeyHistory> keys = new ArrayList<>();

  /** The acknowledged batches that have event ids. */
  final List<RecordBatch> batchesWithIds = new ArrayList<>();

  long quotaCalls;
  private final Timeline timeline;
  private final TreeMap<Long, Long> firstWriteMillisByEpoch = new TreeMap<>();

  RangeHistory(Timeline timeline, int id) {
    this.timeline = timeline;
    this.id = id;
  }

  /** Notes that the owner of an epoch has just acknowledged a new batch. */
  void applied(long epoch) {
    firstWriteMillisByEpoch.putIfAbsent(epoch, timeline.millis());
  }

  /**
   * Checks that a shard does not date a ranking after a write of a later epoch. The merged top K
   * rarely shows this, because an aggregator that knows the later epoch discards the ranking.
   */
  void checkRanking(String shardId, long epoch, long publishedAtMillis) {
    Map.Entry<Long, Long> later = firstWriteMillisByEpoch.higherEntry(epoch);
    timeline.trace.require(
        later == null
            || !timeline.clockErrors.isEmpty()
            || later.getValue() >= publishedAtMillis - SimulatedProcess.MAX_SKEW_MILLIS,
        "stale ranking: %s confirms epoch %d of range %d after a write in a later epoch",
        shardId,
        epoch,
        id);
  }
}
