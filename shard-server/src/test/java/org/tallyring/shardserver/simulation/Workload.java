package org.tallyring.shardserver.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Random increments, quota calls and reads. Its clients reach every shard that holds a range, so
 * they find a stale owner sooner than clients that follow the topology.
 */
final class Workload {
  private static final int PRODUCERS_PER_RANGE = 2;

  private final Timeline timeline;
  private final Reader reader;
  private final List<Producer> producers = new ArrayList<>();
  private final List<KeyHistory> keys = new ArrayList<>();

  /** The first key of each range has a quota. */
  private final List<List<KeyHistory>> keysByRange = new ArrayList<>();

  private final long[] quotaCalls;

  Workload(SimulatedCluster cluster, int keysPerRange) {
    timeline = cluster.timeline;
    SimulatedThread thread = new SimulatedProcess(timeline, "clients").newThread();
    reader = new Reader(cluster, thread);
    quotaCalls = new long[cluster.rangeCount];
    for (int rangeId = 0; rangeId < cluster.rangeCount; rangeId++) {
      keysByRange.add(new ArrayList<>());
      for (int i = 0; i < PRODUCERS_PER_RANGE; i++) {
        producers.add(new Producer(cluster, thread, producers.size(), rangeId));
      }
    }
    RangeTable table = new RangeTable(cluster.rangeCount);
    KeyHash hash = new KeyHash(SimulatedCluster.NAMESPACE.getName());
    for (int i = 0; keys.size() < keysPerRange * cluster.rangeCount; i++) {
      String name = "key-" + i;
      KeyHistory key =
          new KeyHistory(timeline, name, table.rangeOf(hash.hash(name.getBytes(UTF_8))));
      if (keysByRange.get(key.rangeId).size() < keysPerRange) {
        keysByRange.get(key.rangeId).add(key);
        keys.add(key);
      }
    }
  }

  /** Starts operations at random intervals, for as long as a condition holds. */
  void runWhile(BooleanSupplier condition, Duration maxInterval) {
    if (condition.getAsBoolean()) {
      operate();
      timeline.after(timeline.upTo(maxInterval), () -> runWhile(condition, maxInterval));
    }
  }

  /** Provokes stale reads: renews the lease of a range that will move, and writes once it has. */
  void followMoves(ClusterView before, ClusterView after) {
    for (int rangeId = 0; rangeId < keysByRange.size(); rangeId++) {
      Producer producer = producers.get(rangeId * PRODUCERS_PER_RANGE);
      if (!after.assigned(rangeId).equals(before.assigned(rangeId))) {
        reader.readCounts(keysByRange.get(rangeId).subList(0, 1), () -> {});
      } else if (!after
              .ranges()
              .get(rangeId)
              .getOwner()
              .equals(before.ranges().get(rangeId).getOwner())
          && !producer.isBusy()) {
        increment(producer);
      }
    }
  }

  /** Sends one batch to each range. */
  void fill() {
    for (int i = 0; i < producers.size(); i += PRODUCERS_PER_RANGE) {
      increment(producers.get(i));
    }
  }

  private void operate() {
    Producer producer = timeline.oneOf(producers);
    List<KeyHistory> own = keysByRange.get(producer.rangeId);
    int choice = timeline.random.nextInt(10);
    if (choice < 2) {
      reader.readRanking(keys);
    } else if (choice < 5 || producer.isBusy()) {
      reader.readCounts(List.of(timeline.oneOf(own)), () -> {});
    } else if (choice < 7) {
      // The maximum rises at half the rate of the calls, so the key stays at its limit.
      producer.consumeQuota(own.get(0), ++quotaCalls[producer.rangeId] / 2);
    } else {
      increment(producer);
    }
  }

  private void increment(Producer producer) {
    List<KeyHistory> own = keysByRange.get(producer.rangeId);
    List<KeyHistory> rows = new ArrayList<>();
    for (int i = timeline.random.nextInt(own.size()); i >= 0; i--) {
      rows.add(timeline.oneOf(own.subList(1, own.size())));
    }
    producer.increment(
        rows,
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
                + producers.stream().filter(Producer::isBusy).map(each -> each.rangeId).toList());
    long written = timeline.millis();
    Set<Integer> unread = new TreeSet<>();
    keys.forEach(key -> unread.add(key.rangeId));
    timeline.runUntil(
        () -> {
          unread.forEach(id -> reader.readCounts(keysByRange.get(id), () -> unread.remove(id)));
          return unread.isEmpty();
        },
        bound,
        () -> "ranges " + unread + " are not readable");
    timeline.runUntil(
        () -> reader.readRanking(keys) > written, bound, () -> "the top K is incomplete or old");
    timeline.trace.throwIfViolated();
  }
}
