package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RowSelection;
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

  private record Key(
      RangeEngine engine, ScanPlan planWithoutTime, WindowLevel level, long length) {}

  /** How often each kind of refresh has happened. */
  final Multiset<RangeView.Refresh> refreshes = HashMultiset.create();

  private final Map<Key, RangeView> views = new HashMap<>();
  private final Map<String, ByteString> excludedKeys = new HashMap<>();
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
          Set<ByteString> except =
              time.level() == WindowLevel.HOUR ? excluded(cluster.owner(range), metric) : Set.of();
          check(cluster.owner(range), plan(metric, time, Map.of()).addAllExcept(except));
          if (metric.getLabelsCount() > 0) {
            check(
                cluster.owner(range),
                plan(metric, time, Map.of("country", "DE")).setAscending(true));
          }
        }
      }
    }
  }

  /** The first top key that a metric had, which is likely to change again. */
  private Set<ByteString> excluded(FlushingEngine owner, MetricDefinition metric) {
    ScanPlan allTime =
        plan(metric, Interval.window(WindowLevel.ALL, 0), Map.of()).clearPeriod().build();
    RangeView view = views.get(new Key(owner.engine, allTime, WindowLevel.ALL, Long.MAX_VALUE));
    if (view != null && !excludedKeys.containsKey(metric.getName())) {
      view.ranking().select(ALL_ROWS, any -> true).getGroups(0).getRowsList().stream()
          .limit(1)
          .forEach(top -> excludedKeys.put(metric.getName(), top.getKey()));
    }
    return Stream.ofNullable(excludedKeys.get(metric.getName())).collect(Collectors.toSet());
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
      checkCurrentProbes(
          previous.ranking(), pinned.getGroups(0).getRowsList(), rows, plan.getAscending());
    }
  }

  /** Several present rows replace their older ones in an earlier ranking, for each other too. */
  private void checkCurrentProbes(
      RankedView earlier, List<KeyRow> earlierRows, List<KeyRow> present, boolean ascending) {
    boolean equalTies = random.nextBoolean();
    List<KeyRow> probes = present.stream().filter(row -> random.nextBoolean()).toList();
    Map<ByteString, KeyRow> rows = new HashMap<>();
    Stream.concat(earlierRows.stream(), probes.stream())
        .forEach(row -> rows.put(row.getKey(), row));
    RowSelection.Builder selection =
        RowSelection.newBuilder().setAllCurrent(true).setEqualTies(equalTies);
    probes.forEach(probe -> selection.addProbesBuilder().setRow(probe));
    var found = earlier.select(selection.build(), any -> true).getGroups(0);
    assertThat(found.getKeys()).isEqualTo(rows.size());
    for (int i = 0; i < probes.size(); i++) {
      KeyRow probe = probes.get(i);
      assertThat(found.getPositions(i).getBefore())
          .isEqualTo(
              rows.values().stream()
                  .filter(row -> RowOrder.of(ascending).compare(row, probe) < 0)
                  .filter(row -> !equalTies || row.getValue() != probe.getValue())
                  .count());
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
