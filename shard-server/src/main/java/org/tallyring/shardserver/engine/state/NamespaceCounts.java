package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.counts.StrategySwap;
import org.tallyring.shardserver.engine.counts.UncompressedBuckets;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/** What one range knows of one namespace: its keys and, metric by metric, their counts. */
public final class NamespaceCounts {

  /** The revision of a namespace that has no definition. */
  public static final long UNDEFINED = -1;

  private static final boolean[] NONE = {};

  private final long uid;
  private final String name;
  private final KeyTable keys;
  private final History history;
  private final RetentionCutoffs edges = new RetentionCutoffs();
  private final UncompressedBuckets unsealed = new UncompressedBuckets();
  private final Thresholds thresholds = new Thresholds();
  private final WindowSealing sealing = new WindowSealing();
  private final List<MetricCounts> metrics = new ArrayList<>();
  private final Map<String, MetricCounts> metricsByName = new HashMap<>();
  private @Nullable NamespaceDefinition definition;

  /** That of the definition, which never changes it. */
  private Calendar calendar = Calendar.UTC;

  private long watermarkMillis = Long.MIN_VALUE;

  /** Null until a metric with labels is counted. */
  private @Nullable LabelledMetrics labelled;

  private final SourcePositions sources = new SourcePositions();

  /** Null until the first increment with an event id. */
  private @Nullable EventIds eventIds;

  private final DeletedKeys deletedKeys;

  /** Null without a key TTL. */
  private @Nullable KeyActivity activity;

  /** A namespace without keys. */
  public NamespaceCounts(long uid, String name, History history) {
    this.history = history;
    this.uid = uid;
    this.name = name;
    this.keys = new KeyTable(name);
    this.deletedKeys = new DeletedKeys(keys);
  }

  public long uid() {
    return uid;
  }

  public String name() {
    return name;
  }

  public KeyTable keys() {
    return keys;
  }

  /** What is remembered of deleted keys. */
  public DeletedKeys deletedKeys() {
    return deletedKeys;
  }

  /** When each key was last active; null without a key TTL. */
  public @Nullable KeyActivity activity() {
    return activity;
  }

  /** The highest event time seen. */
  public long watermarkMillis() {
    return watermarkMillis;
  }

  /** From where on what is kept. */
  public RetentionCutoffs edges() {
    return edges;
  }

  /** The newest definition in the journal; without one, that which leaves everything unsaid. */
  public NamespaceDefinition definition() {
    return definition == null ? NamespaceDefinition.getDefaultInstance() : definition;
  }

  /** The revision of the newest definition in the journal, or {@link #UNDEFINED}. */
  public long definitionRevision() {
    return definition == null ? UNDEFINED : definition.getRevision();
  }

  /** Where its hours, days and months begin. */
  Calendar calendar() {
    return calendar;
  }

  /** The rules of the definition. */
  public Thresholds thresholds() {
    return thresholds;
  }

  /** Up to where windows were told as sealed. */
  public WindowSealing sealing() {
    return sealing;
  }

  /**
   * Takes a definition, unless the one held is as new, retires what it no longer keeps, and swaps
   * the strategies that it changes.
   *
   * @param ttlStartMillis see {@link EngineState#ttlStartMillis}
   * @return whether it was taken
   */
  public boolean define(NamespaceDefinition candidate, long ttlStartMillis, EventLog events) {
    if (candidate.getRevision() <= definitionRevision()) {
      return false;
    }
    if (history.isEnabled()) {
      sources.limitSharedTo(metricNames(definition == null ? candidate : definition));
    }
    dropDeletedMetrics(candidate);
    definition = candidate;
    calendar = Namespaces.calendar(candidate);
    int today = KeyActivity.dayOf(Math.max(watermarkMillis, ttlStartMillis));
    trackActivity(today);
    retire();
    for (MetricCounts metric : metrics) {
      Strategy strategy = strategyOf(metric.name());
      if (!strategy.name().equals(metric.strategy().name())) {
        sources.forbidUndo(metric.name());
      }
      if (!strategy.equals(metric.strategy()) && history.isAtLeast(StorageFormat.V4)) {
        // An aggregator may have cached a result under the new definition before this range applied
        // it.
        metric.invalidateResults();
      }
      metric.swap(strategy, watermarkMillis, events);
      if (labelled != null) {
        labelled.swap(metric.name(), strategy, watermarkMillis);
      }
      addLabels(metric);
    }
    if (activity != null && history.isAtLeast(StorageFormat.V4)) {
      // A swap from heavy hitters gives slots to keys whose activity was not tracked.
      activity.noteUntracked(keys, today);
    }
    thresholds.define(candidate.getRulesList(), this);
    return true;
  }

