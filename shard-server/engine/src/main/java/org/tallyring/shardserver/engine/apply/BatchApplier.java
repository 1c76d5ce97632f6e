package org.tallyring.shardserver.engine.apply;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.LabelledMetrics;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.Thresholds;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.history.Feature;

/** Adds the rows of batches to their namespaces. Each range reuses one instance and its buffers. */
public final class BatchApplier {

  private static final boolean[] NONE = {};

  private final EngineState state;
  private final RowBlock rows = new RowBlock();
  private final RowBlock labelledRows = new RowBlock();

  /** Null until a row has a sample weight. */
  private @Nullable VarianceApplier variances;

  /** Whether the watermark advances row by row in the current batch. */
  private boolean stepwise;

  public BatchApplier(EngineState state) {
    this.state = state;
  }

  /**
   * Adds the rows of a batch, except duplicates by event id or source position, and rows above
   * their quotas. A batch with results is added row by row, because each row reads a count.
   *
   * <p>The watermark advances over the whole batch before any row is added. So the result does not
   * depend on row order, and no bucket is created only to expire within the batch. With threshold
   * rules it advances row by row, so that a rule sees the buckets that it would see in any other
   * batch.
   *
   * @param number the batch's number in this process, increasing from 1
   * @param skipped receives the indexes of the rows that did not count
   * @param results receives the counts and rejections, if the batch has results
   * @param lookup the event id lookup from admission, or null if there was none
   * @return the sum of the absolute deltas of the added rows, saturating at {@link Long#MAX_VALUE}
   */
  public long apply(
      NamespaceCounts namespace,
      AcceptedBatch accepted,
      BatchColumns columns,
      long number,
      BitSet skipped,
      RowResults.@Nullable Builder results,
      @Nullable EventIdLookup lookup) {
    KeyActivity activity = namespace.activity();
    if (activity != null && accepted.getActiveDaysCount() > 0) {
      activity.note(accepted.getActiveDaysMap(), namespace.keys());
      return 0;
    }
    RecoveredOrigins origins = columns.recovered();
    RecoveredBatch recovered =
        origins == null ? null : new RecoveredBatch(namespace, columns, origins);
    if (recovered != null) {
      recovered.begin(accepted);
    }
    stepwise = namespace.thresholds().hasRules() && state.history.has(Feature.INCIDENTS);
    if (!stepwise) {
      namespace.retention().advanceWatermark(columns.highestTimeMillis(accepted));
    }
    expireEventIds(namespace, columns);
    if (columns.rows() == 0 && state.history.has(Feature.STRICT_QUOTAS)) {
      expireHits(namespace, columns, columns.baseTimeMillis(accepted));
    }
    // Filled lazily, so that only metrics that a row refers to are created.
    @Nullable MetricCounts[] batchMetrics = new MetricCounts[columns.metricCount()];
    long absoluteSum = 0;
    boolean[] slotless = slotless(namespace, columns);
    Deduplicator deduplicator =
        Deduplicator.isNeeded(columns)
            ? new Deduplicator(namespace, columns, slotless, state.time.millis(), lookup, recovered)
            : null;
    int userOffset = 0;
    int loaded;
    long counted = state.increments;
    long baseTimeMillis = columns.baseTimeMillis(accepted);
    RowDecisions decisions =
        results == null ? null : new RowDecisions(namespace, columns, baseTimeMillis, results);
    for (int row = 0; row < columns.rows(); row += loaded) {
      int maxRows = decisions == null ? RowBlock.CAPACITY : 1;
      rows.load(columns, columns.baseTimeMillis(accepted, row), row, userOffset, maxRows);
      loaded = rows.size;
      userOffset += rows.userBytes();
      if (decisions != null && decisions.exceedsQuota(row)) {
        skipped.set(row);
        decisions.finish(row, deduplicator == null || !deduplicator.skip(rows));
        continue;
      }
      if (deduplicator == null) {
        Deduplicator.resolveSlots(rows, namespace.keys(), slotless);
      } else {
        deduplicator.resolve(rows, row, skipped);
      }
      if (activity != null) {
        activity.note(rows, namespace.keys(), firstDayOfNewKeys(namespace));
      }
      rows.firstIncrement = counted;
      counted += rows.size;
      rows.firstOrder = columns.hasValues() ? namespace.takeValueOrders(loaded) : 0;
      absoluteSum =
          AbsoluteSum.add(
              absoluteSum,
              addBlock(namespace, accepted.getAcceptedAtMillis(), columns, number, batchMetrics));
      if (decisions != null) {
        decisions.finish(row, /* rejected= */ false);
      }
    }
    if (stepwise) {
      namespace.retention().advanceWatermark(columns.highestTimeMillis(accepted));
    }
    if (recovered != null) {
      recovered.end();
    }
    return absoluteSum;
  }

