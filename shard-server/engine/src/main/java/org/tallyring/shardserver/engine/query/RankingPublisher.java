package org.tallyring.shardserver.engine.query;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/** Publishes the open windows of a range, scanning only what changed since the last time. */
public final class RankingPublisher {

  /**
   * A cached ranking and the inputs that decide whether it is still valid.
   *
   * @param bucket weak, because it refers to the keys of a namespace that may be evicted
   * @param floor the requested floor; the ranking also serves any higher floor
   * @param maxBytes the size limit that the ranking was built with
   */
  private record Scanned(
      WeakReference<BucketCounts> bucket,
      long lastBatch,
      int k,
      long floor,
      long maxBytes,
      PublishedRanking published) {

    boolean serves(int otherK, long otherFloor, long otherMaxBytes) {
      return k == otherK && floor <= otherFloor && maxBytes == otherMaxBytes;
    }
  }

  /**
   * What a publication found for one ranking. While the namespace stays evicted, the next ones
   * reuse it. Loading it each time would evict the others in turn.
   *
   * @param recordId of the record that had the same counts; 0 if there was none
   * @param startMillis of the window that was open
   * @param scanned null if that window has no ranking
   */
  private record Found(
      long recordId,
      BucketWidth width,
      long startMillis,
      long lateCorrections,
      @Nullable Scanned scanned) {}

  private record Request(long nowMillis, int k, RankingFloors floors, long maxBytesEach) {}

  /** Up to this many namespaces, it is cheap to publish rankings that no query has requested. */
  public static final int MAX_EAGER_NAMESPACES = 32;

  /** Fewer keys are scanned faster than a standby sorts its top k after each replay. */
  private static final int MIN_PREPARED_KEYS = 32_768;

  private final EngineState state;
  private final Map<RankingKey, Found> found = new HashMap<>();
  private @Nullable PublishedRankings last;
  private long redefinitions;
  private long oldestBase;

  public RankingPublisher(EngineState state) {
    this.state = state;
  }

  /** Ranks the largest namespaces, whose first publication would otherwise be slow. */
  public void prepare(long nowMillis, int k) {
    List<HeldNamespace> largest =
        state.loaded().stream()
            .filter(namespace -> namespace.keys().size() >= MIN_PREPARED_KEYS)
            .sorted(Comparator.comparingInt(namespace -> -namespace.keys().size()))
            .limit(MAX_EAGER_NAMESPACES)
            .map(namespace -> Objects.requireNonNull(state.namespaces.find(namespace.uid())))
            .toList();
    publish(
        nowMillis, k, new RankingFloors(Map.of(), Set.copyOf(rankingsOf(largest))), Long.MAX_VALUE);
  }

  /**
   * Publishes the open windows: the hour, day and month that contain {@code nowMillis}, and all
   * time. Metrics that keep values have no published rankings; queries scan them.
   *
   * @param floors the rankings to publish, and the counts below which keys may be omitted
   * @param maxBytes the reader's size budget for this range, divided equally among these rankings
   * @return the previous instance if the content is unchanged
   */
  public PublishedRankings publish(long nowMillis, int k, RankingFloors floors, long maxBytes) {
    Set<RankingKey> selected = floors.selected();
    // A namespace's rankings are adjacent, so that it is loaded at most once.
    List<RankingKey> keys =
        selected == null
            ? rankingsOf(state.namespaces.all())
            : selected.stream().sorted(Comparator.comparingLong(RankingKey::namespaceUid)).toList();
    int shares = Math.max(1, keys.size());
    // A new share rebuilds every ranking, so it must not follow each change of the selection,
    // nor load all evicted namespaces for each new one.
    boolean exact = selected == null && !state.history.isCrowded();
    long maxBytesEach = maxBytes / (exact ? shares : Integer.highestOneBit(2 * shares - 1));
    Request request = new Request(nowMillis, k, floors, maxBytesEach);
    return state.history.afterFetching(
        recordsToFetch(keys, request), () -> publishFetched(keys, request));
  }

  /** The records that fit in the heap together. The writer reads any others, one at a time. */
  private List<Blob> recordsToFetch(List<RankingKey> keys, Request request) {
    Set<Blob> records = new LinkedHashSet<>();
    long leftBytes = state.namespaces.evictor().fetchableBytes();
    for (RankingKey key : keys) {
      HeldNamespace held = state.namespaces.find(key.namespaceUid());
      Blob record = held == null ? null : held.unloadedRecord();
      if (record != null
          && leftBytes > 0
          && !isKnown(key, record, request)
          && records.add(record)) {
        leftBytes -= record.length();
      }
    }
    return List.copyOf(records);
  }

  private boolean isKnown(RankingKey key, @Nullable Blob record, Request request) {
    Found known = found.get(key);
    return known != null
        && record != null
        && known.recordId == record.id()
        && known.startMillis == known.width.start(key.level(), request.nowMillis)
        && (known.scanned == null
            || known.scanned.serves(
                request.k,
                request.floors.of(known.scanned.published.window()),
                request.maxBytesEach));
  }

