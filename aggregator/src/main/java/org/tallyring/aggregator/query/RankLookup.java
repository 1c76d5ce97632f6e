package org.tallyring.aggregator.query;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;

/** Finds the ranks of keys, and the neighbors of one. */
record RankLookup(QueryPlan plan, QueryScans scans) {

  /** A thousand at once would delay the shards' heartbeats. */
  private static final int CONCURRENT_LOOKUPS = 16;

  /**
   * The ranges of the keys return their values, and then every range counts the keys that rank
   * before each. So any number of ranked keys takes two rounds.
   */
  CompletableFuture<PeriodResult> in(
      TimedScan time, CompletableFuture<ScanResponse> values, int neighbors) {
    List<ByteString> keys = keys(time);
    return values.thenCompose(lookup ->
        locate(time, lookup, neighbors)
            .thenCombine(
                unranked(time, keys, lookup),
                (located, unranked) ->
                    scans.result(
                        time,
                        noNewerThan(lookup, located.positions()),
                        KeyRows.concat(
                            KeyRows.located(plan, located.probes(), located.positions().response()),
                            unranked))));
  }

  /** The first round, which returns the rows of the keys. */
  CompletableFuture<ScanResponse> values(TimedScan time) {
    List<ByteString> keys = keys(time);
    return keys.isEmpty()
        ? CompletableFuture.completedFuture(ScanResponse.getDefaultInstance())
        : scans.lookUp(time, keys);
  }

  private List<ByteString> keys(TimedScan time) {
    Set<ByteString> allowed = Set.copyOf(time.scan().getKeysList());
    return RequestChecks.rankedKeys(plan.request()).stream()
        .distinct()
        .filter(key -> allowed.isEmpty() || allowed.contains(key))
        .toList();
  }

  private record Located(List<Probe> probes, ClusterScans.Result positions) {}

  private CompletableFuture<Located> locate(TimedScan time, ScanResponse lookup, int neighbors) {
    List<Probe> rows = KeyRows.probes(lookup, (group, any) -> true);
    List<Probe> probes =
        plan.request().getRanksOfCount() > 0
            ? rows
            : rows.stream()
                .map(probe ->
                    probe.toBuilder().setRow(probe.getRow().toBuilder().setCurrent(true)).build())
                .toList();
    return scans
        .positions(time, probes, neighbors)
        .thenCompose(found -> {
          if (neighbors == 0 || !plan.hasEqualTies()) {
            return CompletableFuture.completedFuture(new Located(probes, found));
          }
          // A neighbor may share its rank with keys that are not returned.
          List<Probe> all = KeyRows.withNeighbors(probes, found.response());
          return scans
              .positions(time, all, 0)
              .thenApply(ranks -> new Located(all, noNewerThan(found.response(), ranks)));
        });
  }

  /**
   * The rows of the keys that have counts but no rank, because a condition or a score excludes
   * them. Only the sums of a lookup without conditions have those counts, so each such key needs
   * its own.
   */
  private CompletableFuture<Map<GroupId, List<QueryRow>>> unranked(
      TimedScan time, List<ByteString> keys, ScanResponse lookup) {
    ScanPlan scan = time.scan();
    TimedScan unconditional =
        time.withScan(scan.toBuilder().clearConditions().clearRankKeys().build(), time.endMillis());
    List<Probe> ranked = KeyRows.probes(lookup, (group, any) -> true);
    if (keys.size() == 1) {
      Set<GroupId> groups = ranked.stream().map(Probe::getGroup).collect(Collectors.toSet());
      return (scan.getConditionsCount() == 0
              ? CompletableFuture.completedFuture(lookup)
              : scans.lookUp(unconditional, keys))
          .thenApply(own -> KeyRows.unranked(plan, keys.get(0), own, groups));
    }
    CompletableFuture<Map<GroupId, List<QueryRow>>> rows =
        CompletableFuture.completedFuture(Map.of());
    if (scan.getColumnsCount() > 1 || scan.getConditionsCount() > 0 || scan.hasScoring()) {
      Set<ByteString> missing = new HashSet<>(keys);
      ranked.forEach(probe -> missing.remove(probe.getRow().getKey()));
      for (List<ByteString> some : Iterables.partition(missing, CONCURRENT_LOOKUPS)) {
        rows = rows.thenCompose(earlier -> withLookups(earlier, unconditional, some));
      }
    }
    return rows;
  }

  private CompletableFuture<Map<GroupId, List<QueryRow>>> withLookups(
      Map<GroupId, List<QueryRow>> earlier, TimedScan time, List<ByteString> keys) {
    CompletableFuture<Map<GroupId, List<QueryRow>>> rows =
        CompletableFuture.completedFuture(earlier);
    for (ByteString key : keys) {
      rows =
          rows.thenCombine(
              scans
                  .lookUp(time, List.of(key))
                  .thenApply(own -> KeyRows.unranked(plan, key, own, Set.of())),
              KeyRows::concat);
    }
    return rows;
  }

  /** Dates a result by an earlier round too, because it repeats the counts that were read then. */
  private static ClusterScans.Result noNewerThan(ScanResponse earlier, ClusterScans.Result found) {
    return earlier.getRangesCount() == 0
            || earlier.getAsOfMillis() >= found.response().getAsOfMillis()
        ? found
        : new ClusterScans.Result(
            found.response().toBuilder().setAsOfMillis(earlier.getAsOfMillis()).build(),
            found.rangesTotal(),
            found.pinId());
  }
}
