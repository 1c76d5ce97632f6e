package org.tallyring.query.result;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.Variances;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.query.scan.Scorer;

/** Turns the keys that scans return into ranked rows. */
public final class KeyRows {

  private KeyRows() {}

  /**
   * The top {@code k} rows of each group.
   *
   * @param cursor the end of the previous page; the default instance for the first
   */
  public static Map<GroupId, List<QueryRow>> top(
      QueryPlan plan, ScanResponse scan, int k, PageCursor cursor) {
    Map<GroupId, List<QueryRow>> rows = new HashMap<>();
    for (ScanGroup group : scan.getGroupsList()) {
      long[] ranks =
          ranks(plan, group.getRowsList().subList(0, Math.min(k, group.getRowsCount())), cursor);
      rows.put(
          group.getId(),
          IntStream.range(0, ranks.length)
              .mapToObj(i -> row(plan, group.getRows(i), ranks[i]))
              .toList());
    }
    return rows;
  }

  /** The rows of each group, with rank 0. The scan may have ranked them by another score. */
  public static Map<GroupId, List<QueryRow>> unranked(QueryPlan plan, ScanResponse scan) {
    return scan.getGroupsList().stream()
        .collect(
            Collectors.toMap(
                ScanGroup::getId,
                group -> group.getRowsList().stream().map(row -> unranked(plan, row)).toList()));
  }

  private static QueryRow unranked(QueryPlan plan, KeyRow row) {
    return measures(plan, Longs.toArray(row.getCountsList())).setKey(row.getKey()).build();
  }

  /** The rows of each group, followed by more. Of two rows with one key, results use the first. */
  public static Map<GroupId, List<QueryRow>> concat(
      Map<GroupId, List<QueryRow>> rows, Map<GroupId, List<QueryRow>> more) {
    Map<GroupId, List<QueryRow>> all = new HashMap<>(rows);
    more.forEach((group, added) ->
        all.merge(
            group, added, (top, rest) -> Stream.concat(top.stream(), rest.stream()).toList()));
    return all;
  }

  /** The ranks of consecutive rows that follow a cursor. */
  static long[] ranks(QueryPlan plan, List<KeyRow> rows, PageCursor cursor) {
    long[] ranks = new long[rows.size()];
    long lastRank = cursor.getLastRank();
    long lastValue = cursor.getLast().getValue();
    for (int i = 0; i < ranks.length; i++) {
      long value = rows.get(i).getValue();
      ranks[i] =
          plan.hasEqualTies() && lastRank > 0 && value == lastValue
              ? lastRank
              : cursor.getRows() + i + 1;
      lastRank = ranks[i];
      lastValue = value;
    }
    return ranks;
  }

  /** A probe for each row of a scan that is wanted. */
  public static List<Probe> probes(ScanResponse lookup, BiPredicate<GroupId, ByteString> wanted) {
    return lookup.getGroupsList().stream()
        .flatMap(group ->
            group.getRowsList().stream()
                .filter(row -> wanted.test(group.getId(), row.getKey()))
                .map(row -> Probe.newBuilder().setGroup(group.getId()).setRow(row).build()))
        .toList();
  }

  /** Probes for the probed rows and their neighbors, in rank order. */
  public static List<Probe> withNeighbors(List<Probe> probes, ScanResponse positions) {
    List<Probe> all = new ArrayList<>();
    forEach(
        probes,
        positions,
        (probe, position) ->
            around(probe, position).forEach(row -> all.add(probe.toBuilder().setRow(row).build())));
    return all;
  }

  /** The probed rows and their neighbors, by group. Neighbors get consecutive ranks. */
  public static Map<GroupId, List<QueryRow>> located(
      QueryPlan plan, List<Probe> probes, ScanResponse positions) {
    Map<GroupId, List<QueryRow>> rows = new HashMap<>();
    forEach(
        probes,
        positions,
        (probe, position) -> {
          long rank = position.getBefore() - position.getAboveCount();
          for (KeyRow row : around(probe, position)) {
            rows.computeIfAbsent(probe.getGroup(), group -> new ArrayList<>())
                .add(row(plan, row, ++rank));
          }
        });
    return rows;
  }