  /** A range can skip definitions, so the newer one may have a new metric of the same name. */
  private void dropDeletedMetrics(NamespaceDefinition newer) {
    newer
        .getDeletedMetricsMap()
        .forEach(
            (metric, times) -> {
              if (times != definition().getDeletedMetricsOrDefault(metric, 0)) {
                dropMetric(metric);
              }
            });
  }

  private void dropMetric(String metric) {
    sources.remove(metric);
    thresholds.drop(metric);
    MetricCounts counts = metricsByName.remove(metric);
    if (counts != null) {
      metrics.remove(counts);
      counts.buckets().discard();
    }
    if (labelled != null) {
      labelled.remove(metric);
    }
  }

  /** Gives a metric the labels that the definition has added. */
  private void addLabels(MetricCounts metric) {
    List<String> labels = labelsOf(metric.name());
    LabelledCounts counts = labelled(metric.name());
    if (labels.size() > (counts == null ? 0 : counts.labels().size())) {
      // Labels can be added only when every shard reads this format.
      history.upgrade(StorageFormat.V3);
      metric.invalidateResults();
      if (counts == null) {
        countByLabels(metric).adopt(metric);
      } else {
        counts.extend(labels);
      }
    }
  }

  /** When a TTL is set, the keys that exist count as active on a day. */
  private void trackActivity(int today) {
    if (!definition().hasKeyTtlMillis()) {
      activity = null;
    } else if (activity == null) {
      activity = new KeyActivity();
      activity.noteUntracked(keys, today);
    }
  }

  /**
   * The earliest day of activity for a key that gets a slot. Heavy hitters may have counted the key
   * up to the watermark, without tracking it.
   */
  private int firstDayOfNewKeys() {
    boolean untracked =
        history.isAtLeast(StorageFormat.V4)
            && definition().getMetricsList().stream().anyMatch(MetricDefinition::hasHeavyHitters);
    return untracked ? KeyActivity.dayOf(watermarkMillis) : KeyActivity.NEVER;
  }

  /**
   * Logs an event for each window that became final.
   *
   * @return before which journal time no other one does
   */
  public long logSealed(long journalTimeMillis, EventLog events) {
    return sealing.advance(
        this, journalTimeMillis, Namespaces.latenessMillis(definition()), events);
  }

  /** The strategy of a metric by the definition held. */
  private Strategy strategyOf(String metric) {
    for (MetricDefinition each : definition().getMetricsList()) {
      if (each.getName().equals(metric)) {
        return Strategy.of(each);
      }
    }
    return new Strategy.FixedWindow();
  }

  /** Sets what a snapshot says. */
  public void restore(@Nullable NamespaceDefinition restoredDefinition, long restoredWatermark) {
    definition = restoredDefinition;
    calendar = Namespaces.calendar(definition());
    trackActivity(KeyActivity.NEVER);
    thresholds.define(definition().getRulesList(), this);
    watermarkMillis = restoredWatermark;
  }

  /**
   * Takes in how far another range's part of the namespace reaches: from then on this one keeps no
   * more than both do.
   *
   * @param keptFromMillis one for each of {@link RetentionCutoffs#LEVELS}
   */
  public void keepLess(long otherWatermarkMillis, List<Long> keptFromMillis) {
    watermarkMillis = Math.max(watermarkMillis, otherWatermarkMillis);
    for (int i = 0; i < RetentionCutoffs.LEVELS.length; i++) {
      WindowLevel level = RetentionCutoffs.LEVELS[i];
      edges.restore(level, Math.max(edges.of(level), keptFromMillis.get(i)));
    }
    edges.advance(definition(), calendar, watermarkMillis);
    dropRetired();
  }

  /** Up to where sources have been counted. */
  public SourcePositions sources() {
    return sources;
  }

  /** Up to where the parts of a source have been counted for all keys. */
  public List<SourcePosition.Builder> sourcePositions(String source) {
    return sources.positions(source, metricNames(definition()));
  }

