package org.tallyring.shardserver.engine.dryrun;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/**
 * Finds the rows that would overflow a 64-bit count, by applying a batch to copies of the counts
 * that it touches. It runs only once the absolute deltas of a range's lifetime add up to 2^63, so
 * it may be slow. It must be exact, or one producer's huge delta would block all other producers.
 */
final class OverflowSimulation {

  /** Identifies the count of a key, or of a key and label set. */
  private record Cell(WindowKey window, ByteString key, boolean byLabels) {}

  private record Event(ByteString key, EventId id) {}

  private final EngineState state;
  private final BatchColumns columns;
  private final LongSupplier headroom;
  private final Map<Cell, Long> simulated = new HashMap<>();
  private final Set<Event> counted = new HashSet<>();

  OverflowSimulation(EngineState state, BatchColumns columns, LongSupplier headroom) {
    this.state = state;
    this.headroom = headroom;
    this.columns = columns;
  }

  /** Returns the rows to reject, in ascending order. Rejected events do not affect later rows. */
  int[] overflowingRows(AcceptedBatch accepted) {
    if (state.deletedNamespaceUids.contains(accepted.getNamespaceUid())) {
      return new int[0];
    }
    IntStream.Builder rejected = IntStream.builder();
    EventIdColumn ids = EventIdColumn.isIn(columns) ? new EventIdColumn(columns) : null;
    Event event = null;
    boolean duplicate = false;
    boolean passes = true;
    Map<Cell, Long> sums = new HashMap<>();
    for (int row = 0; row < columns.rows(); row++) {
      ByteString key = columns.key(row);
      EventId id = ids == null ? null : ids.next();
      if (!columns.isJoined(row)) {
        event = id == null ? null : new Event(key, id);
        duplicate = ids != null && event != null && isDuplicate(accepted, event, ids.payload());
        passes = true;
        sums.clear();
      }
      // Neither a duplicate nor a value adds anything.
      if (!duplicate && !columns.hasValue(row) && !fits(accepted, row, key, sums)) {
        rejected.add(row);
        passes = false;
      }
      if (passes && !columns.isJoined(row + 1)) {
        simulated.putAll(sums);
        if (event != null && columns.quota(row) == null) {
          counted.add(event);
        }
      }
    }
    return rejected.build().toArray();
  }

  private boolean isDuplicate(AcceptedBatch accepted, Event event, long payload) {
    NamespaceCounts namespace = state.namespaces.get(accepted.getNamespaceUid());
    return counted.contains(event)
        || (namespace != null
            && namespace.verdict(
                    event.key.toByteArray(),
                    event.id,
                    payload,
                    JournalTime.confirmedMillisOf(accepted),
                    null)
                == EventIdTable.Verdict.REPEAT);
  }

  /** Adds a row to the sums of its event, and returns whether they fit. */
  private boolean fits(AcceptedBatch accepted, int row, ByteString key, Map<Cell, Long> sums) {
    String metric = columns.metric(columns.metricIndex(row));
    long delta = columns.amount(row);
    long timeMillis = columns.baseTimeMillis(accepted, row) + columns.timeOffsetMillis(row);
    LabelledCounts labelled = labelled(accepted.getNamespaceUid(), metric);
    ByteString set =
        labelled == null
            ? null
            : ByteString.copyFrom(labelled.setOf(key.toByteArray(), columns, row));
    BucketWidth width = width(accepted, metric);
    for (WindowLevel level : WindowLevel.values()) {
      long start = width.start(level, timeMillis);
      if (start < retentionCutoff(accepted, metric, level)) {
        continue;
      }
      WindowKey window = new WindowKey(accepted.getNamespaceUid(), metric, level, start);
      // Other label sets can have negative counts, so one set's count can exceed the key's.
      if (!fits(new Cell(window, key, false), delta, sums)
          || (set != null && !fits(new Cell(window, set, true), delta, sums))) {
        return false;
      }
    }
    return true;
  }

  private boolean fits(Cell cell, long delta, Map<Cell, Long> sums) {
    long count = sums.getOrDefault(cell, simulated.computeIfAbsent(cell, this::count));
    long sum = count + delta;
    sums.put(cell, sum);
    long reserved = headroom.getAsLong();
    // The sum overflowed if its sign differs from that of both operands.
    return ((count ^ sum) & (delta ^ sum)) >= 0
        && sum <= Long.MAX_VALUE - reserved
        && sum >= Long.MIN_VALUE + reserved;
  }

  private @Nullable LabelledCounts labelled(long namespaceUid, String metric) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? null : namespace.labelled(metric);
  }

  private BucketWidth width(AcceptedBatch accepted, String metric) {
    NamespaceCounts namespace = state.namespaces.get(accepted.getNamespaceUid());
    return namespace == null ? BucketWidth.MINUTE : namespace.bucketWidth(metric);
  }

  /** The retention cutoff after this batch. No row is counted in an earlier bucket. */
  private long retentionCutoff(AcceptedBatch accepted, String metric, WindowLevel level) {
    NamespaceCounts namespace = state.namespaces.get(accepted.getNamespaceUid());
    return namespace == null
        ? RetentionCutoffs.NONE
        : namespace
            .retention()
            .edgeAfter(
                accepted.getUnconfirmedMillis() > 0
                    ? Long.MIN_VALUE
                    : columns.highestTimeMillis(accepted),
                metric,
                level);
  }

  private long count(Cell cell) {
    WindowKey window = cell.window;
    LabelledCounts labelled =
        cell.byLabels ? labelled(window.namespaceUid(), window.metric()) : null;
    MetricCounts metric =
        labelled == null ? state.metric(window.namespaceUid(), window.metric()) : labelled.counts();
    BucketCounts bucket =
        metric == null ? null : metric.buckets().find(window.level(), window.startMillis());
    if (bucket == null) {
      return 0;
    }
    byte[] key = cell.key.toByteArray();
    KeyTable keys = state.namespace(window.namespaceUid()).keys();
    if (labelled != null) {
      return labelled.count(bucket, keys, key);
    }
    int slot = keys.slotOf(key);
    return slot == KeyTable.NO_SLOT ? 0 : bucket.get(slot);
  }
}