  private PublishedRankings publishFetched(List<RankingKey> keys, Request request) {
    long next = last == null ? 1 : last.version() + 1;
    List<PublishedRanking> rankings = new ArrayList<>();
    Set<PublishedRankings.LateCorrections> late = new LinkedHashSet<>();
    for (RankingKey key : keys) {
      HeldNamespace held = state.namespaces.find(key.namespaceUid());
      if (held == null) {
        found.remove(key);
        continue;
      }
      Found result =
          isKnown(key, held.unloadedRecord(), request)
              ? Objects.requireNonNull(found.get(key))
              : find(key, held, request, next);
      found.put(key, result);
      if (result.scanned != null) {
        rankings.add(result.scanned.published);
      }
      if (result.lateCorrections > 0) {
        late.add(
            new PublishedRankings.LateCorrections(
                key.namespaceUid(), key.metric(), result.lateCorrections));
      }
    }
    found.keySet().retainAll(Set.copyOf(keys));
    return publishIfNew(next, request.nowMillis, rankings, List.copyOf(late));
  }

  private static List<RankingKey> rankingsOf(Collection<HeldNamespace> namespaces) {
    List<RankingKey> keys = new ArrayList<>();
    for (HeldNamespace held : namespaces) {
      for (MetricCounters metric : held.briefReport().counters()) {
        for (WindowLevel level : WindowLevel.values()) {
          if (level.isWindow() && !Sampling.isDigitMetric(metric.metric())) {
            keys.add(new RankingKey(held.uid(), metric.metric(), level));
          }
        }
      }
    }
    return keys;
  }

  /** Loads the namespace if it is evicted. */
  private Found find(RankingKey key, HeldNamespace held, Request request, long nextVersion) {
    NamespaceCounts namespace = Objects.requireNonNull(state.namespaces.get(held.uid()));
    MetricCounts metric = namespace.metric(key.metric());
    BucketWidth width = metric == null ? BucketWidth.MINUTE : metric.buckets().width();
    long start = width.start(key.level(), request.nowMillis);
    DirectoryEntry entry = held.entry();
    long recordId = entry == null ? 0 : entry.record().id();
    if (metric == null) {
      return new Found(recordId, width, start, 0, null);
    }
    BucketCounts bucket = metric.keepsValues() ? null : metric.buckets().find(key.level(), start);
    Scanned scanned = null;
    if (bucket != null) {
      WindowKey window = new WindowKey(held.uid(), metric.name(), key.level(), start);
      scanned = scan(window, namespace.keys(), metric, bucket, request, nextVersion);
      namespace.keys().onAbandoned(this::releaseAbandonedKeys);
    }
    return new Found(recordId, width, start, metric.revisions().lateCorrections(), scanned);
  }

  private void releaseAbandonedKeys() {
    Stream.concat(
            found.values().stream()
                .map(Found::scanned)
                .filter(Objects::nonNull)
                .map(Scanned::published),
            last == null ? Stream.empty() : last.rankings().stream())
        .forEach(published -> published.ranking().releaseAbandonedKeys());
  }

  private Scanned scan(
      WindowKey window,
      KeyTable keys,
      MetricCounts metric,
      BucketCounts bucket,
      Request request,
      long nextVersion) {
    int k = request.k;
    long floor = request.floors.of(window);
    long maxBytes = request.maxBytesEach;
    CountQuality quality = metric.reads().quality(bucket.interval());
    Found known = found.get(RankingKey.of(window));
    Scanned previous =
        known == null || known.startMillis != bucket.startMillis() ? null : known.scanned;
    if (previous != null
        && previous.bucket.refersTo(bucket)
        && previous.lastBatch == bucket.lastBatch()
        && previous.serves(k, floor, maxBytes)
        && previous.published.ranking().quality().equals(quality)) {
      return previous;
    }
    Ranking ranking = bucket.ranking(keys, k, likelyFloor(previous, k), floor).with(quality);
    // A full top k needs no floor, whichever floor was requested.
    long effectiveFloor = ranking.size() == k ? RankingFloors.NONE : floor;
    int fittingRows = ranking.placesWithin(maxBytes);
    if (fittingRows < ranking.size() && ranking.count(fittingRows) < Long.MAX_VALUE) {
      // Tied keys are omitted together, since a floor is a count.
      effectiveFloor = ranking.count(fittingRows) + 1;
      ranking = ranking.downTo(effectiveFloor);
    }
    OptionalLong total = metric.reads().total(bucket.interval());
    // Increments that cancel out leave the ranking unchanged, so it keeps its version.
    PublishedRanking published =
        previous != null
                && previous.published.floor() == effectiveFloor
                && previous.published.total().equals(total)
                && previous.published.ranking().equals(ranking)
            ? previous.published
            : new PublishedRanking(nextVersion, window, ranking, effectiveFloor, total);
    return new Scanned(
        new WeakReference<>(bucket), bucket.lastBatch(), k, floor, maxBytes, published);
  }

  /** Returns the previous k-th count, a lower bound on the new one unless a count has decreased. */
  private static long likelyFloor(@Nullable Scanned previous, int k) {
    return previous == null || previous.published.ranking().size() < k
        ? RankingHeap.NO_FLOOR
        : previous.published.ranking().count(k - 1);
  }

  private PublishedRankings publishIfNew(
      long nextVersion,
      long nowMillis,
      List<PublishedRanking> rankings,
      List<PublishedRankings.LateCorrections> late) {
    boolean redefined = redefinitions != state.redefinitions;
    redefinitions = state.redefinitions;
    if (last != null && redefined) {
      oldestBase = nextVersion;
    } else if (last != null
        && last.rankings().equals(rankings)
        && last.lateCorrections().equals(late)) {
      return last;
    }
    boolean empty = last == null && rankings.isEmpty() && late.isEmpty();
    last = new PublishedRankings(empty ? 0 : nextVersion, oldestBase, nowMillis, rankings, late);
    return last;
  }
}
