package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.limit.Limits;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.OmittedTies;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.TopValues;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ScanLimits;

/** Reads the top keys or label values of a query without pages. */
record TopRows(QueryPlan plan, QueryScans scans) {

  /** Enough for about 25 million values. */
  private static final int MAX_VALUE_PARTS = 256;

  CompletableFuture<PeriodResult> of(TimedScan time) {
    ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(time.scan());
    if (time.scan().getRankKeys()) {
      int k = OmittedTies.rowsToRead(plan);
      // A long ranking contains every shorter one, so few sizes need to be cached.
      // The filtered rankings of one view are many, and each is cheap.
      request
          .getRowsBuilder()
          .setK(
              !plan.isOneRanking() || Scan.filtersMaintainable(time.scan())
                  ? k
                  : k <= 10 ? 10 : k <= 100 ? 100 : Math.max(k, Limits.RANKED_KEYS));
    }
    return scans
        .scan(time, request)
        .exceptionallyCompose(failure ->
            TopValues.suffice(plan) && ScanLimits.hasTooManyGroups(failure)
                ? scans.blocking(() -> scanInParts(time))
                : CompletableFuture.failedFuture(failure))
        .thenApply(found ->
            scans.result(
                time,
                found,
                KeyRows.top(plan, found.response(), plan.k(), PageCursor.getDefaultInstance())));
  }

  /** If an attribute has more values than a scan may return, scans one part of them at a time. */
  private ClusterScans.Result scanInParts(TimedScan time) {
    for (int parts = 4; ; parts *= 4) {
      try {
        return scanInParts(time, parts);
      } catch (RuntimeException failure) {
        if (!ScanLimits.hasTooManyGroups(failure) || parts >= MAX_VALUE_PARTS) {
          throw failure;
        }
      }
    }
  }

  private ClusterScans.Result scanInParts(TimedScan time, int parts) {
    ClusterScans.Result top = scanPart(time, 0, parts);
    for (int part = 1; part < parts; part++) {
      ClusterScans.Result next = scanPart(time, part, parts);
      top =
          new ClusterScans.Result(
              TopValues.add(plan, time, top.response(), next.response()), next.rangesTotal(), 0);
    }
    return top;
  }

  private ClusterScans.Result scanPart(TimedScan time, int part, int parts) {
    ScanPlan.Builder scan = time.scan().toBuilder().setValueParts(parts).setValuePart(part);
    ClusterScans.Result found = await(scans.scan(time, ScanRequest.newBuilder().setPlan(scan)));
    return new ClusterScans.Result(
        TopValues.top(plan, time, found.response()), found.rangesTotal(), 0);
  }
}
