package org.tallyring.query.scan;

import com.google.common.math.LongMath;
import com.google.common.primitives.ImmutableIntArray;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.Interval;

/** Reads one column of a scan, and applies its label filters and the scan's key filters. */
final class ColumnReader {

  /** The value of the only group when cells are not split by a label. */
  private static final String UNSPLIT = "";

  private static final int EXCLUDED = -1;

  /** The group of cells with an unknown value that the grouping needs, or that a filter rejects. */
  private static final int UNKNOWN = 0;

  /** The group of cells with an unknown value that may have passed the filters. */
  private static final int UNDECIDED = 1;

  /** The first group that has a value. */
  private static final int FIRST_VALUE = 2;

  private final Scan scan;
  private final ScanColumn column;
  private final int index;
  private final @Nullable MetricCells cells;
  private final int keys;
  private final boolean @Nullable [] matching;
  private final Runnable checkpoint;

  /** The routes of combinations, by the label that splits them. */
  private final Map<String, Routes> routes = new HashMap<>();

  /** What the labelled counts lack of the whole period. Null until labels have been read. */
  private @Nullable Gap unlabelled;

  private Gap unknown = Gap.NONE;
  private Gap undecided = Gap.NONE;

  /** Increments that are in no group: their count, and a bound on what any result lacks of it. */
  private record Gap(long count, long bound) {
    static final Gap NONE = new Gap(0, 0);
    static final Gap OF_VALUES = new Gap(0, Long.MAX_VALUE);

    static Gap of(long count) {
      return new Gap(count, ColumnReader.bound(count));
    }
  }

  /** The group of each combination, and the values from {@link #FIRST_VALUE} on. */
  private record Routes(ImmutableIntArray groups, List<String> values) {}

