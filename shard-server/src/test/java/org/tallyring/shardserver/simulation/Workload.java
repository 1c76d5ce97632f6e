package org.tallyring.shardserver.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Random increments, quota calls and reads. Its clients reach every shard that holds a range, so
 * they find a stale owner sooner than clients that follow the topology.
 */
final class Workload {
  static final String EVICTIONS = "evictions";

  private enum Operation {
    READ_RANKING,
    READ_COUNT,
    CONSUME_QUOTA,
    INCREMENT,
    RESEND
  }

  /** The first one only follows moves, so it is not waiting for the replaced owner then. */
  private static final int PRODUCERS_PER_RANGE = 3;

  private final Timeline timeline;
  private final SimulatedThread thread;
  private final Reader reader;
  private final List<Producer> producers = new ArrayList<>();
  private final List<KeyHistory> keys = new ArrayList<>();
  private final List<RangeHistory> ranges = new ArrayList<>();

  /** Each operation appears as often as its weight. */
  private final List<Operation> mix = new ArrayList<>();

  private boolean withEventIds;

  /** A change ends the running load. */
  private int generation;

  Workload(SimulatedCluster cluster, int keysPerRange) {
    timeline = cluster.timeline;
    thread = new SimulatedProcess(timeline, "clients").newThread();
    reader = new Reader(cluster, thread);
    for (int rangeId = 0; rangeId < cluster.rangeCount; rangeId++) {
      ranges.add(new RangeHistory(timeline, rangeId));
      for (int i = 0; i < PRODUCERS_PER_RANGE; i++) {
        producers.add(new Producer(cluster, thread, producers.size(), ranges.get(rangeId)));
      }
    }
    RangeTable table = new RangeTable(cluster.rangeCount);
    KeyHash hash = new KeyHash(SimulatedCluster.NAMESPACE.getName());
    for (int i = 0; keys.size() < keysPerRange * cluster.rangeCount; i++) {
      String name = "key-" + i;
      RangeHistory range = ranges.get(table.rangeOf(hash.hash(name.getBytes(UTF_8))));
      if (range.keys.size() < keysPerRange) {
        KeyHistory key = new KeyHistory(timeline, name, range.id, range.keys.size() % 3 == 2);
        range.keys.add(key);
        keys.add(key);
      }
    }
    cluster.aggregator.inspectResponses(response ->
        response
            .getRangesList()
            .forEach(each ->
                ranges
                    .get(each.getVersion().getRangeId())
                    .checkRanking(
                        response.getShardId(),
                        each.getVersion().getEpoch(),
                        each.getPublishedAtMillis())));
  }

  /**
   * Replaces the load with a random mix of operations at a random rate. One mix in three has no
   * writes, because an append would show an owner that it has been replaced.
   */
  void startNewMix() {
    int started = ++generation;
    mix.clear();
    for (Operation operation : Operation.values()) {
      mix.addAll(Collections.nCopies(timeline.oneOf(List.of(1, 2, 5)), operation));
    }
    if (timeline.random.nextInt(3) == 0) {
      mix.retainAll(List.of(Operation.READ_RANKING, Operation.READ_COUNT));
    }
    withEventIds = timeline.random.nextInt(3) > 0;
    int maxMillis = timeline.oneOf(List.of(60, 200, 600));
    timeline.trace.note("load: %s, up to %d ms apart", mix.toString(), maxMillis);
    repeat(this::operate, () -> generation == started, ofMillis(maxMillis));
  }

  void stop() {
    generation++;
  }

  /**
   * Evicts the namespace from random ranges for the rest of the run, as if it had many neighbours.
   */
  void keepEvicting(SimulatedCluster cluster) {
    repeat(
        () -> {
          int rangeId = timeline.oneOf(ranges).id;
          for (SimulatedShard holder : cluster.holders(rangeId)) {
            var _ =
                holder.call(
                    thread,
                    shard ->
                        shard
                            .ranges()
                            .find(rangeId)
                            .map(range -> range.read(this::evict))
                            .orElseGet(() -> CompletableFuture.completedFuture(false)));
          }
        },
        () -> true,
        ofMillis(300));
  }

