package org.tallyring.aggregator.query;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.tallyring.aggregator.collect.Coverage;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.merge.MergedTopK;
import org.tallyring.aggregator.merge.Quality;
import org.tallyring.aggregator.merge.RankedCounts;
import org.tallyring.proto.internal.v1.Interval;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.OmittedTies;
import org.tallyring.query.result.ResultTree;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/**
 * Serves the plain top keys or total of an open window from the rankings that are already collected
 * and merged, without a scan. Thread-safe.
 */
final class OpenWindowPlan {

  private record Shape(int k, boolean equalTies, boolean tiesOmitted) {}

  /** Further shapes of a ranking are built for each query. */
  private static final int MAX_SHAPES = 8;

  private final OpenRankings rankings;

  /**
   * The rows built for each ranking. Between two collections, most readers request the same rows.
   */
  private final Cache<MergedTopK, Map<Shape, QueryRow>> roots =
      Caffeine.newBuilder().weakKeys().maximumSize(64).executor(Runnable::run).build();

  OpenWindowPlan(OpenRankings rankings) {
    this.rankings = rankings;
  }

  /** Whether a collected ranking can serve the query, provided that its window is open. */
  static boolean isPlain(QueryPlan plan) {
    return !Values.areKeptBy(plan.metric())
        && !plan.metric().getSampled()
        && DirectLookups.isPlain(plan.request().toBuilder().clearRankKeys().clearK().clearTies());
  }

  /**
   * The result of a query; empty if it needs a scan.
   *
   * @param onResult gets the {@linkplain OpenRankings#remainingNanos remaining time} of its ranking
   */
  Optional<QueryResponse> result(QueryPlan plan, TimedScan time, Consumer<LongSupplier> onResult) {
    if (time.state() != Resolved.State.OPEN || !isPlain(plan)) {
      return Optional.empty();
    }
    Interval interval = time.scan().getPeriod().getAdded(0);
    WindowLevel level = Windows.level(interval.getBucket()).orElseThrow();
    // Only buckets are published, and a sliding window keeps hits instead.
    if (plan.metric().hasSlidingWindow() && level != WindowLevel.ALL) {
      return Optional.empty();
    }
    WindowKey window =
        new WindowKey(
            plan.namespace().getUid(), plan.metric().getName(), level, interval.getStartMillis());
    OpenRankings.Open open = rankings.read(window);
    if (open.metricsRevision() != Namespaces.metricsRevision(plan.namespace())
        || open.coverage().isEmpty()) {
      return Optional.empty();
    }
    MergedTopK merged = open.topK();
    OptionalLong total =
        plan.metric().hasDistinct() || plan.metric().hasHeavyHitters()
            ? OptionalLong.empty()
            : merged.total();
    int rows = OmittedTies.rowsToRead(plan);
    // A collected ranking is truncated at the largest k, so it lacks the row after that.
    if (plan.isOneRanking() ? rows > Limits.RANKED_KEYS || !merged.holds(rows) : total.isEmpty()) {
      return Optional.empty();
    }
    RankedCounts ranking = merged.ranking();
    Shape shape =
        plan.isOneRanking()
            ? new Shape(
                plan.k(),
                plan.hasEqualTies(),
                OmittedTies.exist(plan, ranking.size(), ranking::count))
            : new Shape(0, false, false);
    Map<Shape, QueryRow> built = roots.get(merged, added -> new ConcurrentHashMap<>());
    QueryRow root = built.get(shape);
    if (root == null) {
      // Concurrent readers must get the same object, which makes their results cheap to compare.
      root =
          built.size() < MAX_SHAPES
              ? built.computeIfAbsent(shape, added -> root(ranking, total, shape))
              : root(ranking, total, shape);
    }
    QueryResponse.Builder response = ResultTree.header(plan, label(time, open)).setTotal(root);
    total.ifPresent(response::setTotalCount);
    onResult.accept(() -> rankings.remainingNanos(window, open));
    return Optional.of(response.build());
  }

  private static QueryRow root(RankedCounts ranking, OptionalLong total, Shape shape) {
    QueryRow.Builder root = QueryRow.newBuilder().setTiesOmitted(shape.tiesOmitted());
    total.ifPresent(root::setCount);
    long rank = 0;
    for (int i = 0; i < Math.min(shape.k(), ranking.size()); i++) {
      rank = shape.equalTies() && i > 0 && ranking.count(i) == ranking.count(i - 1) ? rank : i + 1;
      root.addRows(
          QueryRow.newBuilder()
              .setKey(UnsafeByteOperations.unsafeWrap(ranking.key(i)))
              .setCount(ranking.count(i))
              .setRank(rank));
    }
    return root.build();
  }

  private static AnswerLabel label(TimedScan time, OpenRankings.Open open) {
    Coverage coverage = open.coverage();
    Quality quality = open.topK().ranking().quality();
    AnswerLabel.Builder label =
        time.label().toBuilder()
            .setAsOfTime(ProtoTimes.timestamp(coverage.asOfMillis()))
            .setRevision(open.topK().revision())
            .setExact(quality.isExact())
            .setMaxError(quality.maxError())
            .setStandardError(quality.standardError())
            .setRangesTotal(coverage.rangesTotal())
            .setRangesIncluded(open.topK().rangesIncluded());
    quality.sinceMillis().ifPresent(since -> label.setSinceTime(ProtoTimes.timestamp(since)));
    return label.build();
  }
}
