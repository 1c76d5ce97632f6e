package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.rpc.call.Blocking;

/**
 * Finds the counts and ranks that the keys of a result had in the period that it is compared with.
 * Blocks.
 */
record EarlierRanks(QueryPlan plan, QueryScans scans) {

  /** Completes the {@link #leaders} with the keys of the present result. */
  PeriodResult of(PeriodResult leaders, PeriodResult present) {
    return withUnrankedKeysOf(withKeysOf(leaders, present), present);
  }

  /** The earlier period, with enough top keys that most keys of the present one are among them. */
  PeriodResult leaders(TimedScan earlier) {
    int k = !earlier.scan().getRankKeys() ? 0 : plan.isOneRanking() ? Limits.RANKED_KEYS : plan.k();
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setPlan(earlier.scan()).setRows(RowSelection.newBuilder().setK(k));
    ClusterScans.Result found = await(scans.scan(earlier, request));
    return scans.result(
        earlier, found, KeyRows.top(plan, found.response(), k, PageCursor.getDefaultInstance()));
  }

  /** Adds the earlier ranks of present keys that were not among the leaders. */
  private PeriodResult withKeysOf(PeriodResult leaders, PeriodResult present) {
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
      return leaders;
    }
    TimedScan time = leaders.time();
    List<Probe> probes =
        KeyRows.probes(
            await(scans.lookUp(time, keys)),
            (group, key) -> missing.getOrDefault(group, Set.of()).contains(key));
    if (probes.isEmpty()) {
      return leaders;
    }
    ClusterScans.Result found = await(scans.positions(time, probes, 0));
    Map<GroupId, List<QueryRow>> rows =
        KeyRows.concat(leaders.keyRows(), KeyRows.located(plan, probes, found.response()));
    return found.response().getRangesCount() < leaders.scan().getRangesCount()
        ? scans.result(time, found, rows)
        : new PeriodResult(time, leaders.scan(), rows, leaders.rangesTotal());
  }

  /**
   * Adds the earlier counts of present keys that had no rank then, because they failed a condition,
   * or the value that they are ranked by was 0 or undefined. They would otherwise show 0, like the
   * keys that had no count.
   */
  private PeriodResult withUnrankedKeysOf(PeriodResult earlier, PeriodResult present) {
    TimedScan time = earlier.time();
    List<ByteString> keys = unrankedKeys(earlier, present);
    if (keys.isEmpty()) {
      return earlier;
    }
    Map<GroupId, List<QueryRow>> rows = earlier.keyRows();
    for (ScanResponse lookup :
        Blocking.awaitAll(
            otherRankings(time.scan()).stream()
                .map(ranking -> scans.lookUp(time.withScan(ranking, time.endMillis()), keys))
                .toList())) {
      rows = KeyRows.concat(rows, KeyRows.unranked(plan, lookup));
    }
    return new PeriodResult(time, earlier.scan(), rows, earlier.rangesTotal());
  }

  /** The present keys that lack an earlier row in any group. The groups of both times match. */
  private static List<ByteString> unrankedKeys(PeriodResult earlier, PeriodResult present) {
    Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    present
        .keyRows()
        .keySet()
        .forEach(group -> keys.addAll(Sets.difference(keys(present, group), keys(earlier, group))));
    return List.copyOf(keys);
  }

  private static Set<ByteString> keys(PeriodResult result, GroupId group) {
    return result.keyRows().getOrDefault(group, List.of()).stream()
        .map(QueryRow::getKey)
        .collect(Collectors.toSet());
  }

  /**
   * One ranking without conditions for each count that a row shows, so that a key with any count is
   * in one of them. A single scan with zeros would return every key in every group.
   */
  private List<ScanPlan> otherRankings(ScanPlan scan) {
    ScanPlan byCount = scan.toBuilder().clearConditions().clearScoring().build();
    Set<ScanPlan> rankings = new LinkedHashSet<>(List.of(byCount));
    for (int column : Iterables.concat(plan.included(), scan.getScoring().getColumnsList())) {
      // Shards do not score by a metric that lacks some keys.
      if (column > 0 && !isOfHeavyHitters(scan.getColumns(column))) {
        ScanPlan.Builder byColumn = byCount.toBuilder().clearFirstTies();
        byColumn.getScoringBuilder().addColumns(column).addWeightsMicros(1);
        rankings.add(byColumn.build());
      }
    }
    rankings.remove(scan);
    return List.copyOf(rankings);
  }

  private boolean isOfHeavyHitters(ScanColumn column) {
    return Namespaces.metric(plan.namespace(), column.getMetric()).orElseThrow().hasHeavyHitters();
  }
}
