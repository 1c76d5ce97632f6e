package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimePlanner;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.plan.Timeline;
import org.tallyring.query.plan.TrendBaseline;
import org.tallyring.query.plan.TrendPlanner;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.ResultTree;
import org.tallyring.query.result.UsualSeries;
import org.tallyring.topology.window.KeptBuckets;

/** The scans of one query, for one choice of buckets. */
final class QueryRun {

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private final QueryPlan plan;
  private final CachedScans scans;
  private final long nowMillis;
  private final PageCursor cursor;
  private final CompletableFuture<?> abandoned;

  /** A period's result, and the cursor that continues it. */
  private record Page(PeriodResult result, PageCursor cursor) {}

  QueryRun(
      QueryPlan plan,
      CachedScans scans,
      long nowMillis,
      PageCursor cursor,
      CompletableFuture<?> abandoned) {
    this.plan = plan;
    this.scans = scans;
    this.nowMillis = nowMillis;
    this.cursor = cursor;
    this.abandoned = abandoned;
  }

  /** Finds what the query's time depends on, which may take a scan. */
  CompletableFuture<Timeline> timeline(KeptBuckets kept) {
    if (!TimePlanner.needsExtent(plan)) {
      return CompletableFuture.completedFuture(
          Timeline.of(plan, nowMillis, kept, Optional.empty()));
    }
    return scans
        .run(
            plan,
            ScanRequest.newBuilder().setPlan(Extent.scan(plan)),
            Long.MAX_VALUE,
            nowMillis,
            abandoned)
        .thenApply(
            found ->
                Timeline.of(
                    plan,
                    nowMillis,
                    kept,
                    Optional.of(Extent.of(checked(found), plan.width(), nowMillis))));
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
        .thenCompose(
            baseline ->
                read(Optional.of(baseline.sampleScan()), TrendBaseline.sampledRows())
                    .thenCombine(read(baseline.shareScan(), none), baseline::plan));
  }

  private CompletableFuture<ScanResponse> read(Optional<TimedScan> time, RowSelection rows) {
    return time.map(
            each ->
                scan(each, ScanRequest.newBuilder().setPlan(each.scan()).setRows(rows))
                    .thenApply(this::checked))
        .orElseGet(() -> CompletableFuture.completedFuture(ScanResponse.getDefaultInstance()));
  }

  private ScanResponse checked(ClusterScans.Result result) {
    requireAnyRange(result);
    if (plan.request().getRequireComplete() && !result.isComplete()) {
      throw incomplete("some ranges are unavailable; retry");
    }
    return result.response();
  }

