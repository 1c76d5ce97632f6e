package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.RangePublication.Metric;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;

/*
 * Staleness. A publication contains everything acknowledged before its published_at. A range is
 * included for MAX_AGE after its owner last confirmed the publication. An owner that is silent for
 * longer may have been replaced without the aggregator's knowledge.
 *
 * This also covers a hand-off: a moving range accepts no writes, and the next collection brings the
 * new owner's publication, so rankings stay complete. A publication is ignored once the topology or
 * another publication shows a higher epoch.
 *
 * Selection. With many namespaces, shards publish only selected rankings. An absent ranking then
 * does not mean that a range has no counts, so a ranking is read only if every publication covers it.
 * The same holds around a restore, which gives a namespace a new uid that already has counts.
 *
 * Eviction. A shard sends only changed rankings, and never reports that a window was closed or a
 * namespace deleted. Instead, a range is fetched in full REFRESH_PERIOD after its version changed,
 * which replaces its entry. Until then the leftovers are not read, because they belong to past
 * windows, unused namespace uids or rankings that are not covered. A changed definition can remove
 * an open window, so the shard then sends the range in full.
 *
 * Threading. Writers synchronize on this object. Readers take no lock, because each range's entry
 * is immutable.
 */

/** Holds the latest publication of every range. Thread-safe. */
public final class CollectedRankings {

  /** How long a publication is used without confirmation from its owner: 16 missed collections. */
  static final Duration MAX_AGE = Duration.ofSeconds(4);

  /** How often a range that changes is fetched in full. */
  static final Duration REFRESH_PERIOD = Duration.ofSeconds(60);

  /** Limits the full refreshes per shard and collection, to spread their cost. */
  private static final int MAX_REFRESHES_PER_COLLECTION = 2;

  private final Map<Integer, RangePublication> ranges = new ConcurrentHashMap<>();

  private final LongSupplier nanoClock;
  private final RankingDemand demand;
  private volatile TopologySnapshot topology = TopologySnapshot.UNKNOWN;
  private volatile long ownershipChanges;
  private volatile long changes;

  /** Measures ages with {@code nanoClock}, a monotonic nanosecond clock. */
  public CollectedRankings(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.demand = new RankingDemand(nanoClock);
  }

  public RankingDemand demand() {
    return demand;
  }

  synchronized void observe(TopologySnapshot newer) {
    if (topology.isKnown()
        && ClusterTopology.of(newer.topology()).isBehind(ClusterTopology.of(topology.topology()))) {
      // The cluster was replaced, and the old epochs would shadow its publications.
      ranges.clear();
      ownershipChanges++;
    }
    if (!ownership(newer).equals(ownership(topology))
        || !newer.addresses().keySet().equals(topology.addresses().keySet())) {
      ownershipChanges++;
    }
    topology = newer;
    changes++;
  }

  /** The replica counts change during a repair, and must not invalidate cached scans. */
  private static List<RangeOwnership> ownership(TopologySnapshot snapshot) {
    return snapshot.topology().getRangesList().stream()
        .map(range -> range.toBuilder().clearStoredReplicas().build())
        .toList();
  }

  /**
   * Returns the versions held from a shard, except those due for a refresh. The shard sends
   * unlisted ranges in full.
   */
  synchronized List<RangeVersion> known(String shardId) {
    long now = nanoClock.getAsLong();
    List<RangeVersion> known = new ArrayList<>();
    int refreshed = 0;
    for (RangePublication held : ranges.values()) {
      if (!held.shardId().equals(shardId)) {
        continue;
      }
      if (refreshed < MAX_REFRESHES_PER_COLLECTION
          && now - held.completeAtNanos() >= REFRESH_PERIOD.toNanos()) {
        refreshed++;
      } else {
        known.add(held.version());
      }
    }
    return known;
  }

  /**
   * Applies a shard's response.
   *
   * @param requested the known versions that were sent in the request
   * @param selected the rankings that the request selected
   * @return an error message for each range with corrupt rankings; these ranges are dropped
   */
  synchronized List<String> accept(
      String shardId,
      List<RangeVersion> requested,
      Set<RankingKey> selected,
      CollectTopKResponse response) {
    Map<Integer, RangeVersion> requestedById = new HashMap<>();
    requested.forEach(version -> requestedById.put(version.getRangeId(), version));
    Map<Integer, CollectedRange> received = new HashMap<>();
    response.getRangesList().forEach(range -> received.put(range.getVersion().getRangeId(), range));

    ranges.replaceAll((rangeId, held) -> {
      if (held.shardId().equals(shardId) && !received.containsKey(rangeId)) {
        ownershipChanges++;
        return held.withoutOwner();
      }
      return held;
    });
    ToLongFunction<RankingKey> covered = covered(selected, response);
    List<String> errors = new ArrayList<>();
    received.forEach((rangeId, collected) -> {
      try {
        accept(shardId, rangeId, requestedById.get(rangeId), covered, collected);
      } catch (IllegalArgumentException corrupt) {
        ranges.remove(rangeId);
        ownershipChanges++;
        errors.add("range " + rangeId + ": " + corrupt.getMessage());
      }
    });
    changes++;
    return errors;
  }

