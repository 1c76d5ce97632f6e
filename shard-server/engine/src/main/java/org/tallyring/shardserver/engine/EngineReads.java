package org.tallyring.shardserver.engine;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.SourceReset;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.engine.apply.QuotaReader;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.deduplication.ImportLocks;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.event.AlertedNamespaces;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.event.NextAlert;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.query.RankingPublisher;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/**
 * Queries of a range's applied state. Confined to the range's writer, which passes the immutable
 * results of {@link #publish} and {@link #scans} to other threads.
 */
public final class EngineReads {

  /** The {@link #definitionRevision} of a namespace without a definition. */
  public static final long UNDEFINED = NamespaceCounts.UNDEFINED;

  private final EngineState state;
  private final RankingPublisher publisher;
  private final ImportLocks importLocks = new ImportLocks();

  EngineReads(EngineState state) {
    this.state = state;
    this.publisher = new RankingPublisher(state);
  }

  /** The locks of imports, which the first range holds for all. */
  public ImportLocks importLocks() {
    return importLocks;
  }

  /** The keys that an entry would delete now. */
  public KeyMatches matches(KeysDeleted entry) {
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    return namespace == null
        ? KeyMatches.NONE
        : KeyMatches.of(namespace, KeySelection.withHistory(namespace, entry));
  }

  /** Returns the rows that each metric has counted from the source part in the entry. */
  public List<CountedRows> countedRows(SourceReset entry) {
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    return namespace == null
        ? List.of()
        : namespace
            .countedRows(new SourcePositions.Part(entry.getSource(), entry.getPart()))
            .stream()
            .map(rows -> rows.setRangeId(state.rangeId).build())
            .toList();
  }

  /**
   * The sequence of the last applied piece of a restore in progress; 0 if there is none, or if a
   * piece failed. The namespace is not served until its definition is applied.
   */
  public long restoredUpTo(long namespaceUid) {
    return state.restores.lastSequence(namespaceUid);
  }

  /** Whether a namespace is neither awaiting the end of its restore, nor deleted or replaced. */
  public boolean isCurrent(long namespaceUid) {
    return restoredUpTo(namespaceUid) == 0 && !state.deletedNamespaceUids.contains(namespaceUid);
  }

  /** The newest definitions of all namespaces that have one. */
  public List<NamespaceDefinition> definitions() {
    return state.namespaces.all().stream()
        .map(HeldNamespace::definition)
        .filter(Objects::nonNull)
        .toList();
  }

