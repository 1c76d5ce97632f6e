package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.ByteString;
import java.util.List;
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
import org.tallyring.rpc.call.Blocking;

/**
 * Finds the top keys of a query's whole time, and then reads those keys in each group of time.
 * Blocks.
 *
 * <p>A key without increments in a group has the count 0. It is omitted only if it has no value
 * there, or the denominator of a ratio is 0.
 */
record OverallTop(QueryPlan plan, QueryScans scans) {

  QueryResponse response(TimedScan time) {
    ScanRequest.Builder whole =
        ScanRequest.newBuilder()
            .setPlan(time.scan().toBuilder().clearSlices())
            .setRows(RowSelection.newBuilder().setK(OmittedTies.rowsToRead(plan)));
    ClusterScans.Result top = await(scans.scan(time, whole));
    scans.requireAnyRange(top);
    TimedScan earlier = time.earlier();
    var compared = earlier == null ? null : Blocking.fork(() -> lines(earlier, top.response()));
    QueryResponse response =
        ResultTree.build(
            plan,
            lines(time, top.response()),
            compared == null ? null : await(compared),
            PageCursor.getDefaultInstance());
    boolean omitted = OmittedTies.exist(plan, top.response().getGroups(0).getRowsList());
    return response.toBuilder()
        .setTotal(response.getTotal().toBuilder().setTiesOmitted(omitted))
        .build();
  }

  /**
   * The sums of all keys and the rows of the top keys. Conditions have only selected those keys.
   */
  private PeriodResult lines(TimedScan time, ScanResponse top) {
    List<ByteString> keys =
        top.getGroups(0).getRowsList().stream().limit(plan.k()).map(KeyRow::getKey).toList();
    ScanPlan steps = time.scan().toBuilder().clearConditions().build();
    // A line needs its points of 0 too, which heavy hitters do not know.
    ScanPlan withZeros = steps.toBuilder().setZeros(!plan.metric().hasHeavyHitters()).build();
    var sums =
        scans.scan(time, ScanRequest.newBuilder().setPlan(steps.toBuilder().setRankKeys(false)));
    ScanResponse rows =
        keys.isEmpty()
            ? ScanResponse.getDefaultInstance()
            : await(scans.lookUp(time.withScan(withZeros, time.endMillis()), keys));
    return scans.result(
        time,
        noMoreCompleteThan(top, await(sums)),
        KeyRows.top(plan, rows, plan.k(), PageCursor.getDefaultInstance()));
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
