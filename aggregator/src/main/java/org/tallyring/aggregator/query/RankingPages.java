package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.OmittedTies;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.TopValues;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ScanLimits;

/**
 * Reads the top keys or label values of a query, or the page of them that its cursor or offset
 * selects.
 */
record RankingPages(QueryPlan plan, QueryScans scans, PageCursor cursor) {

  /** Enough for about 25 million values. */
  private static final int MAX_VALUE_PARTS = 256;

  /** A period's result, and the cursor that continues it. */
  record Page(PeriodResult result, PageCursor cursor) {}

  CompletableFuture<Page> top(TimedScan time) {
    ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(time.scan());
    if (plan.isOneRanking() && cursor.getPinId() != 0) {
      return cursor.hasLast() || plan.request().getOffset() == 0
          ? page(time, cursor, plan.k())
          : pageAtOffset(time);
    }
    if (cursor.getPinId() != 0) {
      // Shards return all label values, of which the result then takes a page.
      return page(time, cursor, 0);
    }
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
    CompletableFuture<ClusterScans.Result> whole = scans.scan(time, request);
    return (TopValues.suffice(plan) ? orInParts(whole, time, 4) : whole)
        .thenApply(found ->
            new Page(
                scans.result(
                    time,
                    found,
                    KeyRows.top(plan, found.response(), plan.k(), PageCursor.getDefaultInstance())),
                cursor));
  }

  /** If an attribute has more values than a scan may return, scans one part of them at a time. */
  private CompletableFuture<ClusterScans.Result> orInParts(
      CompletableFuture<ClusterScans.Result> attempt, TimedScan time, int parts) {
    return attempt.exceptionallyCompose(failure -> {
      if (!ScanLimits.hasTooManyGroups(failure) || parts > MAX_VALUE_PARTS) {
        return CompletableFuture.failedFuture(failure);
      }
      CompletableFuture<ClusterScans.Result> top = scanPart(time, 0, parts);
      for (int part = 1; part < parts; part++) {
        int next = part;
        top =
            top.thenCompose(earlier ->
                scanPart(time, next, parts)
                    .thenApply(found ->
                        new ClusterScans.Result(
                            TopValues.add(plan, time, earlier.response(), found.response()),
                            found.rangesTotal(),
                            0)));
      }
      return orInParts(top, time, 4 * parts);
    });
  }

  private CompletableFuture<ClusterScans.Result> scanPart(TimedScan time, int part, int parts) {
    ScanPlan.Builder scan = time.scan().toBuilder().setValueParts(parts).setValuePart(part);
    return scans
        .scan(time, ScanRequest.newBuilder().setPlan(scan))
        .thenApply(found ->
            new ClusterScans.Result(
                TopValues.top(plan, time, found.response()), found.rangesTotal(), 0));
  }

  /**
   * Later pages read the rankings that the first one pinned, so that no row is missed or returned
   * twice.
   */
  private CompletableFuture<Page> page(TimedScan time, PageCursor after, int k) {
    RowSelection.Builder rows = RowSelection.newBuilder().setK(k);
    return (after.hasLast()
            ? scanPinned(time, after, rows.setAfter(after.getLast()).build())
            : scans.scan(
                time,
                ScanRequest.newBuilder()
                    .setPlan(time.scan())
                    .setPinId(after.getPinId())
                    .setRows(rows)))
        .thenApply(found -> {
          BitSet missing = new BitSet();
          missing.set(0, scans.cache().rangeCount());
          found.response().getRangesList().forEach(range -> missing.clear(range.getRangeId()));
          PeriodResult result =
              scans.result(time, found, KeyRows.top(plan, found.response(), k, after));
          return new Page(
              new PeriodResult(
                  time,
                  result.scan(),
                  result.keyRows(),
                  plan.request().getKeysCount() > 0
                      ? found.rangesTotal()
                      : scans.cache().rangeCount()),
              after.toBuilder()
                  .setPinId(found.pinId())
                  .setMissingRanges(ByteString.copyFrom(missing.toByteArray()))
                  .build());
        });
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
  private CompletableFuture<Page> pageAtOffset(TimedScan time) {
    if (plan.request().getOffset() <= Limits.RANKED_KEYS - plan.k()) {
      int offset = (int) plan.request().getOffset();
      return page(time, cursor, offset + plan.k()).thenApply(page -> withoutFirst(offset, page));
    }
    return page(time, cursor, 0)
        .thenCompose(empty -> {
          ScanResponse pinned = empty.result().scan();
          if (pinned.getGroups(0).getKeys() <= plan.request().getOffset()) {
            return CompletableFuture.completedFuture(empty);
          }
          return new OffsetSearch(
                  plan,
                  pinned.getRangesCount(),
                  rows ->
                      scanPinned(time, empty.cursor(), rows)
                          .thenApply(found -> found.response().getGroups(0)))
              .from(empty.cursor())
              .thenCompose(before -> page(time, before, plan.k()));
        });
  }

  private CompletableFuture<ClusterScans.Result> scanPinned(
      TimedScan time, PageCursor pinned, RowSelection rows) {
    BitSet missing = BitSet.valueOf(pinned.getMissingRanges().toByteArray());
    List<Integer> ranges =
        IntStream.range(0, scans.cache().rangeCount())
            .filter(range -> !missing.get(range))
            .boxed()
            .toList();
    return scans
        .scan(
            time,
            ScanRequest.newBuilder()
                .setPlan(time.scan())
                .setPinId(pinned.getPinId())
                .setPinned(true)
                .addAllRanges(ranges)
                .setRows(rows))
        .thenCompose(found ->
            found.isComplete()
                ? CompletableFuture.completedFuture(found)
                : failPage(ranges, found));
  }

  /**
   * Fails a page that lacks ranges. The cursor has expired if a shard serves a missing range
   * without its pinned ranking. Otherwise the error is retryable, because the shard may come back.
   */
  private CompletableFuture<ClusterScans.Result> failPage(
      List<Integer> wanted, ClusterScans.Result found) {
    Set<Integer> missing = new TreeSet<>(wanted);
    found.response().getRangesList().forEach(range -> missing.remove(range.getRangeId()));
    return scans
        .extent(missing)
        .thenApply(served -> {
          throw served.response().getRangesCount() > 0
              ? cursorExpired()
              : QueryScans.incomplete("a range of the first page is unavailable; retry");
        });
  }

  static RuntimeException cursorExpired() {
    return Errors.of(
        Status.Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_CURSOR_EXPIRED,
        "page_token: expired, because it was unused for a minute or a shard no longer has the ranking; restart from the first page");
  }
}
