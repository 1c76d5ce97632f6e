package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.query.scan.RangeAttributes;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;

/**
 * The state of one namespace in one range: its definition, keys, event ids, and counts per metric.
 */
public final class NamespaceCounts {

  /** The revision of a namespace that has no definition. */
  public static final long UNDEFINED = -1;

  /** The heap size of a namespace without keys and metrics. */
  private static final int EMPTY_BYTES = 2_000;

  /** The heap size of a change of the UTC offset, in the definition and the calendar. */
  private static final int ZONE_CHANGE_BYTES = 28;

  private final long uid;
  private final String name;
  private final KeyTable keys;
  private final History history;
  private final MetricTable metricTable = new MetricTable(this);
  private final NamespaceRetention retention = new NamespaceRetention(this);
  private final Thresholds thresholds = new Thresholds();

  private @Nullable NamespaceDefinition definition;

  /** The definition's calendar, which no later revision changes. */
  private Calendar calendar = Calendar.UTC;

  private long nextValueOrder;

  private final SourcePositions sources = new SourcePositions();

  /** Null until the first increment with an event id. */
  private @Nullable EventIds eventIds;

  private final DeletedKeys deletedKeys;

  /** Null without a key TTL. */
  private @Nullable KeyActivity activity;

  /** Null until the first update of attributes. */
  private @Nullable KeyAttributes attributes;

  private final NamespaceFiles files = new NamespaceFiles(this);
  private Runnable onResize = () -> {};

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

  public DeletedKeys deletedKeys() {
    return deletedKeys;
  }

  /** When each key was last active; null without a key TTL. */
  public @Nullable KeyActivity activity() {
    return activity;
  }

  /** The attributes of the keys, or null if none has been set. */
  public @Nullable KeyAttributes attributes() {
    return attributes;
  }

  /** The attributes of the keys, created if absent. */
  public KeyAttributes attributesForWriting() {
    if (attributes == null) {
      attributes = new KeyAttributes(keys);
    }
    return attributes;
  }

  /** The attributes as of now, for any thread. */
  public RangeAttributes frozenAttributes() {
    return attributes == null ? RangeAttributes.NONE : attributes.frozen();
  }

  public MetricTable metricTable() {
    return metricTable;
  }

  public NamespaceRetention retention() {
    return retention;
  }

  /** The tick of the event ids that are accepted at a time. */
  public int tickOf(long journalTimeMillis) {
    return EventIdTable.tickOf(
        eventIds == null ? journalTimeMillis : eventIds.shifted(journalTimeMillis));
  }

  /** A number above the order of every value; see {@link RowBlock#order}. */
  public long nextValueOrder() {
    return nextValueOrder;
  }

  /** Raises {@link #nextValueOrder} to cover the values of a snapshot. */
  public void restoreValueOrder(long next) {
    nextValueOrder = Math.max(nextValueOrder, next);
  }

  /** Reserves consecutive orders, and returns the first. */
  public long takeValueOrders(int count) {
    nextValueOrder += count;
    return nextValueOrder - count;
  }

  /** The newest definition in the journal, or the default instance if there is none. */
  public NamespaceDefinition definition() {
    return definition == null ? NamespaceDefinition.getDefaultInstance() : definition;
  }

  /** The revision of the newest definition in the journal, or {@link #UNDEFINED}. */
  public long definitionRevision() {
    return definition == null ? UNDEFINED : definition.getRevision();
  }

  public Calendar calendar() {
    return calendar;
  }

  public Thresholds thresholds() {
    return thresholds;
  }