  /**
   * Creates a reader.
   *
   * @param matching by slot, whether a key passes the key filters; null if all do
   */
  ColumnReader(
      Scan scan,
      int index,
      RangeCounts counts,
      boolean @Nullable [] matching,
      Runnable checkpoint) {
    this.scan = scan;
    this.column = scan.plan().getColumns(index);
    this.index = index;
    this.cells = counts.metric(column.getMetric());
    this.keys = counts.keys().size();
    this.matching = matching;
    this.checkpoint = checkpoint;
    // An extent reads no counts, so it works with any strategy.
    if (cells != null
        && scan.plan().getKind() != ScanPlan.Kind.KIND_EXTENT
        && (cells.kind() == MetricCells.Kind.VALUES) != hasValues()) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_STRATEGY,
          "metric",
          "metric: "
              + column.getMetric()
              + " has another strategy than the aggregator assumed. Retry, or upgrade the aggregator");
    }
  }

  private boolean hasValues() {
    return column.getRule() != ValueRule.VALUE_RULE_NONE;
  }

  GroupColumn emptyColumn(GroupColumn.Mode mode) {
    return new GroupColumn(mode, keys, column.getRule());
  }

  /** Whether the metric has the labels of a grouping, as far as its counts show. */
  boolean hasLabels(String by) {
    return cells == null || cells.labels().containsAll(LabelGroups.names(by));
  }

  GroupColumn read(BucketSet time, GroupColumn.Mode mode) {
    if (column.getFiltersCount() == 0) {
      return unlabelled(scan.timeOf(index, time), mode);
    }
    return split(time, UNSPLIT, mode).getOrDefault(UNSPLIT, emptyColumn(mode));
  }

  private GroupColumn unlabelled(BucketSet time, GroupColumn.Mode mode) {
    if (cells != null && cells.kind() == MetricCells.Kind.HEAVY_HITTERS) {
      List<IntToLongFunction> parts = time.added().stream().map(cells::heavyHitters).toList();
      return GroupColumn.ofHeavyHitters(
          slot -> parts.stream().mapToLong(part -> part.applyAsLong(slot)).sum(), keys);
    }
    GroupColumn group = emptyColumn(mode);
    Router router = new Router(new GroupColumn[] {group}, new int[] {0}, null);
    visit(
        time,
        MetricCells.Grain.KEYS,
        mode == GroupColumn.Mode.SUM && matching == null ? group : null,
        router);
    return group;
  }

  /** The groups that have cells, or with zeros all groups, by their values of some labels. */
  Map<String, GroupColumn> split(BucketSet groupTime, String by, GroupColumn.Mode mode) {
    BucketSet time = scan.timeOf(index, groupTime);
    Routes route = routes.computeIfAbsent(by, this::route);
    GroupColumn[] groups = new GroupColumn[FIRST_VALUE + route.values().size()];
    Arrays.setAll(groups, group -> emptyColumn(mode));
    boolean ofPeriod = groupTime.equals(scan.period());
    // The unknown counts of different keys must not cancel, so they are read by key.
    boolean gapsByKey =
        ofPeriod
            && cells != null
            && cells.kind() == MetricCells.Kind.ADDITIVE
            && (route.groups().contains(UNKNOWN) || route.groups().contains(UNDECIDED));
    if (gapsByKey) {
      groups[UNKNOWN] = emptyColumn(GroupColumn.Mode.DENSE);
      groups[UNDECIDED] = emptyColumn(GroupColumn.Mode.DENSE);
    }
    boolean measures = ofPeriod && unlabelled == null;
    GroupColumn labelled =
        measures ? emptyColumn(hasValues() ? GroupColumn.Mode.DENSE : GroupColumn.Mode.SUM) : null;
    MetricCells.Grain grain =
        mode == GroupColumn.Mode.SUM && matching == null && !gapsByKey
            ? MetricCells.Grain.LABELS
            : MetricCells.Grain.KEYS_AND_LABELS;
    visit(time, grain, null, new Router(groups, route.groups().toArray(), labelled));
    if (labelled != null) {
      GroupColumn all = unlabelled(time, labelled.mode());
      unlabelled =
          hasValues()
              ? differ(all.byKey(), labelled.byKey()) ? Gap.OF_VALUES : Gap.NONE
              : Gap.of(countOf(all) - countOf(labelled));
    }
    if (ofPeriod) {
      // A grouping is read after the root, and its gaps include those of the root.
      unknown = gap(groups[UNKNOWN]);
      undecided = gap(groups[UNDECIDED]);
    }
    Map<String, GroupColumn> byValue = new HashMap<>();
    for (int group = FIRST_VALUE; group < groups.length; group++) {
      // Counts that cancel each other leave no cell. Named keys reach only some ranges and their
      // values.
      if (!groups[group].isEmpty() || (scan.plan().getZeros() && scan.plan().getKeysCount() == 0)) {
        byValue.put(route.values().get(group - FIRST_VALUE), groups[group]);
      }
    }
    return byValue;
  }

  private boolean differ(IntToLongFunction values, IntToLongFunction others) {
    return IntStream.range(0, keys)
        .anyMatch(slot -> values.applyAsLong(slot) != others.applyAsLong(slot));
  }

  private Gap gap(GroupColumn group) {
    if (group.isEmpty()) {
      return Gap.NONE;
    }
    if (hasValues()) {
      return Gap.OF_VALUES;
    }
    int[] slots = group.mode() == GroupColumn.Mode.DENSE ? group.usedSlots() : null;
    if (slots == null) {
      return Gap.of(countOf(group));
    }
    long[] counts = Arrays.stream(slots).mapToLong(group.byKey()).toArray();
    return new Gap(countOf(group), Math.max(boundOfSign(counts, 1), boundOfSign(counts, -1)));
  }

  private static long boundOfSign(long[] counts, int sign) {
    return Arrays.stream(counts)
        .filter(count -> Long.signum(count) == sign)
        .map(ColumnReader::bound)
        .reduce(0, LongMath::saturatedAdd);
  }

  /** The sum modulo 2^64, so that the difference of two is correct even if they overflow. */
  private static long countOf(GroupColumn group) {
    Sum sum = group.sum(slot -> true);
    return Aggregate.valueOf(sum).orElse(sum.getCount());
  }

  private Routes route(String by) {
    List<String> names = LabelGroups.names(by);
    int[] groups = new int[cells == null ? 0 : cells.combinations()];
    Map<String, Integer> values = new LinkedHashMap<>();
    for (int combination = 0; cells != null && combination < groups.length; combination++) {
      groups[combination] = route(cells, combination, names, values);
    }
    return new Routes(ImmutableIntArray.copyOf(groups), List.copyOf(values.keySet()));
  }

  /** The group of a combination. A new group is added to {@code groups}. */
  private int route(
      MetricCells cells, int combination, List<String> by, Map<String, Integer> groups) {
    boolean known = true;
    boolean rejected = false;
    for (Filter filter : column.getFiltersList()) {
      String value = cells.value(combination, filter.getName());
      if (value.equals(LabelRules.UNKNOWN)) {
        known = false;
        rejected |= cells.rejectsUnknownValues(filter);
      } else if (!FilterText.accepts(filter, value)) {
        return EXCLUDED;
      }
    }
    if (!known) {
      return rejected ? UNKNOWN : UNDECIDED;
    }
    List<String> values = by.stream().map(label -> cells.value(combination, label)).toList();
    return values.contains(LabelRules.UNKNOWN)
        ? UNKNOWN
        : groups.computeIfAbsent(
            LabelGroups.group(values.stream()), added -> FIRST_VALUE + groups.size());
  }

  /**
   * Visits the cells of some intervals.
   *
   * @param total takes the stored total of an interval instead of its cells, if there is one
   */
  private void visit(
      BucketSet time, MetricCells.Grain grain, @Nullable GroupColumn total, Router router) {
    if (cells == null) {
      return;
    }
    for (Interval interval : time.added()) {
      checkpoint.run();
      OptionalLong stored = total == null ? OptionalLong.empty() : cells.total(interval);
      if (total != null && stored.isPresent()) {
        total.add(0, stored.getAsLong());
      } else if (column.hasBaseline()
          && !column.getLevel()
          && scan.plan().getScoring().getBaselineMillis() > 0
          && cells.kind() == MetricCells.Kind.DISTINCT) {
        Router ofInterval = router.empty();
        cells.visit(interval, grain, ofInterval);
        router.addEstimates(ofInterval);
      } else {
        cells.visit(interval, grain, router);
      }
    }
    router.sign = -1;
    time.subtracted().forEach(interval -> cells.visit(interval, grain, router));
  }

  /** The count over the whole period that lacks a needed label value; 0 if labels were not read. */
  long unknown() {
    return unlabelled == null ? 0 : unlabelled.count + unknown.count + undecided.count;
  }

  /** A bound on the error that counts without label values cause. */
  long unknownBound() {
    if (Sampling.isDigitMetric(column.getMetric())) {
      return 0;
    }
    return unlabelled == null
        ? 0
        : Stream.of(unlabelled, unknown, undecided)
            .mapToLong(Gap::bound)
            .reduce(0, LongMath::saturatedAdd);
  }

  /** Whether increments that may have passed the label filters are missing. */
  boolean lacksMatches() {
    if (cells == null || column.getFiltersCount() == 0 || unknownBound() == 0) {
      return false;
    }
    return !undecided.equals(Gap.NONE)
        || (!Gap.NONE.equals(unlabelled)
            && column.getFiltersList().stream().noneMatch(cells::rejectsUnlabelled));
  }

  static long bound(long unknown) {
    return Math.abs(Math.max(unknown, -Long.MAX_VALUE));
  }

  CountQuality quality() {
    CountQuality quality = CountQuality.getDefaultInstance();
    for (Interval interval : scan.timeOf(index, scan.period()).added()) {
      quality = cells == null ? quality : Qualities.sum(quality, cells.quality(interval));
    }
    return quality;
  }

  /** Hands cells to the groups of their combinations. */
  private final class Router implements MetricCells.Visitor {

    private final GroupColumn[] groups;
    private final int[] groupOf;

    /** Also takes the cells that label filters exclude. */
    private final @Nullable GroupColumn all;

    private int sign = 1;

    Router(GroupColumn[] groups, int[] groupOf, @Nullable GroupColumn all) {
      this.groups = groups;
      this.groupOf = groupOf;
      this.all = all;
    }

    @Override
    public void count(int slot, int combination, long count) {
      if (matching == null || matching[slot]) {
        if (all != null) {
          all.add(slot, sign * count);
        }
        if (groupOf[combination] != EXCLUDED) {
          groups[groupOf[combination]].add(slot, sign * count);
        }
      }
    }

    @Override
    public void users(int slot, int combination, Users users) {
      if (matching == null || matching[slot]) {
        if (all != null) {
          all.add(slot, users);
        }
        if (groupOf[combination] != EXCLUDED) {
          groups[groupOf[combination]].add(slot, users);
        }
      }
    }

    @Override
    public void value(int slot, int combination, long value, long timeMillis, long order) {
      if (matching == null || matching[slot]) {
        if (all != null) {
          all.offer(slot, value, timeMillis, order);
        }
        if (groupOf[combination] != EXCLUDED) {
          groups[groupOf[combination]].offer(slot, value, timeMillis, order);
        }
      }
    }

    /** A router with the same routes and empty groups. */
    Router empty() {
      return new Router(
          Arrays.stream(groups).map(group -> emptyColumn(group.mode())).toArray(GroupColumn[]::new),
          groupOf,
          all == null ? null : emptyColumn(GroupColumn.Mode.SUM));
    }

    /** Adds the users of another router as numbers, so that a user counts once per interval. */
    void addEstimates(Router other) {
      for (int group = 0; group < groups.length; group++) {
        groups[group].addEstimates(other.groups[group]);
      }
      if (all != null && other.all != null) {
        all.addEstimates(other.all);
      }
    }
  }
}