  private static ToLongFunction<RankingKey> covered(
      Set<RankingKey> selected, CollectTopKResponse response) {
    boolean selective = response.getSelective();
    Set<Long> uids = Set.copyOf(response.getCovered().getUidsList());
    Map<Long, Long> revisions = response.getCovered().getMetricsRevisionsMap();
    return key ->
        (!selective || selected.contains(key)) && uids.contains(key.namespaceUid())
            ? revisions.getOrDefault(key.namespaceUid(), 0L)
            : RangePublication.NOT_COVERED;
  }

  private void accept(
      String shardId,
      int rangeId,
      @Nullable RangeVersion requested,
      ToLongFunction<RankingKey> covered,
      CollectedRange collected) {
    long epoch = collected.getVersion().getEpoch();
    RangePublication held = ranges.get(rangeId);
    if (rangeId >= topology.rangeCount()
        || epoch < topology.epoch(rangeId)
        || (held != null && held.epoch() > epoch)) {
      return;
    }
    long now = nanoClock.getAsLong();
    boolean isDelta =
        requested != null && requested.getEpoch() == epoch && !collected.getReplacesKnown();
    if (isDelta && (held == null || !held.version().equals(requested))) {
      // The base of this delta was dropped in the meantime. The next response will be full.
      return;
    }
    ranges.put(
        rangeId,
        isDelta && held != null
            ? held.changed(collected, covered, now)
            : RangePublication.complete(shardId, collected, covered, now));
    if (held == null || held.epoch() != epoch) {
      ownershipChanges++;
    }
  }

  /** Returns the ranges' publications for a window that was open when they were published. */
  OpenWindow read(WindowKey window) {
    // Read before the ranges, because writers increment it after they change them.
    long changesBefore = changes;
    List<RangePart> parts = new ArrayList<>();
    long[] confirmedAt = {nanoClock.getAsLong()};
    RankingKey key = RankingKey.of(window);
    long[] revision = {0};
    Coverage coverage =
        forEachUsable((rangeId, held) -> {
          parts.add(held.part(window));
          long own = held.covered().applyAsLong(key);
          revision[0] =
              parts.size() == 1 || own == revision[0] ? own : RangePublication.NOT_COVERED;
          if (held.confirmedAtNanos() - confirmedAt[0] < 0) {
            confirmedAt[0] = held.confirmedAtNanos();
          }
        });
    return new OpenWindow(
        parts, coverage, revision[0], changesBefore, confirmedAt[0] + MAX_AGE.toNanos());
  }

  /** Whether a read is still valid: nothing has changed, and none of its parts has expired. */
  boolean isCurrent(OpenWindow read) {
    return read.changes() == changes && remainingNanos(read) >= 0;
  }

  long remainingNanos(OpenWindow read) {
    return read.validUntilNanos() - nanoClock.getAsLong();
  }

  /** Returns the windows that appear in any publication. */
  Set<WindowKey> windows() {
    Set<WindowKey> windows = new HashSet<>();
    ranges.values().forEach(held -> windows.addAll(held.rankings().keySet()));
    return windows;
  }

  public Coverage coverage() {
    return forEachUsable((rangeId, held) -> {});
  }

  /**
   * Returns the number of corrections to a metric's final windows, summed over the held ranges;
   * empty if this ranking of the metric is not collected.
   */
  public OptionalLong lateCorrections(RankingKey ranking) {
    Metric key = new Metric(ranking.namespaceUid(), ranking.metric());
    long sum = 0;
    for (RangePublication held : ranges.values()) {
      if (!held.covers(ranking)) {
        return OptionalLong.empty();
      }
      sum += held.lateCorrections().getOrDefault(key, 0L);
    }
    return OptionalLong.of(sum);
  }

  /** Whether every held range publishes a ranking. */
  public boolean covers(RankingKey ranking) {
    return ranges.values().stream().allMatch(held -> held.covers(ranking));
  }

  /** Increases with every ownership change, which can invalidate cached results. */
  public long ownershipChanges() {
    return ownershipChanges;
  }

  /** Returns the last observed topology. */
  public TopologySnapshot topology() {
    return topology;
  }

  private Coverage forEachUsable(RangeVisitor consumer) {
    TopologySnapshot now = topology;
    long nowNanos = nanoClock.getAsLong();
    int included = 0;
    long asOf = Long.MAX_VALUE;
    for (Map.Entry<Integer, RangePublication> entry : ranges.entrySet()) {
      RangePublication held = entry.getValue();
      if (nowNanos - held.confirmedAtNanos() <= MAX_AGE.toNanos()) {
        included++;
        asOf = Math.min(asOf, held.publishedAtMillis());
        consumer.accept(entry.getKey(), held);
      }
    }
    return new Coverage(now.rangeCount(), included, asOf);
  }

  private interface RangeVisitor {
    void accept(int rangeId, RangePublication held);
  }
}
