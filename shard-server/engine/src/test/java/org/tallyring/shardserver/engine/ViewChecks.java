package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinitionOrBuilder;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.RowOrder;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.query.RangeView;
import org.tallyring.shardserver.engine.query.ViewReads;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Refreshes views as a shard does, and compares them with new scans. */
final class ViewChecks {

  private static final RowSelection ALL_ROWS =
      RowSelection.newBuilder().setK(Integer.MAX_VALUE).build();

  private static final ByteString UNKNOWN_KEY = ByteString.copyFromUtf8("never counted");

  private record Key(
      RangeEngine engine, ScanPlan planWithoutTime, WindowLevel level, long length) {}

  /** How often each kind of refresh has happened. */
  final Multiset<RangeView.Refresh> refreshes = HashMultiset.create();

  private final Map<Key, RangeView> views = new HashMap<>();
  private final Random random;

  ViewChecks(long seed) {
    random = new Random(seed);
  }

  /** Checks a window and several spans of each metric in each range. */
  void check(ModelCluster cluster, NamespaceDefinitionOrBuilder definition, long now) {
    for (int range = 0; range < cluster.ranges(); range++) {
      for (MetricDefinition metric : definition.getMetricsList()) {
        for (Interval time :
            List.of(
                Interval.window(WindowLevel.ALL, 0),
                last(WindowLevel.HOUR, 30, now),
                last(WindowLevel.DAY, 14, now))) {
          check(cluster.owner(range), plan(metric, time, Map.of()));
          if (metric.getLabelsCount() > 0) {
            check(
                cluster.owner(range),
                plan(metric, time, Map.of("country", "DE")).setAscending(true));
          }
        }
      }
    }
  }

  static Interval last(WindowLevel level, int buckets, long now) {
    long end = level.end(level.start(now));
    return new Interval(level, end - buckets * (end - level.start(now)), end);
  }

  static ScanPlan.Builder plan(MetricDefinition metric, Interval time, Map<String, String> labels) {
    ScanPlan.Builder plan =
        Scans.plan(metric.getName(), time, labels).setRankKeys(true).setFirstTies(metric.hasMax());
    plan.getColumnsBuilder(0).setRule(Values.rule(metric));
    return plan;
  }

  void check(FlushingEngine owner, ScanPlan.Builder plan) {
    Scan scan = new Scan(plan.build(), Calendar.UTC);
    if (owner.deferred(engine -> engine.reads().scans().lacking(Batches.UID, scan)).isPresent()) {
      return;
    }
    Interval time = scan.intervals().get(0);
    Key key =
        new Key(
            owner.engine,
            plan.clone().clearPeriod().build(),
            time.level(),
            time.endMillis() - time.startMillis());
    Function<RangeEngine, ViewReads> reads =
        engine -> engine.reads().scans().view(Batches.UID, scan, () -> {});
    RangeView previous = views.get(key);
    ScanResponse pinned =
        previous == null ? null : previous.ranking().select(ALL_ROWS, any -> true);

    RangeView view = owner.deferred(engine -> reads.apply(engine).refresh(previous)).get();

    views.put(key, view);
    refreshes.add(view.refresh());
    ScanResponse expected =
        new RangeScan(scan, owner.engine.reads().scans().freeze(Batches.UID, scan), () -> {})
            .run(ALL_ROWS, any -> true);
    ScanResponse found = view.ranking().select(ALL_ROWS, any -> true);
    // A ranking whose own buckets are unchanged is reused with its pointer to an earlier window.
    UnaryOperator<ScanResponse> compared =
        each ->
            view.refresh() == RangeView.Refresh.NONE
                ? each.toBuilder().clearPreviousStartMillis().build()
                : each;
    assertThat(compared.apply(found))
        .as("%s after %s", scan, view.refresh())
        .isEqualTo(compared.apply(expected));
    List<KeyRow> rows = expected.getGroups(0).getRowsList();
    if (rows.isEmpty()) {
      return;
    }
    KeyRow row = rows.get(random.nextInt(rows.size()));
    checkPage(view.ranking(), rows);
    checkProbe(view.ranking(), rows, row, plan.getAscending());
    if (previous != null && pinned != null) {
      assertThat(previous.ranking().select(ALL_ROWS, any -> true))
          .as("an earlier moment")
          .isEqualTo(pinned);
      List<KeyRow> lookup = reads.apply(owner.engine).rows(previous, List.of(row.getKey()));
      KeyRow probe = lookup == null ? row : lookup.get(0);
      assertThat(probe.toBuilder().clearSlot().build()).isEqualTo(row);
      checkProbe(previous.ranking(), pinned.getGroups(0).getRowsList(), probe, plan.getAscending());
      checkRound(previous, reads.apply(owner.engine), rows, plan.getAscending());
    }
  }

