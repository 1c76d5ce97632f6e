package org.tallyring.aggregator.query;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.cache.ScanCache;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.scan.Scan;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowLevel;

/** Decides where a scan runs, and for how long its result is reused. Thread-safe. */
final class CachedScans {

  /** Totals and breakdowns are as fresh as collected rankings. */
  private static final Duration GROUPS_LIFETIME = Duration.ofMillis(250);

  private static final Duration RANKING_LIFETIME = Duration.ofSeconds(1);
  private static final Duration FINAL_LIFETIME = Duration.ofHours(1);

  /**
   * An increment accepted just before its window closes is not a late correction, but may still be
   * in flight when the window becomes final here. This margin exceeds that delay and clock skew.
   */
  private static final long SETTLING_MILLIS = 5_000;

  private final InstantSource clock;
  private final ClusterScans scans;
  private final ScanCache cache;
  private final CollectedRankings collected;
  private long latestMillis;
  private long returns;

  CachedScans(
      InstantSource clock, ClusterScans scans, ScanCache cache, CollectedRankings collected) {
    this.clock = clock;
    this.scans = scans;
    this.cache = cache;
    this.collected = collected;
  }

  private boolean isCollected(QueryPlan plan) {
    return Arrays.stream(WindowLevel.values())
        .filter(WindowLevel::isWindow)
        .allMatch(level ->
            collected.covers(
                new RankingKey(plan.namespace().getUid(), plan.metric().getName(), level)));
  }

  /** Counts how often time has returned. A window that was final before that is open again. */
  private synchronized long returns() {
    // A query's own time is that of its start, which may be long ago.
    long nowMillis = clock.millis();
    returns += latestMillis - nowMillis > SETTLING_MILLIS ? 1 : 0;
    latestMillis = nowMillis;
    return returns;
  }

  int rangeCount() {
    return collected.topology().rangeCount();
  }

  /**
   * Runs a scan. Scans for named keys, ranks and pages are never cached, so that a count includes
   * every write acknowledged before the request.
   *
   * @param endMillis the end of the last bucket that is read
   * @return fails with {@link ExpiredBucketsException} if a range lacks buckets
   */
  CompletableFuture<ClusterScans.Result> run(
      QueryPlan plan,
      ScanRequest.Builder request,
      long endMillis,
      long nowMillis,
      CompletableFuture<?> abandoned) {
    NamespaceDefinition namespace = plan.namespace();
    KeyHash hash = new KeyHash(namespace.getName());
    RangeTable table = new RangeTable(rangeCount());
    if (!request.getPinned()) {
      request.addAllRanges(
          request.getPlan().getKeysList().stream()
              .map(key -> table.rangeOf(hash.hash(key.toByteArray())))
              .distinct()
              .toList());
    }

    boolean settled =
        endMillis <= nowMillis - Namespaces.latenessMillis(namespace) - SETTLING_MILLIS;
    boolean cached =
        !RequestChecks.isPaged(plan.request())
            && !RequestChecks.hasRanks(plan.request())
            && plan.request().getKeysCount() == 0
            && request.getPlan().getShownCount() == 0;
    // Many such queries share one maintained ranking, which they must not refresh one by one.
    boolean ofSharedView = Scan.filtersMaintainable(request.getPlan());
    ScanRequest built =
        request
            .setNamespace(namespace.getName())
            .setNamespaceUid(namespace.getUid())
            .setMetricsRevision(Namespaces.metricsRevision(namespace))
            .setReuse(!cached || ofSharedView)
            .build();
    Duration lifetime =
        settled
            ? FINAL_LIFETIME
            : built.getPlan().getRankKeys() && !ofSharedView ? RANKING_LIFETIME : GROUPS_LIFETIME;
    if (endMillis > nowMillis && OpenWindowPlan.isPlain(plan) && !isCollected(plan)) {
      // The scan replaces a collection, and must be as fresh.
      lifetime = GROUPS_LIFETIME;
    }
    long corrections = 0;
    for (MetricDefinition metric : plan.metrics()) {
      RankingKey ranking = new RankingKey(namespace.getUid(), metric.getName(), WindowLevel.ALL);
      if (settled && cached) {
        // A metric's corrections are collected with its rankings.
        collected.demand().recordQuery(ranking);
      }
      OptionalLong known = collected.lateCorrections(ranking);
      if (settled && known.isEmpty()) {
        // No correction would invalidate the result.
        lifetime = GROUPS_LIFETIME;
      }
      corrections += known.orElse(0);
    }
    CompletableFuture<ClusterScans.Result> result =
        cached
            ? cache.get(
                new ScanCache.Key(
                    namespace.getUid(),
                    namespace.getRevision(),
                    built.toByteString(),
                    lifetime,
                    corrections,
                    collected.ownershipChanges() + returns()),
                abandoned,
                shared -> scans.run(built, shared))
            : scans.run(built, abandoned);
    return result.thenApply(found -> {
      if (found.response().getNotKeptCount() > 0) {
        throw new ExpiredBucketsException(Intervals.fromProto(found.response().getNotKeptList()));
      }
      return found;
    });
  }
}
