package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.tallyring.aggregator.query.RankingPages.Page;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.ResultTree;
import org.tallyring.rpc.call.Blocking;

/**
 * Reads the rows of a query whose time is resolved, and those of the period that it is compared
 * with. Scans that do not depend on each other run concurrently.
 */
record QueryRows(QueryPlan plan, QueryScans scans, PageCursor cursor) {

  /** Whether {@link #present} has all the rows. */
  boolean areHot(TimedScan time) {
    return time.earlier() == null
        && !isOverall()
        && !isPaged()
        && plan.request().getWithin().isEmpty();
  }

  private boolean isOverall() {
    return plan.request().getTopOverall() && plan.scan().getRankKeys() && !plan.isOneRanking();
  }

  private boolean isPaged() {
    return cursor.getPinId() != 0 && !RequestChecks.hasRanks(plan.request());
  }

  /** Starts to read the ranks or the top keys of a query without pages. */
  CompletableFuture<PeriodResult> present(TimedScan time) {
    if (!RequestChecks.hasRanks(plan.request())) {
      return new TopRows(plan, scans).of(time);
    }
    RankLookup ranks = new RankLookup(plan, scans);
    return ranks.in(time, ranks.values(time), plan.request().getNeighbors());
  }

  /** Blocks for the rows of any query. */
  QueryResponse tree(TimedScan time) {
    if (isOverall()) {
      return new OverallTop(plan, scans).response(time);
    }
    return RequestChecks.hasRanks(plan.request()) ? ranks(time) : top(time);
  }

  private QueryResponse top(TimedScan time) {
    TimedScan earlier = time.earlier();
    EarlierRanks compared = new EarlierRanks(plan, scans);
    var leaders = earlier == null ? null : Blocking.fork(() -> compared.leaders(earlier));
    Page page =
        isPaged()
            ? new RankingPages(plan, scans, cursor).read(time)
            : new Page(await(present(time)), cursor);
    return ResultTree.build(
        plan,
        page.result(),
        leaders == null ? null : compared.of(await(leaders), page.result()),
        page.cursor());
  }

  private QueryResponse ranks(TimedScan time) {
    RankLookup ranks = new RankLookup(plan, scans);
    CompletableFuture<ScanResponse> values = ranks.values(time);
    var present = ranks.in(time, values, plan.request().getNeighbors());
    TimedScan earlier = time.earlier();
    var compared = earlier == null ? null : ranks.in(earlier, ranks.values(earlier), 0);
    Supplier<QueryResponse> overall =
        () ->
            ResultTree.build(
                plan, await(present), compared == null ? null : await(compared), cursor);
    return plan.request().getWithin().isEmpty()
        ? overall.get()
        : new KeyDetails(plan, scans).withBadges(overall, time, values);
  }
}