  private boolean evict(RangeEngine engine) {
    timeline.trace.count(EVICTIONS);
    engine.evictAll();
    return true;
  }

  /** Reads a range for a while, often enough that its owner keeps renewing the lease. */
  void keepReading(int rangeId, Duration time) {
    long until = timeline.nanos() + time.toNanos();
    repeat(
        () -> reader.readCounts(ranges.get(rangeId).keys.subList(1, 3), () -> {}),
        () -> timeline.nanos() < until,
        ofMillis(400));
  }

  private void repeat(Runnable action, BooleanSupplier condition, Duration maxInterval) {
    if (condition.getAsBoolean()) {
      action.run();
      timeline.after(timeline.upTo(maxInterval), () -> repeat(action, condition, maxInterval));
    }
  }

  /** Provokes stale reads: renews the lease of a range that will move, and writes once it has. */
  void followMoves(ClusterView before, ClusterView after) {
    for (RangeHistory range : ranges) {
      RangeRecord was = before.ranges().get(range.id);
      RangeRecord record = after.ranges().get(range.id);
      if (!after.assigned(range.id).equals(before.assigned(range.id))) {
        reader.readCounts(range.keys.subList(0, 1), () -> {});
      }
      Producer producer = producers.get(range.id * PRODUCERS_PER_RANGE);
      if (record.getServing()
          && (!was.getServing() || record.getEpoch() != was.getEpoch())
          && !producer.isBusy()) {
        producer.sendNextTo(record.getOwner());
        increment(producer);
      }
    }
  }

  /** Sends one batch to each range, unless its producer has one in flight. */
  void fill() {
    for (int i = 0; i < producers.size(); i += PRODUCERS_PER_RANGE) {
      if (!producers.get(i).isBusy()) {
        increment(producers.get(i));
      }
    }
  }

  private void operate() {
    RangeHistory range = timeline.oneOf(ranges);
    Producer producer =
        producers.get(
            range.id * PRODUCERS_PER_RANGE + timeline.random.nextInt(1, PRODUCERS_PER_RANGE));
    Operation operation = timeline.oneOf(mix);
    if (operation == Operation.READ_RANKING) {
      reader.readRanking(keys);
    } else if (operation == Operation.READ_COUNT || producer.isBusy()) {
      reader.readCounts(List.of(timeline.oneOf(range.keys)), () -> {});
    } else if (operation == Operation.CONSUME_QUOTA) {
      // The maximum rises at half the rate of the calls, so the key stays at its limit.
      producer.consumeQuota(range.keys.get(0), ++range.quotaCalls / 2);
    } else if (operation == Operation.RESEND && !range.batchesWithIds.isEmpty()) {
      producer.resend(timeline.oneOf(range.batchesWithIds));
    } else {
      increment(producer);
    }
  }

  private void increment(Producer producer) {
    List<KeyHistory> own = producer.range.keys;
    List<KeyHistory> rows = new ArrayList<>();
    for (int i = timeline.random.nextInt(own.size()); i >= 0; i--) {
      rows.add(timeline.oneOf(own.subList(1, own.size())));
    }
    producer.increment(
        rows,
        withEventIds,
        () -> {
          // A read right after a write is the likeliest to be stale.
          reader.readCounts(rows.subList(0, 1), () -> {});
        });
  }

  /** Waits for all writes, after which each count and the top K have exactly one right value. */
  void verify(Duration bound) {
    timeline.runUntil(
        () -> producers.stream().noneMatch(Producer::isBusy),
        bound,
        () ->
            "writes are not acknowledged in ranges "
                + producers.stream().filter(Producer::isBusy).map(each -> each.range.id).toList());
    long written = timeline.millis();
    Set<Integer> unread = new TreeSet<>();
    keys.forEach(key -> unread.add(key.rangeId));
    timeline.runUntil(
        () -> {
          unread.forEach(id -> reader.readCounts(ranges.get(id).keys, () -> unread.remove(id)));
          return unread.isEmpty();
        },
        bound,
        () -> "ranges " + unread + " are not readable");
    timeline.runUntil(
        () -> reader.readRanking(keys) > written, bound, () -> "the top K is incomplete or old");
    timeline.trace.throwIfViolated();
  }
}
