package org.tallyring.query.scan;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanPlanOrBuilder;
import org.tallyring.proto.window.Intervals;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** A plan, decoded once for all ranges, and what it needs of each of them. Immutable. */
public final class Scan {

  private final ScanPlan plan;
  private final BucketSet period;
  private final List<BucketSet> slices;
  private final List<Optional<BucketSet>> baselines;

  /** For each column, the times that it reads instead of some slices. */
  private final List<Map<BucketSet, BucketSet>> sliceBaselines = new ArrayList<>();

  private final Map<String, List<Interval>> bounds = new LinkedHashMap<>();
  private final Set<String> attributes = new HashSet<>();

  /** Sorted. Lazy, because a read of a fresh view does not need it. */
  private final Supplier<List<byte[]>> excluded;

  /** Decodes a plan in the calendar of its namespace. */
  public Scan(ScanPlan plan, Calendar calendar) {
    this.plan = plan;
    excluded =
        Suppliers.memoize(() ->
            plan.getExceptList().stream()
                .map(ByteString::toByteArray)
                .sorted(Arrays::compareUnsigned)
                .toList());
    plan.getAttributeFiltersList().forEach(filter -> attributes.add(filter.getName()));
    plan.getByAttributesList().forEach(by -> attributes.add(AttributeGrouping.parse(by).name()));
    period = BucketSet.of(plan.getPeriod(), calendar);
    slices = plan.getSlicesList().stream().map(slice -> BucketSet.of(slice, calendar)).toList();
    baselines =
        plan.getColumnsList().stream()
            .map(column ->
                column.hasBaseline()
                    ? Optional.of(BucketSet.of(column.getBaseline(), calendar))
                    : Optional.<BucketSet>empty())
            .toList();
    List<Interval> shared =
        enclosing(Stream.concat(Stream.of(period), slices.stream()).flatMap(BucketSet::intervals));
    for (int i = 0; i < baselines.size(); i++) {
      List<Period> given = plan.getColumns(i).getSliceBaselinesList();
      Map<BucketSet, BucketSet> bySlice = new HashMap<>();
      for (int slice = 0; slice < Math.min(given.size(), slices.size()); slice++) {
        bySlice.put(slices.get(slice), BucketSet.of(given.get(slice), calendar));
      }
      sliceBaselines.add(bySlice);
      Stream<Interval> ofSlices = bySlice.values().stream().flatMap(BucketSet::intervals);
      bounds.merge(
          plan.getColumns(i).getMetric(),
          baselines
              .get(i)
              .map(baseline -> enclosing(Stream.concat(baseline.intervals(), ofSlices)))
              .orElse(shared),
          (one, other) -> enclosing(Stream.concat(one.stream(), other.stream())));
    }
  }

  /** For each level, the smallest interval that contains all those of that level. */
  private static List<Interval> enclosing(Stream<Interval> intervals) {
    Map<WindowLevel, Interval> byLevel = new EnumMap<>(WindowLevel.class);
    intervals.forEach(interval ->
        byLevel.merge(
            interval.level(),
            interval,
            (one, other) ->
                new Interval(
                    one.level(),
                    one.width(),
                    Math.min(one.startMillis(), other.startMillis()),
                    Math.max(one.endMillis(), other.endMillis()))));
    return List.copyOf(byLevel.values());
  }

  public ScanPlan plan() {
    return plan;
  }

  /** The metrics that are read, each with one interval per level that contains all that is read. */
  public Map<String, List<Interval>> bounds() {
    return Collections.unmodifiableMap(bounds);
  }

  /** The intervals of the whole time. */
  public List<Interval> intervals() {
    return period.added();
  }

  /** Whether the key in a slot is among the plan's excluded keys. */
  public boolean excludes(RangeKeys keys, int slot) {
    // A binary search in place, because copying and hashing every key would dominate the scan.
    for (int from = 0, to = plan.getExceptCount(); from < to; ) {
      int middle = (from + to) / 2;
      int order = keys.compare(slot, excluded.get().get(middle));
      if (order == 0) {
        return true;
      } else if (order < 0) {
        to = middle;
      } else {
        from = middle + 1;
      }
    }
    return false;
  }

  /** The part of {@code ScanPlan.by} that names labels. */
  String byLabels() {
    return plan.getByAttributesCount() == 0 ? plan.getBy() : String.join(",", labelsOf(plan));
  }

  /** The labels that a plan groups by. */
  public static List<String> labelsOf(ScanPlanOrBuilder plan) {
    return LabelGroups.names(plan.getBy()).stream()
        .filter(by -> !plan.getByAttributesList().contains(by))
        .toList();
  }

