package org.tallyring.aggregator.query;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.tallyring.aggregator.query.RankingPages.Page;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimePlanner;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.plan.Timeline;
import org.tallyring.query.plan.TrendBaseline;
import org.tallyring.query.plan.TrendPlanner;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.ResultTree;
import org.tallyring.query.result.UsualSeries;
import org.tallyring.topology.window.KeptBuckets;

/** Runs one query, for one choice of buckets: resolves its time, and assembles its result. */
final class QueryRun {

  /** Computes the expected counts of series, on at most one thread per core. */
  private static final Executor USUAL_SERIES = usualSeriesThreads();

  private final QueryPlan plan;
  private final QueryScans scans;
  private final long nowMillis;
  private final PageCursor cursor;

  QueryRun(
      QueryPlan plan,
      CachedScans scans,
      long nowMillis,
      PageCursor cursor,
      CompletableFuture<?> abandoned) {
    this.plan = plan;
    this.scans = new QueryScans(plan, scans, nowMillis, abandoned);
    this.nowMillis = nowMillis;
    this.cursor = cursor;
  }

  private static Executor usualSeriesThreads() {
    int cores = Runtime.getRuntime().availableProcessors();
    ThreadFactory threads = Thread.ofPlatform().name("usual-series-", 0).daemon().factory();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            cores, cores, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Finds what the query's time depends on, which may take a scan. */
  CompletableFuture<Timeline> timeline(KeptBuckets kept) {
    if (!TimePlanner.needsExtent(plan)) {
      return CompletableFuture.completedFuture(
          Timeline.of(plan, nowMillis, kept, Optional.empty()));
    }
    return scans
        .extent(List.of())
        .thenApply(found ->
            Timeline.of(
                plan,
                nowMillis,
                kept,
                Optional.of(Extent.of(scans.checked(found).response(), plan.width(), nowMillis))));
  }

  /** Resolves the query's time. A trend first learns what is usual, from scans that stay cached. */
  CompletableFuture<TimedScan> time(Timeline timeline) {
    if (!plan.request().hasTrend()) {
      return CompletableFuture.completedFuture(TimePlanner.plan(plan, timeline));
    }
    TrendPlanner trend = new TrendPlanner(plan, timeline);
    RowSelection none = RowSelection.getDefaultInstance();
    return read(trend.totalsScan(), none)
        .thenApply(trend::baseline)
        .thenCompose(baseline ->
            read(Optional.of(baseline.sampleScan()), TrendBaseline.sampledRows())
                .thenCombine(read(baseline.shareScan(), none), baseline::plan));
  }

  private CompletableFuture<ScanResponse> read(Optional<TimedScan> time, RowSelection rows) {
    return time.map(each ->
            scans
                .scan(each, ScanRequest.newBuilder().setPlan(each.scan()).setRows(rows))
                .thenApply(found -> scans.checked(found).response()))
        .orElseGet(() -> CompletableFuture.completedFuture(ScanResponse.getDefaultInstance()));
  }

  CompletableFuture<QueryResponse> response(Timeline timeline, TimedScan time) {
    return counts(timeline, time).thenCompose(new KeyDetails(plan, scans)::withShown);
  }

  private CompletableFuture<QueryResponse> counts(Timeline timeline, TimedScan time) {
    if (plan.request().hasTrend()) {
      return new QueryRun(
              plan.scoredBy(time.scan().getScoring()),
              scans.cache(),
              nowMillis,
              cursor,
              scans.abandoned())
          .tree(time);
    }
    if (!RequestChecks.hasExpected(plan.request())) {
      return tree(time);
    }
    UsualSeries usual = new UsualSeries(plan, timeline, time);
    Optional<TimedScan> earlier = usual.historyScan();
    // A year of hours would block the thread that delivers the scans.
    return tree(time)
        .thenCombineAsync(
            read(earlier, RowSelection.getDefaultInstance()),
            (series, history) -> {
              int ranges = series.getLabel().getRangesTotal();
              if (series.getLabel().getRangesIncluded() == ranges
                  && (earlier.isEmpty() || history.getRangesCount() == ranges)) {
                return usual.addTo(series, history);
              }
              if (plan.request().hasAnomalies()) {
                throw QueryScans.incomplete(
                    "some ranges are unavailable, which would look like a drop; retry");
              }
              return UsualSeries.incomplete(series);
            },
            USUAL_SERIES);
  }

  private CompletableFuture<QueryResponse> tree(TimedScan time) {
    if (plan.request().getTopOverall() && plan.scan().getRankKeys() && !plan.isOneRanking()) {
      return new OverallTop(plan, scans).response(time);
    }
    if (!RequestChecks.hasRanks(plan.request())) {
      CompletableFuture<Page> top = new RankingPages(plan, scans, cursor).top(time);
      return tree(
          top,
          time,
          earlier -> new EarlierRanks(plan, scans).of(earlier, top.thenApply(Page::result)));
    }
    RankLookup ranks = new RankLookup(plan, scans);
    CompletableFuture<ScanResponse> values = ranks.values(time);
    CompletableFuture<QueryResponse> response =
        tree(
            ranks
                .in(time, values, plan.request().getNeighbors())
                .thenApply(result -> new Page(result, cursor)),
            time,
            earlier -> ranks.in(earlier, ranks.values(earlier), 0));
    return new KeyDetails(plan, scans).withBadges(response, time, values);
  }

  private CompletableFuture<QueryResponse> tree(
      CompletableFuture<Page> present,
      TimedScan time,
      Function<TimedScan, CompletableFuture<PeriodResult>> before) {
    TimedScan earlier = time.earlier();
    if (earlier == null) {
      return present.thenApply(page -> ResultTree.build(plan, page.result(), null, page.cursor()));
    }
    return present.thenCombine(
        before.apply(earlier),
        (page, compared) -> ResultTree.build(plan, page.result(), compared, page.cursor()));
  }
}
