package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimePlanner;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.plan.Timeline;
import org.tallyring.query.plan.TrendBaseline;
import org.tallyring.query.plan.TrendPlanner;
import org.tallyring.query.result.ResultTree;
import org.tallyring.query.result.UsualSeries;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.topology.window.KeptBuckets;

/**
 * Runs one query, for one choice of buckets: resolves its time, and assembles its result.
 *
 * <p>A ranking or a total of one scan, and a plain rank, are hot: a virtual thread would halve
 * their throughput. Every other query continues on one, and blocks for its scans.
 */
final class QueryRun {

  /** Computes the expected counts of series, on at most one thread per core. */
  private static final Executor USUAL_SERIES = usualSeriesThreads();

  /** The time of a query, and what it was resolved from. */
  record Time(Timeline timeline, TimedScan scan) {}

  private final QueryPlan plan;
  private final QueryScans scans;
  private final long nowMillis;
  private final PageCursor cursor;

  QueryRun(QueryScans scans, PageCursor cursor) {
    this.plan = scans.plan();
    this.scans = scans;
    this.nowMillis = scans.nowMillis();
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

  CompletableFuture<Time> time(KeptBuckets kept) {
    Supplier<Time> resolve =
        () -> {
          Timeline timeline = findTimeline(kept);
          return new Time(timeline, resolveTime(timeline));
        };
    return TimePlanner.needsExtent(plan) || plan.request().hasTrend()
        ? scans.blocking(resolve)
        : CompletableFuture.completedFuture(resolve.get());
  }

  /** Finds what the query's time depends on, which may take a scan. */
  private Timeline findTimeline(KeptBuckets kept) {
    if (!TimePlanner.needsExtent(plan)) {
      return Timeline.of(plan, nowMillis, kept, Optional.empty());
    }
    ScanResponse found = scans.checked(await(scans.extent(List.of()))).response();
    return Timeline.of(
        plan, nowMillis, kept, Optional.of(Extent.of(found, plan.width(), nowMillis)));
  }

  /** Resolves the query's time. A trend first learns what is usual, from scans that stay cached. */
  private TimedScan resolveTime(Timeline timeline) {
    if (!plan.request().hasTrend()) {
      return TimePlanner.plan(plan, timeline);
    }
    TrendPlanner trend = new TrendPlanner(plan, timeline);
    RowSelection none = RowSelection.getDefaultInstance();
    TrendBaseline baseline = trend.baseline(read(trend.totalsScan(), none));
    var shares = Blocking.fork(() -> read(baseline.shareScan(), none));
    ScanResponse sample = read(Optional.of(baseline.sampleScan()), TrendBaseline.sampledRows());
    return baseline.plan(sample, await(shares));
  }

  private ScanResponse read(Optional<TimedScan> time, RowSelection rows) {
    if (time.isEmpty()) {
      return ScanResponse.getDefaultInstance();
    }
    ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(time.get().scan()).setRows(rows);
    return scans.checked(await(scans.scan(time.get(), request))).response();
  }

  CompletableFuture<QueryResponse> response(Time time) {
    QueryRequest request = plan.request();
    QueryRows rows = new QueryRows(plan, scans, cursor);
    if (request.getShowCount() == 0
        && !request.hasTrend()
        && !RequestChecks.hasExpected(request)
        && rows.areHot(time.scan())) {
      return rows.present(time.scan())
          .thenApply(result -> ResultTree.build(plan, result, null, cursor));
    }
    return scans.blocking(
        () -> new KeyDetails(plan, scans).withShown(counts(time.timeline(), time.scan())));
  }

  private QueryResponse counts(Timeline timeline, TimedScan time) {
    if (plan.request().hasTrend()) {
      QueryPlan scored = plan.scoredBy(time.scan().getScoring());
      QueryScans ofScore = new QueryScans(scored, scans.cache(), nowMillis, scans.abandoned());
      return new QueryRows(scored, ofScore, cursor).tree(time);
    }
    QueryRows rows = new QueryRows(plan, scans, cursor);
    if (!RequestChecks.hasExpected(plan.request())) {
      return rows.tree(time);
    }
    UsualSeries usual = new UsualSeries(plan, timeline, time);
    Optional<TimedScan> earlier = usual.historyScan();
    var reading = Blocking.fork(() -> read(earlier, RowSelection.getDefaultInstance()));
    QueryResponse series = rows.tree(time);
    ScanResponse history = await(reading);
    int ranges = series.getLabel().getRangesTotal();
    if (series.getLabel().getRangesIncluded() == ranges
        && (earlier.isEmpty() || history.getRangesCount() == ranges)) {
      // A year of hours would occupy a carrier thread for too long.
      return await(CompletableFuture.supplyAsync(() -> usual.addTo(series, history), USUAL_SERIES));
    }
    if (plan.request().hasAnomalies()) {
      throw QueryScans.incomplete(
          "some ranges are unavailable, which would look like a drop; retry");
    }
    return UsualSeries.incomplete(series);
  }
}