  /**
   * Applies a definition if its revision is newer: expires the buckets that it no longer retains,
   * and swaps the strategies that it changes.
   *
   * @param ttlStartMillis see {@code EngineState.ttlStartMillis}
   * @return whether it was applied
   */
  public boolean define(NamespaceDefinition candidate, long ttlStartMillis, EventLog events) {
    if (candidate.getRevision() <= definitionRevision()) {
      return false;
    }
    if (history.isEnabled()) {
      sources.limitSharedTo(metricNames(definition == null ? candidate : definition));
    }
    dropDeletedMetrics(candidate);
    NamespaceDefinition previous = definition();
    definition = candidate;
    calendar = Namespaces.calendar(candidate);
    int today = KeyActivity.dayOf(Math.max(retention.watermarkMillis(), ttlStartMillis));
    trackActivity(today);
    retention.retire();
    metricTable.redefine(previous, events);
    // A key with only attributes has no activity, and must not get any from a definition.
    boolean mayHaveUntrackedCounts =
        attributes == null
            || previous.getMetricsList().stream().anyMatch(MetricDefinition::hasHeavyHitters);
    if (activity != null && history.has(Feature.COMPLETE_SWAPS) && mayHaveUntrackedCounts) {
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
        .forEach((metric, times) -> {
          if (times != definition().getDeletedMetricsOrDefault(metric, 0)) {
            dropMetric(metric);
            IntStream.range(0, Sampling.DIGITS)
                .forEach(digit -> dropMetric(Sampling.digitMetric(metric, digit)));
          }
        });
  }

  private void dropMetric(String metric) {
    sources.remove(metric);
    thresholds.drop(metric);
    deletedKeys.dropMetric(metric);
    metricTable.remove(metric);
  }

  /** When a TTL is first set, existing keys count as active on {@code today}. */
  private void trackActivity(int today) {
    if (!definition().hasKeyTtlMillis()) {
      activity = null;
    } else if (activity == null) {
      activity = new KeyActivity();
      activity.noteUntracked(keys, today);
    }
  }

  /** The strategy of a metric in the current definition. */
  public Strategy strategyOf(String metric) {
    return Strategy.of(definitionOf(metric));
  }

  MetricDefinition definitionOf(String metric) {
    String owner = Sampling.ownerOf(metric);
    for (MetricDefinition each : definition().getMetricsList()) {
      if (each.getName().equals(owner)) {
        return each;
      }
    }
    return MetricDefinition.getDefaultInstance();
  }

  /** Restores the definition and the watermark from a snapshot. */
  public void restore(
      @Nullable NamespaceDefinition restoredDefinition,
      long restoredWatermark,
      long unconfirmedMillis) {
    definition = restoredDefinition;
    calendar = Namespaces.calendar(definition());
    trackActivity(KeyActivity.NEVER);
    thresholds.define(definition().getRulesList(), this);
    retention.restore(restoredWatermark, unconfirmedMillis);
  }

  public SourcePositions sources() {
    return sources;
  }

  /** The position up to which each part of a source has been counted for all keys. */
  public List<SourcePosition.Builder> sourcePositions(GetSourcePositionsRequest request) {
    return sources.positions(request, metricNames(definition()));
  }

  /** What each metric has counted from a part of a source. */
  public List<CountedRows.Builder> countedRows(SourcePositions.Part part) {
    return sources.counted(part, metricNames(definition()));
  }

  private static List<String> metricNames(NamespaceDefinition of) {
    return of.getMetricsList().stream().map(MetricDefinition::getName).toList();
  }

  /** The event ids, or null if no increment has had one. */
  public @Nullable EventIds eventIds() {
    return eventIds;
  }

  /** The event ids, created if absent. */
  public EventIds eventIdsForWriting() {
    EventIds table = eventIds;
    if (table == null) {
      table = new EventIds();
      eventIds = table;
    }
    return table;
  }

  /**
   * Checks an increment's event id against the current state, as of its confirmed time.
   *
   * @param lookup avoids reading history files, if it covers the increment
   */
  public EventIdTable.Verdict verdict(
      byte[] key, EventId id, long payload, long confirmedMillis, @Nullable EventIdLookup lookup) {
    EventIds ids = eventIds;
    if (ids == null) {
      return EventIdTable.Verdict.NEW;
    }
    int expiredBefore =
        ids.expiredBefore(confirmedMillis, Namespaces.eventIdHorizonMillis(definition()));
    return ids.verdict(
        id, keys.slotOfEventIds(key, 0, key.length), key, payload, expiredBefore, lookup);
  }

  public History history() {
    return history;
  }

  /** The approximate heap size of the keys with their attributes, and of the namespace itself. */
  public long keyBytes() {
    return EMPTY_BYTES
        + (long) ZONE_CHANGE_BYTES * definition().getTimeZone().getChangeSecondsCount()
        + keys.bytes()
        + deletedKeys.bytes()
        + (attributes == null ? 0 : attributes.bytes())
        + (activity == null ? 0 : activity.bytes());
  }

  /** The approximate heap size of keys, counts and event ids. */
  public StateSize size() {
    long idBytes = eventIds == null ? 0 : eventIds.bytes();

    StateSize size = new StateSize(keyBytes() + idBytes + sources.bytes() + thresholds.bytes(), 0);
    for (MetricCounts metric : metrics()) {
      size = size.plus(metric.size());
    }
    LabelledMetrics labelled = metricTable.labelledMetrics();
    return labelled == null ? size : size.plus(labelled.size());
  }

  public NamespaceFiles files() {
    return files;
  }

  /** The buckets of all metrics, and of their counts by label. */
  public List<MetricBuckets> buckets() {
    List<MetricBuckets> buckets = new ArrayList<>();
    metrics().forEach(metric -> buckets.addAll(metricTable.bucketsOf(metric)));
    return buckets;
  }

  /** Sets the listener for reads that take heap. */
  public void onResize(Runnable listener) {
    onResize = listener;
  }

  void resized() {
    onResize.run();
  }

  /** The metrics that have been counted, in the order of their first increments. */
  public List<MetricCounts> metrics() {
    return metricTable.metrics();
  }

  /** A metric, or null if it has never been counted. */
  public @Nullable MetricCounts metric(String metric) {
    return metricTable.metric(metric);
  }

  /** The counts of a metric by its labels; null if it has none or was never counted. */
  public @Nullable LabelledCounts labelled(String metric) {
    return metricTable.labelled(metric);
  }

  /** The base resolution of a metric, even if it has not been counted yet. */
  public BucketWidth bucketWidth(String metric) {
    return strategyOf(metric).storedWidth().in(calendar);
  }
}
