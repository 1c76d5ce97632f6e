package org.tallyring.shardserver.engine.dryrun;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.batch.PositionColumn;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Checks the rows of one batch against the minimums of their metrics. It reads the applied state
 * and changes nothing. All-time counts are in the heap, so it reads no history files for them.
 */
public final class MinimumSimulation {

  /** The all-time count of a key. */
  public record Counter(long namespaceUid, String metric, ByteString key) {}

  private record Event(ByteString key, EventId id) {}

  private static final Interval ALL_TIME = Interval.window(WindowLevel.ALL, 0);

  private final EngineState state;
  private final long namespaceUid;
  private final BatchColumns columns;

  /** The metrics of the batch that have a minimum, by name. */
  private final Map<String, MetricDefinition> bounded;

  private MinimumSimulation(
      EngineState state,
      long namespaceUid,
      BatchColumns columns,
      Map<String, MetricDefinition> bounded) {
    this.state = state;
    this.namespaceUid = namespaceUid;
    this.columns = columns;
    this.bounded = bounded;
  }

  /** Returns null if no metric of the batch has a minimum. */
  static @Nullable MinimumSimulation of(
      EngineState state, NamespaceDefinition namespace, BatchColumns columns) {
    Map<String, MetricDefinition> bounded = null;
    for (int i = 0; i < namespace.getMetricsCount(); i++) {
      MetricDefinition metric = namespace.getMetrics(i);
      if (metric.hasMinimum() && hasMetric(columns, metric.getName())) {
        bounded = bounded == null ? new HashMap<>() : bounded;
        bounded.put(metric.getName(), metric);
      }
    }
    return bounded == null
        ? null
        : new MinimumSimulation(state, namespace.getUid(), columns, bounded);
  }

  private static boolean hasMetric(BatchColumns columns, String metric) {
    return IntStream.range(0, columns.metricCount())
        .mapToObj(columns::metric)
        .anyMatch(metric::equals);
  }

  /** The saturated sum of the negative deltas of each counter in the batch; 0 if it only rises. */
  public Map<Counter, Long> decrements() {
    Map<Counter, Long> sums = new HashMap<>();
    for (int row = 0; row < columns.rows(); row++) {
      if (bounded.containsKey(metric(row))) {
        sums.merge(counter(row), Math.min(0, columns.amount(row)), LongMath::saturatedAdd);
      }
    }
    return sums;
  }

  /**
   * Whether the applied count stays at or above its minimum after a saturated sum of decrements.
   */
  public boolean covers(Counter counter, long decrements) {
    return decrements != Long.MIN_VALUE
        && !isBelow(counter, LongMath.saturatedAdd(count(counter), decrements));
  }

  /** Whether some rows may turn out to be duplicates because of their source positions. */
  public boolean hasPositions() {
    return PositionColumn.isIn(columns);
  }

  /**
   * Returns the rows to reject, in order. Duplicates and rejected events do not affect later rows.
   * The result is exact only if no batch in flight affects these rows.
   */
  public List<RowViolation> violations(long confirmedMillis, @Nullable EventIdLookup lookup) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    PositionColumn positions = hasPositions() ? copyOfPositions(namespace) : null;
    EventIdColumn ids = EventIdColumn.isIn(columns) ? new EventIdColumn(columns) : null;
    Set<Event> counted = new HashSet<>();
    Map<Counter, Long> counts = new HashMap<>();
    List<RowViolation> violations = new ArrayList<>();
    // An event counts as a whole, so its amounts take effect only after the last has passed.
    Map<Counter, Long> ofEvent = new HashMap<>();
    Event event = null;
    boolean isKnown = false;
    boolean passes = true;
    for (int row = 0; row < columns.rows(); row++) {
      EventId id = ids == null ? null : ids.next();
      boolean alreadyCounted =
          positions != null
              && positions.nextIsCounted(
                  columns.bytes, columns.keyStart(row), columns.keyLength(row));
      if (!columns.isJoined(row)) {
        event = id == null || alreadyCounted ? null : new Event(columns.key(row), id);
        // A known id never counts: it is a duplicate, or a conflict that admission reports.
        isKnown =
            event != null
                && ids != null
                && (counted.contains(event)
                    || (namespace != null
                        && namespace.verdict(
                                event.key().toByteArray(),
                                event.id(),
                                ids.payload(),
                                confirmedMillis,
                                lookup)
                            != EventIdTable.Verdict.NEW));
        ofEvent.clear();
        // A quota may still reject its row, so no decrement can rely on it.
        passes = columns.quota(row) == null;
      }
      if (!alreadyCounted && !isKnown && bounded.containsKey(metric(row))) {
        Counter counter = counter(row);
        long count = ofEvent.getOrDefault(counter, counts.computeIfAbsent(counter, this::count));
        long after = LongMath.saturatedAdd(count, columns.amount(row));
        ofEvent.put(counter, after);
        if (columns.amount(row) < 0 && isBelow(counter, after)) {
          violations.add(violation(row, counter, count));
          passes = false;
        }
      }
      if (passes && !columns.isJoined(row + 1)) {
        counts.putAll(ofEvent);
        if (event != null) {
          counted.add(event);
        }
      }
    }
    return violations;
  }

  /** The cursor advances the positions that it reads, so it gets a copy. */
  private PositionColumn copyOfPositions(@Nullable NamespaceCounts namespace) {
    SourcePositions copy = new SourcePositions();
    if (namespace != null) {
      namespace.sources().stored().forEach(copy::restore);
    }
    return new PositionColumn(columns, copy, /* perMetric= */ true);
  }

  private RowViolation violation(int row, Counter counter, long count) {
    MetricDefinition metric = definition(counter);
    int scale = metric.getScale();
    String field = "rows[" + row + "].delta";
    return new RowViolation(
        row,
        ErrorReason.ERROR_REASON_BELOW_MINIMUM,
        field,
        field
            + ": "
            + Decimals.of(columns.amount(row), scale)
            + " would take "
            + metric.getName()
            + " below its minimum of "
            + Decimals.of(metric.getMinimum(), scale)
            + "; the key has "
            + Decimals.of(count, scale)
            + ". Subtract less, or add to the key first");
  }

  private boolean isBelow(Counter counter, long count) {
    return count < definition(counter).getMinimum();
  }

  private MetricDefinition definition(Counter counter) {
    return Objects.requireNonNull(bounded.get(counter.metric()));
  }

  private long count(Counter counter) {
    MetricCounts counts = state.metric(namespaceUid, counter.metric());
    return counts == null ? 0 : counts.reads().count(ALL_TIME, counter.key().toByteArray());
  }

  private String metric(int row) {
    return columns.metric(columns.metricIndex(row));
  }

  private Counter counter(int row) {
    // Counters outlive the batch's buffer.
    return new Counter(
        namespaceUid,
        metric(row),
        ByteString.copyFrom(columns.bytes, columns.keyStart(row), columns.keyLength(row)));
  }
}