  private static List<KeyRow> around(Probe probe, ProbePosition position) {
    return ImmutableList.<KeyRow>builder()
        .addAll(Lists.reverse(position.getAboveList()))
        .add(probe.getRow())
        .addAll(position.getBelowList())
        .build();
  }

  private static void forEach(
      List<Probe> probes, ScanResponse positions, BiConsumer<Probe, ProbePosition> action) {
    Map<GroupId, Iterator<ProbePosition>> byGroup = new HashMap<>();
    positions
        .getGroupsList()
        .forEach(group -> byGroup.put(group.getId(), group.getPositionsList().iterator()));
    for (Probe probe : probes) {
      Iterator<ProbePosition> ofGroup =
          byGroup.getOrDefault(probe.getGroup(), Collections.emptyIterator());
      action.accept(probe, ofGroup.hasNext() ? ofGroup.next() : ProbePosition.getDefaultInstance());
    }
  }

  /** The one key of a lookup, with rank 0, in each group but those in which it is ranked. */
  public static Map<GroupId, List<QueryRow>> unranked(
      QueryPlan plan, ByteString key, ScanResponse lookup, Set<GroupId> ranked) {
    return lookup.getGroupsList().stream()
        .filter(group -> !ranked.contains(group.getId()))
        .collect(
            Collectors.toMap(
                ScanGroup::getId,
                group ->
                    List.of(
                        measures(plan, counts(plan, group.getSumsList(), () -> 0))
                            .setKey(key)
                            .build())));
  }

  private static QueryRow row(QueryPlan plan, KeyRow row, long rank) {
    QueryRow.Builder result =
        counts(plan, Longs.toArray(row.getCountsList())).setKey(row.getKey()).setRank(rank);
    return (plan.scan().hasScoring() ? result.setScoreMicros(row.getValue()) : result).build();
  }

  /**
   * The counts of the output columns. A column without a sum is empty.
   *
   * @param overflow the count of a sum that exceeds 64 bits
   */
  static long[] counts(QueryPlan plan, List<Sum> sums, LongSupplier overflow) {
    return IntStream.range(0, plan.scan().getOutputs())
        .mapToLong(column ->
            Aggregate.valueOf(
                    column < sums.size() ? sums.get(column) : Sum.getDefaultInstance(),
                    plan.scan().getColumns(column))
                .orElseGet(overflow))
        .toArray();
  }

  /** A row with the counts of the output columns. */
  private static QueryRow.Builder counts(QueryPlan plan, long[] counts) {
    QueryRow.Builder row = QueryRow.newBuilder();
    if (!Aggregate.isAbsent(counts[0], plan.scan().getColumns(0))) {
      row.setCount(counts[0]);
    }
    if (plan.metric().getSampled()) {
      row.setSamplingError(Math.sqrt(Variances.of(counts)));
    }
    for (int column : plan.included()) {
      boolean absent = Aggregate.isAbsent(counts[column], plan.scan().getColumns(column));
      if (absent) {
        row.addAbsentIncluded(row.getIncludedCount());
      }
      row.addIncluded(absent ? 0 : counts[column]);
    }
    if (plan.request().hasTrend()) {
      Scorer scorer = new Scorer(plan.scan());
      scorer.expected(counts).ifPresent(row::setExpected);
      row.setBaselineCount(scorer.baseline(counts));
    }
    return row;
  }

  /** The same with its score, unless that is a growth, which depends on the period. */
  static QueryRow.Builder measures(QueryPlan plan, long[] counts) {
    QueryRow.Builder row = counts(plan, counts);
    Scorer scorer = new Scorer(plan.scan());
    return plan.scan().hasScoring() && !plan.request().hasTrend() && scorer.isDefined(counts)
        ? row.setScoreMicros(scorer.value(counts))
        : row;
  }
}