  /** What each metric has counted from a part of a source. */
  public List<CountedRows.Builder> countedRows(SourcePositions.Part part) {
    return sources.counted(part, metricNames(definition()));
  }

  private static List<String> metricNames(NamespaceDefinition of) {
    return of.getMetricsList().stream().map(MetricDefinition::getName).toList();
  }

  /** The event ids, or null when there was never one. */
  public @Nullable EventIds eventIds() {
    return eventIds;
  }

  /** The event ids, made if there was never one. */
  public EventIds eventIdsForWriting() {
    EventIds table = eventIds;
    if (table == null) {
      table = new EventIds();
      eventIds = table;
    }
    return table;
  }

  /**
   * What is known of the event id of an increment accepted at a time, in this state.
   *
   * @param key the increment's key
   * @param lookup saves reading history files, if it covers the increment
   */
  public EventIdTable.Verdict verdict(
      byte[] key, EventId id, long payload, long acceptedAtMillis, @Nullable EventIdLookup lookup) {
    EventIds ids = eventIds;
    if (ids == null) {
      return EventIdTable.Verdict.NEW;
    }
    int forgottenThen =
        ids.forgottenBefore(acceptedAtMillis, Namespaces.eventIdHorizonMillis(definition()));
    return ids.verdict(
        id, keys.slotOfEventIds(key, 0, key.length), key, payload, forgottenThen, lookup);
  }

  /** Prepares the lookup of a batch's event ids in history files; null if there are none. */
  public @Nullable EventIdLookup lookup(BatchColumns columns) {
    EventIdLookup lookup = eventIds == null ? null : eventIds.lookup();
    if (lookup != null) {
      EventIdColumn ids = new EventIdColumn(columns);
      for (int row = 0; row < columns.rows(); row++) {
        EventId id = ids.next();
        if (id != null) {
          int start = columns.keyStart(row);
          int length = columns.keyLength(row);
          lookup.add(
              id, keys.slotOfEventIds(columns.bytes, start, length), columns.bytes, start, length);
        }
      }
    }
    return lookup;
  }

  /** The range's history. */
  public History history() {
    return history;
  }

  /** Removes the buckets that a flush has emptied from the queue of those to compress. */
  void frozen() {
    unsealed.removeSealed();
  }

  /** What keys, counts and event ids take in memory, about. */
  public StateSize size() {
    long idBytes = eventIds == null ? 0 : eventIds.bytes();
    long keyBytes = keys.bytes() + deletedKeys.bytes() + (activity == null ? 0 : activity.bytes());
    StateSize size = new StateSize(keyBytes + idBytes + sources.bytes(), 0);
    for (MetricCounts metric : metrics) {
      size = size.plus(metric.size());
    }
    return labelled == null ? size : size.plus(labelled.size());
  }

  /** The metrics that were ever counted, in the order of their first increments. */
  public List<MetricCounts> metrics() {
    return metrics;
  }

  /** A metric, or null when nothing was ever counted with it. */
  public @Nullable MetricCounts metric(String metric) {
    return metricsByName.get(metric);
  }

  /** A metric, made if there is none. */
  public MetricCounts metricForWriting(String metric) {
    MetricCounts counts = metricsByName.get(metric);
    if (counts == null) {
      Strategy strategy = strategyOf(metric);
      counts = new MetricCounts(name, metric, keys, newBuckets(strategy), strategy);
      metricsByName.put(metric, counts);
      metrics.add(counts);
      if (!labelsOf(metric).isEmpty()) {
        countByLabels(counts);
      }
    }
    return counts;
  }

  private LabelledCounts countByLabels(MetricCounts metric) {
    if (labelled == null) {
      labelled = new LabelledMetrics();
    }
    return labelled.add(
        labelsOf(metric.name()), keys, metric, newBuckets(metric.strategy()), history);
  }

  private MetricBuckets newBuckets(Strategy strategy) {
    return new MetricBuckets(edges, unsealed, StrategySwap.storedWidth(strategy).in(calendar));
  }

  /** The labels of a metric by the definition held. */
  private List<String> labelsOf(String metric) {
    for (MetricDefinition each : definition().getMetricsList()) {
      if (each.getName().equals(metric)) {
        return each.getLabelsList();
      }
    }
    return List.of();
  }