  CompletableFuture<QueryResponse> response(Timeline timeline, TimedScan time) {
    if (plan.request().hasTrend()) {
      return new QueryRun(
              plan.scoredBy(time.scan().getScoring()), scans, nowMillis, cursor, abandoned)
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
                throw incomplete(
                    "some ranges are unavailable, which would look like a drop; retry");
              }
              return UsualSeries.incomplete(series);
            });
  }

  private CompletableFuture<QueryResponse> tree(TimedScan time) {
    ByteString subject = plan.request().getRankOf();
    TimedScan earlier = time.earlier();
    CompletableFuture<Page> present =
        subject.isEmpty()
            ? top(time)
            : rank(time, plan.request().getNeighbors())
                .thenApply(result -> new Page(result, cursor));
    if (earlier == null) {
      return present.thenApply(page -> ResultTree.build(plan, page.result(), null, page.cursor()));
    }
    CompletableFuture<PeriodResult> before =
        subject.isEmpty()
            ? leaders(earlier)
                .thenCombine(
                    present,
                    (leaders, page) ->
                        withKeysOf(leaders, page.result())
                            .thenCompose(ranked -> withUnrankedKeysOf(ranked, page.result())))
                .thenCompose(Function.identity())
            : rank(earlier, 0);
    return present.thenCombine(
        before, (page, compared) -> ResultTree.build(plan, page.result(), compared, page.cursor()));
  }

  private CompletableFuture<ClusterScans.Result> scan(TimedScan time, ScanRequest.Builder request) {
    // New keys change the zeros of a final window too.
    long endMillis = time.scan().getZeros() ? Long.MAX_VALUE : time.endMillis();
    return scans.run(plan, request, endMillis, nowMillis, abandoned);
  }

  private PeriodResult result(
      TimedScan time, ClusterScans.Result found, Map<GroupId, List<QueryRow>> keyRows) {
    requireAnyRange(found);
    return new PeriodResult(time, found.response(), keyRows, found.rangesTotal());
  }

  /** A result without any range would look like that of an empty metric. */
  private void requireAnyRange(ClusterScans.Result found) {
    if (found.response().getRangesCount() == 0) {
      throw plan.request().getKeysCount() > 0
          ? DirectLookups.noOwner()
          : incomplete(
              "%1$s of %1$s ranges are unavailable, so there is no result. Check that the shards are running."
                  .formatted(found.rangesTotal()));
    }
  }

  private CompletableFuture<Page> top(TimedScan time) {
    ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(time.scan());
    if (plan.isOneRanking() && cursor.getReading() != 0) {
      return cursor.hasLast() || plan.request().getOffset() == 0
          ? page(time, cursor, plan.k())
          : pageAtOffset(time);
    }
    if (time.scan().getRankKeys()) {
      // A long ranking contains every shorter one, so few sizes need to be cached.
      request
          .getRowsBuilder()
          .setK(
              !plan.isOneRanking()
                  ? plan.k()
                  : plan.k() <= 10 ? 10 : plan.k() <= 100 ? 100 : Limits.RANKED_KEYS);
    }
    return scan(time, request)
        .thenApply(
            found ->
                new Page(
                    result(
                        time,
                        found,
                        KeyRows.top(
                            plan, found.response(), plan.k(), PageCursor.getDefaultInstance())),
                    cursor));
  }

  /**
   * Later pages read the rankings that the first one pinned, so that no key is missed or returned
   * twice.
   */
  private CompletableFuture<Page> page(TimedScan time, PageCursor after, int k) {
    RowSelection.Builder rows = RowSelection.newBuilder().setK(k);
    return (after.hasLast()
            ? scanPinned(time, after, rows.setAfter(after.getLast()).build())
            : scan(
                time,
                ScanRequest.newBuilder()
                    .setPlan(time.scan())
                    .setReading(after.getReading())
                    .setRows(rows)))
        .thenApply(
            found -> {
              BitSet missing = new BitSet();
              missing.set(0, scans.rangeCount());
              found.response().getRangesList().forEach(range -> missing.clear(range.getRangeId()));
              PeriodResult result =
                  result(time, found, KeyRows.top(plan, found.response(), k, after));
              return new Page(
                  new PeriodResult(
                      time,
                      result.scan(),
                      result.keyRows(),
                      plan.request().getKeysCount() > 0 ? found.rangesTotal() : scans.rangeCount()),
                  after.toBuilder()
                      .setReading(found.reading())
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
        .thenCompose(
            empty -> {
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
        IntStream.range(0, scans.rangeCount())
            .filter(range -> !missing.get(range))
            .boxed()
            .toList();
    return scan(
            time,
            ScanRequest.newBuilder()
                .setPlan(time.scan())
                .setReading(pinned.getReading())
                .setPinned(true)
                .addAllRanges(ranges)
                .setRows(rows))
        .thenCompose(
            found ->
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
        .run(
            plan,
            ScanRequest.newBuilder().setPlan(Extent.scan(plan)).addAllRanges(missing),
            Long.MAX_VALUE,
            nowMillis,
            abandoned)
        .thenApply(
            served -> {
              throw served.response().getRangesCount() > 0
                  ? cursorExpired()
                  : incomplete("a range of the first page is unavailable; retry");
            });
  }

  /** The earlier period, with enough top keys that most keys of the present one are among them. */
  private CompletableFuture<PeriodResult> leaders(TimedScan earlier) {
    int k = !earlier.scan().getRankKeys() ? 0 : plan.isOneRanking() ? Limits.RANKED_KEYS : plan.k();
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setPlan(earlier.scan()).setRows(RowSelection.newBuilder().setK(k));
    return scan(earlier, request)
        .thenApply(
            found ->
                result(
                    earlier,
                    found,
                    KeyRows.top(plan, found.response(), k, PageCursor.getDefaultInstance())));
  }

  /** Adds the earlier ranks of present keys that were not among the leaders. */
  private CompletableFuture<PeriodResult> withKeysOf(PeriodResult leaders, PeriodResult present) {
    Map<GroupId, Set<ByteString>> missing = new HashMap<>();
    for (ScanGroup group : leaders.scan().getGroupsList()) {
      if (group.getRowsCount() < group.getKeys()) {
        Set<ByteString> known =
            group.getRowsList().stream().map(KeyRow::getKey).collect(Collectors.toSet());
        missing.put(
            group.getId(),
            present.keyRows().getOrDefault(group.getId(), List.of()).stream()
                .map(QueryRow::getKey)
                .filter(key -> !known.contains(key))
                .collect(Collectors.toSet()));
      }
    }
    List<ByteString> keys =
        missing.values().stream()
            .flatMap(Set::stream)
            .distinct()
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList();
    if (keys.isEmpty()) {
      return CompletableFuture.completedFuture(leaders);
    }
    TimedScan time = leaders.time();
    return lookUp(time, keys)
        .thenCompose(
            lookup -> {
              List<Probe> probes =
                  KeyRows.probes(
                      lookup, (group, key) -> missing.getOrDefault(group, Set.of()).contains(key));
              return probes.isEmpty()
                  ? CompletableFuture.completedFuture(leaders)
                  : positions(time, probes, 0)
                      .thenApply(
                          found -> {
                            Map<GroupId, List<QueryRow>> rows =
                                KeyRows.concat(
                                    leaders.keyRows(),
                                    KeyRows.located(plan, probes, found.response()));
                            return found.response().getRangesCount()
                                    < leaders.scan().getRangesCount()
                                ? result(time, found, rows)
                                : new PeriodResult(
                                    time, leaders.scan(), rows, leaders.rangesTotal());
                          });
            });
  }

  /**
   * With zeros, adds the earlier counts of present keys that failed the conditions then. They would
   * otherwise show 0, like the keys that had no count.
   */
  private CompletableFuture<PeriodResult> withUnrankedKeysOf(
      PeriodResult earlier, PeriodResult present) {
    ScanPlan scan = earlier.time().scan();
    if (!scan.getZeros() || scan.getConditionsCount() == 0) {
      return CompletableFuture.completedFuture(earlier);
    }
    List<ByteString> keys =
        present.keyRows().values().stream()
            .flatMap(List::stream)
            .map(QueryRow::getKey)
            .distinct()
            .toList();
    if (keys.isEmpty()) {
      return CompletableFuture.completedFuture(earlier);
    }
    TimedScan time = earlier.time();
    return lookUp(time.withScan(scan.toBuilder().clearConditions().build(), time.endMillis()), keys)
        .thenApply(
            lookup ->
                new PeriodResult(
                    time,
                    earlier.scan(),
                    KeyRows.concat(earlier.keyRows(), KeyRows.unranked(plan, lookup)),
                    earlier.rangesTotal()));
  }

  /**
   * The key's range returns its value, and then every range counts the keys that rank before it.
   */
  private CompletableFuture<PeriodResult> rank(TimedScan time, int neighbors) {
    ByteString key = plan.request().getRankOf();
    boolean excluded = time.scan().getKeysCount() > 0 && !time.scan().getKeysList().contains(key);
    CompletableFuture<ScanResponse> value =
        excluded
            ? CompletableFuture.completedFuture(ScanResponse.getDefaultInstance())
            : lookUp(time, List.of(key));
    return value.thenCompose(
        lookup -> {
          List<Probe> probes =
              KeyRows.probes(lookup, (group, any) -> true).stream()
                  .map(
                      probe ->
                          probe.toBuilder()
                              .setRow(probe.getRow().toBuilder().setCurrent(true))
                              .build())
                  .toList();
          BiFunction<List<Probe>, ClusterScans.Result, PeriodResult> result =
              (located, found) -> {
                Map<GroupId, List<QueryRow>> rows =
                    KeyRows.located(plan, located, found.response());
                KeyRows.addUnranked(plan, key, lookup, rows);
                return result(time, noNewerThan(lookup, found), rows);
              };
          return positions(time, probes, neighbors)
              .thenCompose(
                  found -> {
                    if (neighbors == 0 || !plan.hasEqualTies()) {
                      return CompletableFuture.completedFuture(result.apply(probes, found));
                    }
                    // A neighbor may share its rank with keys that are not returned.
                    List<Probe> all = KeyRows.withNeighbors(probes, found.response());
                    return positions(time, all, 0)
                        .thenApply(
                            ranks -> result.apply(all, noNewerThan(found.response(), ranks)));
                  });
        });
  }

  /** Dates a result by an earlier round too, because it repeats the counts that were read then. */
  private static ClusterScans.Result noNewerThan(ScanResponse earlier, ClusterScans.Result found) {
    return earlier.getRangesCount() == 0
            || earlier.getAsOfMillis() >= found.response().getAsOfMillis()
        ? found
        : new ClusterScans.Result(
            found.response().toBuilder().setAsOfMillis(earlier.getAsOfMillis()).build(),
            found.rangesTotal(),
            found.reading());
  }

  private CompletableFuture<ScanResponse> lookUp(TimedScan time, List<ByteString> keys) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setPlan(time.scan().toBuilder().clearKeys().addAllKeys(keys))
            .setRowOnly(!plan.request().getRankOf().isEmpty())
            .setRows(RowSelection.newBuilder().setK(keys.size()));
    return scan(time, request)
        .thenApply(
            found -> {
              if (!found.isComplete()) {
                throw DirectLookups.noOwner();
              }
              return found.response();
            });
  }

  private CompletableFuture<ClusterScans.Result> positions(
      TimedScan time, List<Probe> probes, int neighbors) {
    return scan(
        time,
        ScanRequest.newBuilder()
            .setPlan(time.scan())
            .setRows(
                RowSelection.newBuilder()
                    .addAllProbes(probes)
                    .setNeighbors(neighbors)
                    .setEqualTies(plan.hasEqualTies())));
  }

  /** Returns the retryable error for a temporarily incomplete result. */
  static RuntimeException incomplete(String message) {
    return Errors.retryable(
        Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_INCOMPLETE, message, RETRY_DELAY);
  }

  static RuntimeException cursorExpired() {
    return Errors.of(
        Status.Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_CURSOR_EXPIRED,
        "page_token: expired, because it was unused for a minute or a shard no longer has the ranking; restart from the first page");
  }
}