  /**
   * For each part of a source, the position up to which all keys of this range have been counted.
   */
  public List<SourcePosition> sourcePositions(
      long namespaceUid, GetSourcePositionsRequest request) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? List.of()
        : namespace.sourcePositions(request).stream()
            .map(position -> position.setRangeId(state.rangeId).build())
            .toList();
  }

  /**
   * The count of a key in an interval, or 0 if there is none. For a metric that keeps values it is
   * the value, or {@link Values#ABSENT}.
   *
   * @param interval must be retained (see {@link #kept}), or counts are missing. The same holds for
   *     the other interval queries
   */
  public long count(long namespaceUid, String metric, Interval interval, byte[] key) {
    return count(namespaceUid, metric, interval, key, 0);
  }

  /** As above, with the result for a metric that this range has never counted. */
  public long count(long namespaceUid, String metric, Interval interval, byte[] key, long empty) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? empty : counts.reads().count(interval, key);
  }

  /**
   * The state of a key's valid quota, at the given time or else at the later one of the journal.
   *
   * @param width the metric's base resolution
   */
  public RowCount quota(
      long namespaceUid,
      String metric,
      BucketWidth width,
      Quota quota,
      byte[] key,
      long nowMillis) {
    return QuotaReader.read(
        state.metric(namespaceUid, metric),
        width,
        slot(namespaceUid, key),
        quota,
        Math.max(nowMillis, state.time.millis()));
  }

  /** The count of a key in the span that a limit covers at the time of {@link #quota}. */
  public QuotaReader.SpanCount count(
      long namespaceUid, String metric, Quota span, byte[] key, long nowMillis) {
    return QuotaReader.count(
        state.metric(namespaceUid, metric),
        slot(namespaceUid, key),
        span,
        Math.max(nowMillis, state.time.millis()));
  }

  /** See {@link QuotaReader#needsExpired}. A sliding window has no such buckets. */
  public boolean needsExpired(long namespaceUid, String metric, Quota quota, long nowMillis) {
    NamespaceCounts namespace = state.held(namespaceUid);
    MetricCounts counts = namespace == null ? null : namespace.metric(metric);
    return namespace != null
        && (counts == null || counts.log() == null)
        && QuotaReader.needsExpired(namespace, quota, Math.max(nowMillis, state.time.millis()));
  }

  /** Whether a key TTL could refill a key's quota, because no decision has deferred it. */
  public boolean couldRefill(
      long namespaceUid, BucketWidth width, Quota quota, byte[] key, long nowMillis) {
    NamespaceCounts namespace = state.held(namespaceUid);
    KeyActivity activity = namespace == null ? null : namespace.activity();
    int day = activity == null ? KeyActivity.NEVER : activity.lastDay(slot(namespaceUid, key));
    return QuotaReader.outlasts(day, width, quota, Math.max(nowMillis, state.time.millis()));
  }

  private int slot(long namespaceUid, byte[] key) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? KeyTable.NO_SLOT : namespace.keys().slotOf(key);
  }

  /** The count of a key in each bucket of an interval, oldest first. */
  public long[] series(long namespaceUid, String metric, Interval interval, byte[] key) {
    return series(namespaceUid, metric, interval, key, 0);
  }

  /** As above, with the count of each bucket for a metric that this range has never counted. */
  public long[] series(
      long namespaceUid, String metric, Interval interval, byte[] key, long empty) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    if (counts != null) {
      return counts.reads().series(interval, key);
    }
    long[] series = new long[interval.size()];
    Arrays.fill(series, empty);
    return series;
  }

  /** How many batches corrected the buckets of an interval after they were final. */
  public long revision(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? 0 : counts.reads().revision(interval);
  }

  /**
   * Returns the times from which a metric's counts are complete, at the interval's resolution and
   * at coarser ones. A sliding window retains nothing before its horizon. Base-resolution buckets
   * can be assembled from the metric's shorter buckets. If they cannot, only increments after a
   * swap to that resolution are available.
   */
  public KeptBuckets kept(long namespaceUid, String metric, Interval interval) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? KeptBuckets.EVERYTHING
        : namespace.retention().kept(metric, interval);
  }

  /** The accuracy of an interval's counts. */
  public CountQuality quality(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? CountQuality.EXACT : counts.reads().quality(interval);
  }

  /** The names of the namespaces that have state in this range, by uid. */
  public Map<Long, String> namespaces() {
    Map<Long, String> names = new HashMap<>();
    state.namespaces.all().forEach(each -> names.put(each.uid(), each.name()));
    return names;
  }

  /** The newest definition of a namespace in the journal, or null. */
  public @Nullable NamespaceDefinition definition(long namespaceUid) {
    HeldNamespace held = state.namespaces.find(namespaceUid);
    return held == null ? null : held.definition();
  }

  /**
   * The revision of the newest journaled definition of a namespace, or {@link #UNDEFINED}. A
   * definition takes effect exactly at its journal position.
   */
  public long definitionRevision(long namespaceUid) {
    NamespaceDefinition definition = definition(namespaceUid);
    return definition == null ? UNDEFINED : definition.getRevision();
  }

  /** Increases whenever a new definition may have removed counts. */
  public long redefinitions() {
    return state.redefinitions;
  }

  public ScanReads scans() {
    return new ScanReads(state);
  }

  /** The highest event time seen in a namespace, or {@link Long#MIN_VALUE} if there is none. */
  public long watermarkMillis(long namespaceUid) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? Long.MIN_VALUE : namespace.retention().watermarkMillis();
  }

  /**
   * Whether a wrong clock has expired the hour or day of a time. A publication cannot report that.
   */
  public boolean hasExpiredOpenWindow(long namespaceUid, long nowMillis) {
    // Only then is it worth loading the namespace.
    boolean possible =
        state.time.millis() > nowMillis + BatchValidator.MAX_AHEAD_MILLIS
            || nowMillis - state.time.returnedToMillis() < 2 * JournalTime.REPORTED_MILLIS;
    HeldNamespace held = state.namespaces.find(namespaceUid);
    NamespaceCounts namespace =
        held == null ? null : possible ? state.namespaces.get(namespaceUid) : held.counts();
    return namespace != null
        && Math.max(
                namespace.retention().edges().of(WindowLevel.HOUR),
                namespace.retention().edges().of(WindowLevel.DAY))
            > nowMillis;
  }

  /** The time to which journal time last returned; 0 if it never has. */
  public long returnedToMillis() {
    return state.time.returnedToMillis();
  }

  /** See {@code NamespaceRetention.expiryMillis}. */
  public long expiryMillis(long namespaceUid) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? Long.MIN_VALUE : namespace.retention().expiryMillis();
  }

  /**
   * Returns the top-k rankings of all metrics for the open windows: those that contain {@code
   * nowMillis}, and all time. Scans only windows that changed since the last call.
   *
   * @return the same instance as the last call if nothing changed
   */
  public PublishedRankings publish(long nowMillis, int k) {
    return publish(nowMillis, k, RankingFloors.NO_FLOORS);
  }

  /** Like {@link #publish(long, int)}, but may omit keys whose counts are below the floors. */
  public PublishedRankings publish(long nowMillis, int k, RankingFloors floors) {
    return publish(nowMillis, k, floors, Long.MAX_VALUE);
  }

  /**
   * Like {@link #publish(long, int, RankingFloors)}, but truncates rankings to fit {@code
   * maxBytes}. The floors of the rankings reflect the truncation.
   */
  public PublishedRankings publish(long nowMillis, int k, RankingFloors floors, long maxBytes) {
    return publisher.publish(nowMillis, k, floors, maxBytes);
  }

  /** See {@link RankingPublisher#prepare}. */
  public void prepareRankings(long nowMillis, int k) {
    publisher.prepare(nowMillis, k);
  }

  /** Returns the events that a subscriber has not seen yet. */
  public EventPage events(EventQuery query) {
    return EventScales.add(state.events.read(query), state.namespaces);
  }

  /** The namespaces with threshold events after an event number. */
  public AlertedNamespaces alertedAfter(long number) {
    return state.events.alertedAfter(number);
  }

  /** The next threshold event for a webhook. */
  public NextAlert nextAlert(String namespace, Webhook webhook, WebhookDelivery progress) {
    return EventScales.add(state.events.nextAlert(namespace, webhook, progress), state.namespaces);
  }

  /** Increases with every event, including sampled hits. */
  public long eventCount() {
    return state.events.lastNumber() + state.events.hits().taken();
  }

  /** The state of periodically checked rules. Callers must only read it. */
  public RuleStates rules() {
    return state.events.rules();
  }

  /** Whether the range's storage format has a feature. */
  public boolean has(Feature feature) {
    return state.history.has(feature);
  }
}