  /**
   * Copies the start of a metric's base resolution to its counts by label, for which a snapshot
   * does not store it.
   */
  public void restoreLabelCutoff(MetricCounts metric) {
    LabelledCounts counts = labelled(metric.name());
    if (counts != null && history.isAtLeast(StorageFormat.V4)) {
      counts.counts().buckets().restoreFinestFrom(metric.buckets().finestFromMillis());
      counts.retire();
    }
  }

  /** The counts of a metric by its labels; null if it has none or was never counted. */
  public @Nullable LabelledCounts labelled(String metric) {
    return labelled == null ? null : labelled.of(metric);
  }

  /**
   * Adds the rows of a batch, except those whose event ids or positions have counted already.
   *
   * <p>First the watermark takes in the whole batch, then every row is judged by it. So what a
   * batch does to the counts does not depend on the order of its rows, and no bucket is made only
   * to be retired at the end.
   *
   * @param columns of the batch
   * @param number the number of the batch in this process, rising from 1
   * @param increments how many increments the range applied before
   * @param journalTimeMillis the newest acceptance time in the journal
   * @param rows scratch
   * @param duplicates takes the rows that do not count
   * @param events where to tell what happens
   * @param lookup what admission found out about the event ids, if it looked
   * @return the sum of the absolute values of the deltas of those that do, or the largest number
   */
  public long add(
      AcceptedBatch accepted,
      BatchColumns columns,
      long number,
      long increments,
      long journalTimeMillis,
      RowBlock rows,
      BitSet duplicates,
      EventLog events,
      @Nullable EventIdLookup lookup) {
    watermarkMillis = Math.max(watermarkMillis, columns.highestTimeMillis(accepted));
    retire();
    seal();
    long latenessMillis = Namespaces.latenessMillis(definition());
    if (EventIdColumn.isIn(columns)) {
      eventIdsForWriting();
    }
    if (eventIds != null) {
      eventIds.advance(
          journalTimeMillis,
          Namespaces.eventIdHorizonMillis(definition()),
          columns.eventIdLengths.size());
      if (columns.rows() == 0) {
        eventIds.sweepOn();
      }
      deletedKeys.release(eventIds.forgottenBefore());
    }
    // Only metrics that rows refer to come to be, hence the look-up at the row.
    @Nullable MetricCounts[] batchMetrics = new MetricCounts[columns.metricCount()];
    long absoluteSum = 0;
    boolean[] slotless = slotless(columns);
    Deduplicator deduplicator =
        Deduplicator.isNeeded(columns)
            ? new Deduplicator(this, columns, slotless, journalTimeMillis, lookup)
            : null;
    int userOffset = 0;
    int loaded;
    long counted = increments;
    long baseTimeMillis = columns.baseTimeMillis(accepted);
    for (int row = 0; row < columns.rows(); row += loaded) {
      rows.load(columns, baseTimeMillis, row, userOffset);
      loaded = rows.size;
      userOffset += rows.userBytes();
      if (deduplicator == null) {
        resolve(rows, slotless);
      } else {
        deduplicator.resolve(rows, row, duplicates);
      }
      if (activity != null) {
        activity.note(rows, keys, firstDayOfNewKeys());
      }
      rows.firstIncrement = counted;
      counted += rows.size;
      addBlock(accepted, columns, latenessMillis, number, rows, batchMetrics, events);
      absoluteSum = AbsoluteSum.add(absoluteSum, rows.absoluteSum());
    }
    return absoluteSum;
  }

  /** Which of the batch's metrics give no slots to keys; empty if none does. */
  private boolean[] slotless(BatchColumns columns) {
    boolean[] slotless = NONE;
    for (int i = 0; i < columns.metricCount(); i++) {
      if (strategyOf(columns.metric(i)) instanceof Strategy.HeavyHitters) {
        slotless = slotless.length == 0 ? new boolean[columns.metricCount()] : slotless;
        slotless[i] = true;
      }
    }
    return slotless;
  }

