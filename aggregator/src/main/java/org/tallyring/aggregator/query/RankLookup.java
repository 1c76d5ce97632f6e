package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;

/** Finds the rank of one key, and its neighbors. */
record RankLookup(QueryPlan plan, QueryScans scans) {

  /**
   * The key's range returns its value, and then every range counts the keys that rank before it.
   */
  CompletableFuture<PeriodResult> in(TimedScan time, int neighbors) {
    ByteString key = plan.request().getRankOf();
    boolean excluded = time.scan().getKeysCount() > 0 && !time.scan().getKeysList().contains(key);
    CompletableFuture<ScanResponse> value =
        excluded
            ? CompletableFuture.completedFuture(ScanResponse.getDefaultInstance())
            : scans.lookUp(time, List.of(key));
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
                return scans.result(time, noNewerThan(lookup, found), rows);
              };
          return scans
              .positions(time, probes, neighbors)
              .thenCompose(
                  found -> {
                    if (neighbors == 0 || !plan.hasEqualTies()) {
                      return CompletableFuture.completedFuture(result.apply(probes, found));
                    }
                    // A neighbor may share its rank with keys that are not returned.
                    List<Probe> all = KeyRows.withNeighbors(probes, found.response());
                    return scans
                        .positions(time, all, 0)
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
            found.pinId());
  }
}
