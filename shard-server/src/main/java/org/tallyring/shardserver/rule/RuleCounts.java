package org.tallyring.shardserver.rule;

import com.google.common.base.Suppliers;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Lists;
import com.google.common.collect.Table;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.FirstUse;
import org.tallyring.query.plan.Slices;
import org.tallyring.query.plan.Variances;
import org.tallyring.query.usual.Usual;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.query.usual.UsualRule;
import org.tallyring.query.usual.WindowCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.topology.window.Interval;

/** Reads counts for one round of a rule's checks, whose ranges share the results. Blocks. */
final class RuleCounts {

  private final NamespaceDefinition namespace;
  private final ThresholdRule rule;
  private final RuleWindows windows;
  private final UsualRule usualRule;
  private final Function<ScanRequest, ScanResponse> scanner;
  private final Map<ScanRequest, ScanResponse> ofCluster = new HashMap<>();
  private final Map<Interval, Long> totals = new HashMap<>();
  private final Supplier<Extent> extent = Suppliers.memoize(this::readExtent);
  private final Supplier<Long> firstUseMillis = Suppliers.memoize(this::readFirstUseMillis);

  /**
   * Reads nothing yet.
   *
   * @param scanner throws unless every requested range responds
   */
  RuleCounts(
      NamespaceDefinition namespace,
      ThresholdRule rule,
      long nowMillis,
      Function<ScanRequest, ScanResponse> scanner) {
    this.namespace = namespace;
    this.rule = rule;
    this.scanner = scanner;
    windows = RuleWindows.of(namespace, rule, nowMillis);
    double unit = (double) Decimals.unit(Namespaces.scale(namespace, rule.getMetric()));
    usualRule = new UsualRule(rule, unit, /* format6= */ false);
  }

  UsualRule usualRule() {
    return usualRule;
  }

  RuleWindows windows() {
    return windows;
  }

  private ScanColumn column() {
    return ScanColumn.newBuilder()
        .setMetric(rule.getMetric())
        .addAllFilters(rule.getWhereList())
        .build();
  }

  private ScanResponse scanCluster(ScanPlan plan) {
    return ofCluster.computeIfAbsent(
        ScanRequest.newBuilder().setNamespace(namespace.getName()).setPlan(plan).build(), scanner);
  }

  private ScanResponse rank(int rangeId, ScanPlan.Builder plan) {
    return scanner.apply(
        ScanRequest.newBuilder()
            .setNamespace(namespace.getName())
            .setPlan(plan.setRankKeys(true))
            .addRanges(rangeId)
            .setRows(RowSelection.newBuilder().setK(Limits.RANKED_KEYS))
            .build());
  }

  private static List<Period> periods(List<Interval> intervals) {
    return intervals.stream().map(each -> Slices.period(List.of(each))).toList();
  }

  /** Whether an interval is within its retention by the clock, which takes no scan. */
  boolean isRecent(Interval interval) {
    return interval.startMillis()
        > new RetentionCutoffs()
            .of(interval.level(), namespace, windows.width().calendar(), windows.nowMillis());
  }

  /** Whether any range has counted the metric. */
  boolean hasAny() {
    return extents().getExtentsCount() > 0;
  }

  Extent extent() {
    return extent.get();
  }

  private Extent readExtent() {
    return Extent.of(extents(), windows.width(), windows.nowMillis());
  }

  private ScanResponse extents() {
    return scanCluster(Extent.scan(List.of(rule.getMetric())));
  }

  /**
   * The sums of some intervals, which each range reads at one moment.
   *
   * @param ofMetric whether to ignore the rule's key and filters
   */
  long[] sums(List<Interval> intervals, boolean ofMetric) {
    ScanPlan.Builder plan =
        Slices.scan(
            ofMetric ? column().toBuilder().clearFilters().build() : column(), periods(intervals));
    if (!ofMetric && !rule.getKey().isEmpty()) {
      plan.addKeys(rule.getKey());
    }
    return Slices.sums(scanCluster(plan.build()), intervals.size());
  }

  /** The totals of some intervals, of which those are read that this round has not. */
  ToLongFunction<Interval> totals(List<Interval> intervals) {
    List<Interval> missing = intervals.stream().filter(each -> !totals.containsKey(each)).toList();
    if (!missing.isEmpty()) {
      long[] sums = sums(missing, /* ofMetric= */ false);
      IntStream.range(0, sums.length).forEach(i -> totals.put(missing.get(i), sums[i]));
    }
    return interval -> Objects.requireNonNull(totals.get(interval));
  }

  /** The start of the metric's history; {@link Long#MAX_VALUE} if it has none. */
  long firstUseMillis() {
    return firstUseMillis.get();
  }

  private long readFirstUseMillis() {
    return FirstUse.of(extent(), windows.width(), this::withCounts).startMillis();
  }

  private List<Interval> withCounts(List<Interval> days) {
    long[] sums = sums(days, /* ofMetric= */ true);
    return IntStream.range(0, sums.length).filter(i -> sums[i] != 0).mapToObj(days::get).toList();
  }

  long historyFromMillis(Interval window) {
    return Math.max(firstUseMillis(), extent().kept().from(window.level()));
  }

