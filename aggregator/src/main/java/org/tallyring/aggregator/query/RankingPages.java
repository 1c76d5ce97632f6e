package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;

/**
 * Reads the page of keys or label values that the cursor or the offset of a query selects. Blocks.
 */
record RankingPages(QueryPlan plan, QueryScans scans, PageCursor cursor) {

  /** A period's result, and the cursor that continues it. */
  record Page(PeriodResult result, PageCursor cursor) {}

  Page read(TimedScan time) {
    if (!plan.isOneRanking()) {
      // Shards return all label values, of which the result then takes a page.
      return page(time, cursor, 0);
    }
    return cursor.hasLast() || plan.request().getOffset() == 0
        ? page(time, cursor, plan.k())
        : pageAtOffset(time);
  }

  /**
   * Later pages read the rankings that the first one pinned, so that no row is missed or returned
   * twice.
   */
  private Page page(TimedScan time, PageCursor after, int k) {
    RowSelection.Builder rows = RowSelection.newBuilder().setK(k);
    ClusterScans.Result found =
        after.hasLast()
            ? scanPinned(time, after, rows.setAfter(after.getLast()).build())
            : await(
                scans.scan(
                    time,
                    ScanRequest.newBuilder()
                        .setPlan(time.scan())
                        .setPinId(after.getPinId())
                        .setRows(rows)));
    BitSet missing = new BitSet();
    missing.set(0, scans.cache().rangeCount());
    found.response().getRangesList().forEach(range -> missing.clear(range.getRangeId()));
    PeriodResult result = scans.result(time, found, KeyRows.top(plan, found.response(), k, after));
    return new Page(
        new PeriodResult(
            time,
            result.scan(),
            result.keyRows(),
            plan.request().getKeysCount() > 0 ? found.rangesTotal() : scans.cache().rangeCount()),
        after.toBuilder()
            .setPinId(found.pinId())
            .setMissingRanges(ByteString.copyFrom(missing.toByteArray()))
            .build());
  }

  /** Drops the first rows of a first page. */
  private static Page withoutFirst(int rows, Page page) {
    PeriodResult all = page.result();
    ScanGroup root = all.scan().getGroups(0);
    List<QueryRow> ranked = all.keyRows().getOrDefault(root.getId(), List.of());
    int dropped = Math.min(rows, ranked.size());
    ScanGroup rest =
        root.toBuilder()
            .clearRows()
            .addAllRows(root.getRowsList().subList(dropped, ranked.size()))
            .build();
    return new Page(
        new PeriodResult(
            all.time(),
            all.scan().toBuilder().setGroups(0, rest).build(),
            Map.of(root.getId(), ranked.subList(dropped, ranked.size())),
            all.rangesTotal()),
        page.cursor().toBuilder().setRows(dropped).build());
  }

  /**
   * A page near the top takes one round, and no sorted ranking. For any other, pins the rankings
   * with an empty page, and then finds the row before the offset in them.
   */
  private Page pageAtOffset(TimedScan time) {
    if (plan.request().getOffset() <= Limits.RANKED_KEYS - plan.k()) {
      int offset = (int) plan.request().getOffset();
      return withoutFirst(offset, page(time, cursor, offset + plan.k()));
    }
    Page empty = page(time, cursor, 0);
    ScanResponse pinned = empty.result().scan();
    if (pinned.getGroups(0).getKeys() <= plan.request().getOffset()) {
      return empty;
    }
    OffsetSearch search =
        new OffsetSearch(
            plan,
            pinned.getRangesCount(),
            rows -> scanPinned(time, empty.cursor(), rows).response().getGroups(0));
    return page(time, search.from(empty.cursor()), plan.k());
  }

  private ClusterScans.Result scanPinned(TimedScan time, PageCursor pinned, RowSelection rows) {
    BitSet missing = BitSet.valueOf(pinned.getMissingRanges().toByteArray());
    List<Integer> ranges =
        IntStream.range(0, scans.cache().rangeCount())
            .filter(range -> !missing.get(range))
            .boxed()
            .toList();
    ClusterScans.Result found =
        await(
            scans.scan(
                time,
                ScanRequest.newBuilder()
                    .setPlan(time.scan())
                    .setPinId(pinned.getPinId())
                    .setPinned(true)
                    .addAllRanges(ranges)
                    .setRows(rows)));
    if (!found.isComplete()) {
      throw missingRanges(ranges, found);
    }
    return found;
  }

  /**
   * The error of a page that lacks ranges. The cursor has expired if a shard serves a missing range
   * without its pinned ranking. Otherwise the error is retryable, because the shard may come back.
   */
  private RuntimeException missingRanges(List<Integer> wanted, ClusterScans.Result found) {
    Set<Integer> missing = new TreeSet<>(wanted);
    found.response().getRangesList().forEach(range -> missing.remove(range.getRangeId()));
    return await(scans.extent(missing)).response().getRangesCount() > 0
        ? cursorExpired()
        : QueryScans.incomplete("a range of the first page is unavailable; retry");
  }

  static RuntimeException cursorExpired() {
    return Errors.of(
        Status.Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_CURSOR_EXPIRED,
        "page_token: expired, because it was unused for a minute or a shard no longer has the ranking; restart from the first page");
  }
}