  /**
   * Ranks several keys together in an outdated view, as a round of reads does. Each must have its
   * present count, also in the ranks of the others.
   */
  private void checkRound(RangeView view, ViewReads reads, List<KeyRow> rows, boolean ascending) {
    List<KeyRow> wanted =
        new ArrayList<>(rows.stream().filter(any -> random.nextBoolean()).toList());
    Collections.shuffle(wanted, random);
    List<ByteString> keys = wanted.stream().map(KeyRow::getKey).toList();
    List<KeyRow> found =
        reads.rows(view, ImmutableList.<ByteString>builder().add(UNKNOWN_KEY).addAll(keys).build());
    if (found != null) {
      assertThat(found.stream().map(row -> row.toBuilder().clearSlot().build()).toList())
          .isEqualTo(wanted);
    }
    List<KeyRow> ranked = new ArrayList<>(wanted);
    view.ranking().select(ALL_ROWS, any -> true).getGroups(0).getRowsList().stream()
        .filter(row -> !keys.contains(row.getKey()))
        .forEach(ranked::add);
    ranked.sort(RowOrder.of(ascending));
    boolean equalTies = random.nextBoolean();
    RowSelection.Builder round =
        RowSelection.newBuilder().setAllCurrent(true).setEqualTies(equalTies);
    (found == null ? wanted : found).forEach(row -> round.addProbesBuilder().setRow(row));

    ScanGroup group = view.ranking().rows(round.build(), any -> true);

    assertThat(group.getKeys()).isEqualTo(ranked.size());
    for (int i = 0; i < wanted.size(); i++) {
      KeyRow own = wanted.get(i);
      assertThat(group.getPositions(i).getBefore())
          .as("rows before %s in a round of %s", own, wanted)
          .isEqualTo(
              Iterables.indexOf(
                  ranked, row -> equalTies ? row.getValue() == own.getValue() : row.equals(own)));
    }
  }

  private void checkPage(RankedView view, List<KeyRow> rows) {
    int before = random.nextInt(rows.size());
    int skip = random.nextInt(rows.size() - before + 2);
    RowSelection.Builder page = RowSelection.newBuilder().setK(3).setSkip(skip);
    if (before > 0) {
      page.setAfter(rows.get(before - 1));
    }
    assertThat(view.select(page.build(), any -> true).getGroups(0).getRowsList())
        .isEqualTo(rows.stream().skip((long) before + skip).limit(3).toList());
  }

  private void checkProbe(RankedView view, List<KeyRow> rows, KeyRow probe, boolean ascending) {
    boolean equalTies = random.nextBoolean();
    List<KeyRow> others =
        rows.stream().filter(row -> !row.getKey().equals(probe.getKey())).toList();
    List<KeyRow> above =
        others.stream().filter(row -> RowOrder.of(ascending).compare(row, probe) < 0).toList();
    RowSelection selection =
        RowSelection.newBuilder()
            .addProbes(Probe.newBuilder().setRow(probe))
            .setNeighbors(2)
            .setEqualTies(equalTies)
            .build();
    assertThat(view.select(selection, any -> true).getGroups(0).getPositions(0))
        .isEqualTo(
            ProbePosition.newBuilder()
                .setBefore(
                    above.stream()
                        .filter(row -> !equalTies || row.getValue() != probe.getValue())
                        .count())
                .addAllAbove(Lists.reverse(above).stream().limit(2).toList())
                .addAllBelow(others.stream().skip(above.size()).limit(2).toList())
                .build());
  }
}
