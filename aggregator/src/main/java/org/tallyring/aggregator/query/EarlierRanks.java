package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;

/**
 * Finds the counts and ranks that the keys of a result had in the period that it is compared with.
 */
record EarlierRanks(QueryPlan plan, QueryScans scans) {

  CompletableFuture<PeriodResult> of(TimedScan earlier, CompletableFuture<PeriodResult> present) {
    return leaders(earlier)
        .thenCombine(
            present,
            (leaders, result) ->
                withKeysOf(leaders, result)
                    .thenCompose(ranked -> withUnrankedKeysOf(ranked, result)))
        .thenCompose(Function.identity());
  }

  /** The earlier period, with enough top keys that most keys of the present one are among them. */
  private CompletableFuture<PeriodResult> leaders(TimedScan earlier) {
    int k = !earlier.scan().getRankKeys() ? 0 : plan.isOneRanking() ? Limits.RANKED_KEYS : plan.k();
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setPlan(earlier.scan()).setRows(RowSelection.newBuilder().setK(k));
    return scans
        .scan(earlier, request)
        .thenApply(
            found ->
                scans.result(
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
    return scans
        .lookUp(time, keys)
        .thenCompose(
            lookup -> {
              List<Probe> probes =
                  KeyRows.probes(
                      lookup, (group, key) -> missing.getOrDefault(group, Set.of()).contains(key));
              return probes.isEmpty()
                  ? CompletableFuture.completedFuture(leaders)
                  : scans
                      .positions(time, probes, 0)
                      .thenApply(
                          found -> {
                            Map<GroupId, List<QueryRow>> rows =
                                KeyRows.concat(
                                    leaders.keyRows(),
                                    KeyRows.located(plan, probes, found.response()));
                            return found.response().getRangesCount()
                                    < leaders.scan().getRangesCount()
                                ? scans.result(time, found, rows)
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
    return scans
        .lookUp(time.withScan(scan.toBuilder().clearConditions().build(), time.endMillis()), keys)
        .thenApply(
            lookup ->
                new PeriodResult(
                    time,
                    earlier.scan(),
                    KeyRows.concat(earlier.keyRows(), KeyRows.unranked(plan, lookup)),
                    earlier.rangesTotal()));
  }
}