  /** An empty batch moves the horizons of its metrics to its time. */
  private static void expireHits(NamespaceCounts namespace, BatchColumns columns, long timeMillis) {
    for (int i = 0; i < columns.metricCount(); i++) {
      MetricCounts metric = namespace.metric(columns.metric(i));
      HitLog log = metric == null ? null : metric.retainedHits();
      if (log != null) {
        log.advance(timeMillis);
      }
    }
  }

  private void expireEventIds(NamespaceCounts namespace, BatchColumns columns) {
    EventIds ids =
        EventIdColumn.isIn(columns) ? namespace.eventIdsForWriting() : namespace.eventIds();
    if (ids != null) {
      if (state.history.has(Feature.CONFIRMED_TIME)) {
        ids.rewind(state.time.millis());
      }
      ids.advance(
          state.time.confirmedMillis(),
          Namespaces.eventIdHorizonMillis(namespace.definition()),
          columns.eventIdLengths.size());
      if (columns.rows() == 0) {
        ids.sweepIdle();
      }
      namespace.deletedKeys().release(ids.expiredBefore());
    }
  }

  /** For each metric of the batch, whether its keys take no slots; empty if all take slots. */
  private static boolean[] slotless(NamespaceCounts namespace, BatchColumns columns) {
    boolean[] slotless = NONE;
    for (int i = 0; i < columns.metricCount(); i++) {
      if (!namespace.strategyOf(columns.metric(i)).usesSlots()) {
        slotless = slotless.length == 0 ? new boolean[columns.metricCount()] : slotless;
        slotless[i] = true;
      }
    }
    return slotless;
  }

  /**
   * The earliest day of activity for a key that gets a slot. Heavy hitters may have counted the key
   * up to the watermark, without tracking it.
   */
  private static int firstDayOfNewKeys(NamespaceCounts namespace) {
    boolean untracked =
        namespace.history().has(Feature.COMPLETE_SWAPS)
            && namespace.definition().getMetricsList().stream()
                .anyMatch(MetricDefinition::hasHeavyHitters);
    return untracked
        ? KeyActivity.dayOf(namespace.retention().watermarkMillis())
        : KeyActivity.NEVER;
  }

  /**
   * Adds a block in runs of consecutive rows with the same metric and base-resolution bucket. A run
   * looks up its buckets once, and is added in a tight loop in which cache misses overlap. If the
   * metric has a threshold rule, a run is one row, because rules check the count after each.
   *
   * @return the saturated sum of the absolute deltas
   */
  private long addBlock(
      NamespaceCounts namespace,
      long acceptedAtMillis,
      BatchColumns columns,
      long number,
      @Nullable MetricCounts[] batchMetrics) {
    long latenessMillis = Namespaces.latenessMillis(namespace.definition());
    Thresholds thresholds = namespace.thresholds();
    long absoluteSum = 0;
    int from = 0;
    while (from < rows.size) {
      int index = rows.metricIndexes[from];
      MetricCounts metric = batchMetrics[index];
      if (metric == null) {
        metric = namespace.metricTable().forWriting(columns.metric(index));
        batchMetrics[index] = metric;
      }
      if (stepwise) {
        namespace.retention().expireFor(rows.timesMillis[from]);
      }
      metric.writer().moveTo(rows.timesMillis[from]);
      // Heavy hitters have no per-key count for a rule to check.
      boolean hasRules = rows.slots[from] != KeyTable.NO_SLOT && thresholds.hasRules(metric.name());
      int to =
          hasRules
              ? from + 1
              : rows.endOfRun(
                  from, metric.writer().finestStartMillis(), metric.writer().finestEndMillis());
      if (hasRules) {
        thresholds.readBefore(metric, columns, rows, from, namespace.keys());
      }
      metric.writer().add(number, acceptedAtMillis, latenessMillis, rows, from, to, state.events);
      if (metric.log() != null && state.history.has(Feature.LATE_HITS)) {
        metric.revisions().noteLateHits(number, acceptedAtMillis - latenessMillis, rows, from, to);
      }
      LabelledMetrics labelled = namespace.metricTable().labelledMetrics();
      if (labelled != null) {
        labelled.add(metric, number, acceptedAtMillis, columns, rows, from, to, labelledRows);
      }
      if (columns.hasSampleWeights()
          && Namespaces.isSampled(namespace.definition(), metric.name())) {
        variances = variances == null ? new VarianceApplier() : variances;
        variances.add(namespace, metric.name(), number, columns, rows, from, to);
      }
      if (hasRules) {
        thresholds.check(metric, rows, from, state.events);
      }
      if (!metric.keepsValues()) {
        absoluteSum = AbsoluteSum.add(absoluteSum, rows.absoluteSum(from, to));
      }
      for (int row = from + 1; stepwise && row < to; row++) {
        namespace.retention().expireFor(rows.timesMillis[row]);
      }
      from = to;
    }
    return absoluteSum;
  }
}
