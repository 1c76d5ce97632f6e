package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.OmittedTies;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.ResultTree;

/**
 * Finds the top keys of a query's whole time, and then reads those keys in each group of time.
 *
 * <p>A key without increments in a group has the count 0. It is omitted only if it has no value
 * there, or the denominator of a ratio is 0.
 */
record OverallTop(QueryPlan plan, QueryScans scans) {

  CompletableFuture<QueryResponse> response(TimedScan time) {
    ScanRequest.Builder whole =
        ScanRequest.newBuilder()
            .setPlan(time.scan().toBuilder().clearSlices())
            .setRows(RowSelection.newBuilder().setK(OmittedTies.rowsToRead(plan)));
    PageCursor none = PageCursor.getDefaultInstance();
    TimedScan earlier = time.earlier();
    return scans
        .scan(time, whole)
        .thenCompose(top -> {
          scans.requireAnyRange(top);
          CompletableFuture<PeriodResult> present = lines(time, top.response());
          CompletableFuture<QueryResponse> tree =
              earlier == null
                  ? present.thenApply(lines -> ResultTree.build(plan, lines, null, none))
                  : present.thenCombine(
                      lines(earlier, top.response()),
                      (lines, compared) -> ResultTree.build(plan, lines, compared, none));
          boolean omitted = OmittedTies.exist(plan, top.response().getGroups(0).getRowsList());
          return tree.thenApply(response ->
              response.toBuilder()
                  .setTotal(response.getTotal().toBuilder().setTiesOmitted(omitted))
                  .build());
        });
  }

  /**
   * The sums of all keys and the rows of the top keys. Conditions have only selected those keys.
   */
  private CompletableFuture<PeriodResult> lines(TimedScan time, ScanResponse top) {
    List<ByteString> keys =
        top.getGroups(0).getRowsList().stream().limit(plan.k()).map(KeyRow::getKey).toList();
    ScanPlan steps = time.scan().toBuilder().clearConditions().build();
    // A line needs its points of 0 too, which heavy hitters do not know.
    ScanPlan withZeros = steps.toBuilder().setZeros(!plan.metric().hasHeavyHitters()).build();
    CompletableFuture<ScanResponse> rows =
        keys.isEmpty()
            ? CompletableFuture.completedFuture(ScanResponse.getDefaultInstance())
            : scans.lookUp(time.withScan(withZeros, time.endMillis()), keys);
    return scans
        .scan(time, ScanRequest.newBuilder().setPlan(steps.toBuilder().setRankKeys(false)))
        .thenCombine(
            rows,
            (sums, found) ->
                scans.result(
                    time,
                    noMoreCompleteThan(top, sums),
                    KeyRows.top(plan, found, plan.k(), PageCursor.getDefaultInstance())));
  }

  /** A range that the first round lacked may hold a top key. */
  private static ClusterScans.Result noMoreCompleteThan(
      ScanResponse top, ClusterScans.Result sums) {
    return top.getRangesCount() >= sums.response().getRangesCount()
        ? sums
        : new ClusterScans.Result(
            sums.response().toBuilder().clearRanges().addAllRanges(top.getRangesList()).build(),
            sums.rangesTotal(),
            sums.pinId());
  }
}