  /** Whether a plan filters or groups by attributes. */
  public static boolean usesAttributes(ScanPlanOrBuilder plan) {
    return plan.getAttributeFiltersCount() + plan.getByAttributesCount() > 0;
  }

  /** The attributes that it filters or groups by. */
  Set<String> attributes() {
    return attributes;
  }

  /** Whether the labelled counts of a metric are read. */
  public boolean readsLabels(String metric) {
    return !byLabels().isEmpty()
        || plan.getColumnsList().stream()
            .anyMatch(column -> column.getMetric().equals(metric) && column.getFiltersCount() > 0);
  }

  /** Whether the result is wrong unless a metric has a count for every key. */
  public boolean needsEveryKey(String metric) {
    IntStream deciding =
        IntStream.concat(
            IntStream.concat(
                plan.getConditionsList().stream().mapToInt(Condition::getColumn),
                plan.getScoring().getColumnsList().stream().mapToInt(Integer::intValue)),
            plan.getZeros() || (plan.getColumnsCount() > 1 && plan.getKeysCount() == 0)
                ? IntStream.of(0)
                : IntStream.empty());
    return plan.getKind() != ScanPlan.Kind.KIND_EXTENT
        && (usesAttributes(plan)
            || deciding.anyMatch(column -> plan.getColumns(column).getMetric().equals(metric)));
  }

  /** Whether the result is one ranking of keys, which a {@link RankedView} can hold. */
  public boolean isOneRanking() {
    return plan.getRankKeys() && plan.getBy().isEmpty() && slices.isEmpty();
  }

  /**
   * Whether the result ranks all keys, or all but some named ones, by one count, so that a {@link
   * ViewUpdate} can follow it.
   */
  public boolean isMaintainable() {
    return !usesAttributes(plan) && ranksByOneCount(plan);
  }

  /** Whether a plan is a {@linkplain #isMaintainable maintainable} one plus attribute filters. */
  public static boolean filtersMaintainable(ScanPlanOrBuilder plan) {
    return plan.getAttributeFiltersCount() > 0 && ranksByOneCount(plan);
  }

  /** The same scan without attribute filters. */
  public Scan ofAllKeys() {
    return new Scan(
        plan.toBuilder().clearAttributeFilters().build(),
        intervals().getFirst().width().calendar());
  }

  private static boolean ranksByOneCount(ScanPlanOrBuilder plan) {
    return plan.getRankKeys()
        && plan.getBy().isEmpty()
        && plan.getSlicesCount() == 0
        && plan.getColumnsCount() == 1
        && !plan.getColumns(0).hasBaseline()
        && !plan.hasScoring()
        && !plan.getZeros()
        && plan.getConditionsCount() + plan.getKeysCount() == 0
        && plan.getPrefix().isEmpty()
        && plan.getContains().isEmpty()
        && plan.getSearch().isEmpty()
        && plan.getPeriod().getSubtractedCount() == 0;
  }

  /** The same scan of another time. */
  public Scan of(Interval other) {
    return new Scan(
        plan.toBuilder().setPeriod(Period.newBuilder().addAdded(Intervals.toProto(other))).build(),
        other.width().calendar());
  }

  /** How far this scan's span has slid from another's. Empty unless they mostly overlap. */
  public OptionalLong slideMillis(Scan other) {
    Interval span = intervals().get(0);
    Interval from = other.intervals().get(0);
    long distance =
        Math.abs(span.startMillis() - from.startMillis())
            + Math.abs(span.endMillis() - from.endMillis());
    return intervals().size() == 1
            && other.intervals().size() == 1
            && span.level() == from.level()
            && span.width().equals(from.width())
            && distance < span.endMillis() - span.startMillis()
            && Math.abs(span.startMillis() - from.startMillis())
                < from.endMillis() - from.startMillis()
        ? OptionalLong.of(distance)
        : OptionalLong.empty();
  }

  /** Describes what is read, without keys and label values. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner("; ");
    bounds.forEach((metric, intervals) ->
        intervals.forEach(time ->
            text.add(
                metric
                    + (readsLabels(metric) ? " by label" : "")
                    + (time.level() == WindowLevel.ALL
                        ? " of all time"
                        : " from "
                            + time.width().calendar().text(time.startMillis())
                            + " to "
                            + time.width().calendar().text(time.endMillis())))));
    return text + (slices.isEmpty() ? "" : ", in " + slices.size() + " steps");
  }

  BucketSet period() {
    return period;
  }

  List<BucketSet> slices() {
    return slices;
  }

  /** The time that a column reads for the time of a group. */
  BucketSet timeOf(int column, BucketSet group) {
    return sliceBaselines.get(column).getOrDefault(group, baselines.get(column).orElse(group));
  }
}