  /** Passes on the counts of each of some keys of one range, or of the total for the empty key. */
  void forEach(
      int rangeId,
      Collection<ByteString> keys,
      Downtime downtime,
      ToLongFunction<ByteString> levelFromMillis,
      BiConsumer<ByteString, WindowCounts> action) {
    for (List<ByteString> part : Lists.partition(List.copyOf(keys), KeyCounts.MAX_KEYS)) {
      KeyCounts counts = new KeyCounts(this, rangeId, part, downtime);
      part.forEach(key -> action.accept(key, counts.of(key, levelFromMillis.applyAsLong(key))));
    }
  }

  /** The sampling variances of some keys, or of the total under the empty key. */
  Table<ByteString, Interval, Double> variances(
      int rangeId, List<ByteString> keys, List<Interval> intervals) {
    if (!Namespaces.isSampled(namespace, rule.getMetric())) {
      return HashBasedTable.create();
    }
    ScanPlan.Builder plan =
        Slices.scan(column(), periods(intervals))
            .addAllColumns(Variances.columns(column()))
            .setOutputs(1 + Sampling.DIGITS);
    Table<ByteString, Interval, Double> variances = HashBasedTable.create();
    for (ScanGroup group :
        (rule.getTotal() ? scanCluster(plan.build()) : rank(rangeId, plan.addAllKeys(keys)))
            .getGroupsList()) {
      if (group.getId().hasSlice()) {
        Interval interval = intervals.get(group.getId().getSlice());
        variances.put(ByteString.EMPTY, interval, Variances.of(group));
        group
            .getRowsList()
            .forEach(row ->
                variances.put(
                    row.getKey(), interval, Variances.of(Longs.toArray(row.getCountsList()))));
      }
    }
    return variances;
  }

  /** The counts of some keys, or of the total under the empty key. */
  Table<ByteString, Interval, Long> counts(
      int rangeId, List<ByteString> keys, List<Interval> intervals) {
    Table<ByteString, Interval, Long> counts = HashBasedTable.create();
    if (rule.getTotal()) {
      ToLongFunction<Interval> sums = totals(intervals);
      intervals.forEach(each -> counts.put(ByteString.EMPTY, each, sums.applyAsLong(each)));
      return counts;
    }
    for (ScanGroup group :
        rank(rangeId, Slices.scan(column(), periods(intervals)).addAllKeys(keys)).getGroupsList()) {
      group
          .getRowsList()
          .forEach(row ->
              counts.put(row.getKey(), intervals.get(group.getId().getSlice()), row.getValue()));
    }
    return counts;
  }

  /**
   * The largest keys of a range that reached the rule's {@code below} in one window and not in a
   * later one.
   */
  List<ByteString> fallenBelow(int rangeId, Interval earlier, Interval window) {
    Filter.Builder bound = Filter.newBuilder().addValues(Long.toString(rule.getBelow()));
    ScanPlan.Builder plan =
        ScanPlan.newBuilder()
            .setOutputs(1)
            .setPeriod(Slices.period(List.of(earlier)))
            .addColumns(column())
            .addColumns(columnOf(List.of(window)))
            .addConditions(
                Condition.newBuilder()
                    .setColumn(0)
                    .setFilter(bound.setOperator(Filter.Operator.OPERATOR_AT_LEAST).build()))
            .addConditions(
                Condition.newBuilder()
                    .setColumn(1)
                    .setFilter(bound.setOperator(Filter.Operator.OPERATOR_BELOW).build()));
    return rows(rank(rangeId, plan)).map(KeyRow::getKey).toList();
  }

  /**
   * The keys of a range that may be unusually low: by half the rule's score, or by 1 for a
   * percentage, at the lowest spread.
   */
  List<ByteString> falling(int rangeId, Interval window) {
    UsualHistory history = usualRule.history(window, historyFromMillis(window));
    if (!history.isSufficient()) {
      return List.of();
    }
    // An incident can fill the latest two references, which this ranking does not omit.
    List<Interval> older =
        usualRule.history(window.daysBefore(14), historyFromMillis(window)).references();
    return Stream.of(history.references(), older.stream().limit(3).toList())
        .filter(references -> !references.isEmpty())
        .flatMap(references -> falling(rangeId, window, references))
        .distinct()
        .limit(Limits.RANKED_KEYS)
        .toList();
  }

  private Stream<ByteString> falling(int rangeId, Interval window, List<Interval> references) {
    ScanPlan.Builder plan =
        ScanPlan.newBuilder()
            .setOutputs(1)
            .setAscending(true)
            .setPeriod(Slices.period(List.of(window)))
            .addColumns(column());
    references.forEach(
        week -> plan.addColumns(columnOf(List.of(week))).addColumns(columnOf(List.of())));
    plan.getScoringBuilder()
        .addAllColumns(IntStream.range(0, plan.getColumnsCount()).boxed().toList())
        .addAllScales(Collections.nCopies(2, Namespaces.scale(namespace, rule.getMetric())))
        .setMinCount(rule.getLimit())
        .getUsualBuilder()
        .addNoise(Usual.MIN_NOISE);
    return rows(rank(rangeId, plan))
        .filter(
            row -> row.getValue() / 1e6 <= (rule.hasBelowUsual() ? -rule.getBelowUsual() / 2 : -1))
        .map(KeyRow::getKey);
  }

  private ScanColumn.Builder columnOf(List<Interval> intervals) {
    return column().toBuilder().setBaseline(Slices.period(intervals));
  }

  private static Stream<KeyRow> rows(ScanResponse response) {
    return response.getGroupsList().stream().flatMap(group -> group.getRowsList().stream());
  }
}