  /** Finds the slots of all rows but those that must not take one, in their order. */
  void resolve(RowBlock rows, boolean[] slotless) {
    if (slotless.length == 0) {
      rows.resolve(keys);
      return;
    }
    for (int i = 0; i < rows.size; i++) {
      rows.slots[i] =
          slotless[rows.metricIndexes[i]]
              ? KeyTable.NO_SLOT
              : keys.slotOfAdded(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i));
    }
  }

  /**
   * Adds one block run by run. A run is consecutive rows of one metric within a finest bucket: its
   * buckets are looked up once, and each bucket takes the run in one tight loop in which cache
   * misses overlap. Where a rule watches the metric a run is one row, since rules are about the
   * count after each.
   */
  private void addBlock(
      AcceptedBatch accepted,
      BatchColumns columns,
      long latenessMillis,
      long number,
      RowBlock rows,
      @Nullable MetricCounts[] batchMetrics,
      EventLog events) {
    int from = 0;
    while (from < rows.size) {
      int index = rows.metricIndexes[from];
      MetricCounts metric = batchMetrics[index];
      if (metric == null) {
        metric = metricForWriting(columns.metric(index));
        batchMetrics[index] = metric;
      }
      metric.moveTo(rows.timesMillis[from]);
      // Heavy hitters have no count for each key that a rule could be about.
      boolean watched = rows.slots[from] != KeyTable.NO_SLOT && thresholds.watch(metric.name());
      int to =
          watched
              ? from + 1
              : rows.endOfRun(from, metric.finestStartMillis(), metric.finestEndMillis());
      if (watched) {
        thresholds.readBefore(metric, columns, rows, from, keys);
      }
      metric.add(number, accepted.getAcceptedAtMillis(), latenessMillis, rows, from, to, events);
      if (metric.log() != null && history.isAtLeast(StorageFormat.V4)) {
        metric.noteLateHits(
            number, accepted.getAcceptedAtMillis() - latenessMillis, rows, from, to);
      }
      if (labelled != null) {
        labelled.add(metric, number, accepted.getAcceptedAtMillis(), columns, rows, from, to);
      }
      if (watched) {
        thresholds.check(metric, rows, from, this, events);
      }
      from = to;
    }
  }

  /** The edge of a level of a metric once a batch with a highest event time was added. */
  public long edgeAfter(long highestTimeMillis, String metric, WindowLevel level) {
    long after = Math.max(watermarkMillis, highestTimeMillis);
    long ofNamespace = edges.of(level, definition(), calendar, after);
    MetricCounts counts = metric(metric);
    MetricBuckets buckets =
        counts == null ? new MetricBuckets(edges, unsealed, bucketWidth(metric)) : counts.buckets();
    return buckets.edge(level, ofNamespace);
  }

  /** How long the finest buckets of a metric are, or will be when it is first counted. */
  public BucketWidth bucketWidth(String metric) {
    return StrategySwap.storedWidth(strategyOf(metric)).in(calendar);
  }

  /** What is kept of a metric at the level of an interval and the coarser ones. */
  public KeptBuckets kept(String metric, Interval interval) {
    MetricCounts counts = metric(metric);
    long next = watermarkMillis == Long.MIN_VALUE ? Long.MIN_VALUE : watermarkMillis + 1;
    KeptBuckets kept = KeptBuckets.EVERYTHING;
    for (WindowLevel level : WindowLevel.values()) {
      if (level.compareTo(interval.level()) >= 0) {
        long from =
            counts == null ? edges.of(level) : counts.keptFrom(level, interval.width(), next);
        if (from != Long.MIN_VALUE) {
          kept = kept.butOf(level, interval.width().endAtOrAfter(level, from));
        }
      }
    }
    return kept;
  }

  /** Drops what the watermark has left behind; there is something about once a minute of it. */
  private void retire() {
    if (edges.advance(definition(), calendar, watermarkMillis)) {
      dropRetired();
    }
  }

  private void dropRetired() {
    unsealed.retire(edges);
    for (MetricCounts metric : metrics) {
      metric.dropCursor();
      metric.buckets().retire();
      thresholds.retire(metric);
    }
    if (labelled != null) {
      labelled.dropCursors();
      labelled.retire();
    }
  }

  /** Compresses some of the buckets behind the watermark; false if none was left. */
  public boolean seal() {
    boolean any = unsealed.seal(watermarkMillis);
    if (any) {
      metrics.forEach(MetricCounts::dropCursor);
      if (labelled != null) {
        labelled.dropCursors();
      }
    }
    return any;
  }
}
