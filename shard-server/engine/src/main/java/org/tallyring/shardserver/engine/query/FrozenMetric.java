package org.tallyring.shardserver.engine.query;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.Filter;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.RangeKeys;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.Users;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.ExactStore;
import org.tallyring.shardserver.engine.counts.LayeredSummary;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.CellStrategy;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.Interval;

/**
 * One metric of a {@link FrozenRange}. Created on the range's writer, and read by one other thread.
 */
final class FrozenMetric implements MetricCells {

  /** A lookup decodes a whole block per layer, so this many cost about as much as a scan. */
  private static final int LOOKUPS_PER_SCAN = 64;

  private final Source plain;
  private final @Nullable Source labelled;
  private final List<String> labels;
  private final List<Interval> extents;
  private final OptionalLong previousStartMillis;
  private final Supplier<RangeKeys> keys;
  private final Map<Interval, FrequentKeys> frequent = new HashMap<>();
  private final Set<Filter> ofExemptValues = new HashSet<>();
  private final Set<Filter> ofAdmittedValues = new HashSet<>();

  /** The index of each key that the plan names or selects, by slot; null if it reads all keys. */
  private final @Nullable Map<Integer, Integer> named;

  /**
   * Counts whose heads are indexed by key or by label set. Layers are always indexed by key and
   * combination.
   */
  private static final class Source {
    final MetricCounts counts;
    final LabelSets.@Nullable Frozen sets;

    /** The slots of the heads to read; null for all. */
    final int @Nullable [] selectedSlots;

    Source(
        MetricCounts live,
        LabelSets.@Nullable Frozen sets,
        int @Nullable [] selectedSlots,
        List<Interval> bounds,
        History reader) {
      this.counts = live.frozen(bounds, selectedSlots, reader);
      this.sets = sets;
      this.selectedSlots = selectedSlots;
    }

    int keySlot(int slot) {
      return sets == null ? slot : sets.store().keySlot(slot);
    }

    int combination(int slot) {
      return sets == null ? 0 : sets.store().combination(slot);
    }
  }

  FrozenMetric(
      NamespaceCounts namespace,
      MetricCounts live,
      Scan scan,
      @Nullable Map<Integer, Integer> named,
      Supplier<RangeKeys> keys) {
    this.named = named;
    this.keys = keys;
    boolean ofExtent = scan.plan().getKind() == ScanPlan.Kind.KIND_EXTENT;
    List<Interval> bounds =
        ofExtent ? List.of() : scan.bounds().getOrDefault(live.name(), List.of());
    History reader = new History(namespace.history().files());
    plain =
        new Source(live, null, named == null ? null : Ints.toArray(named.keySet()), bounds, reader);
    LabelledCounts byLabel = namespace.labelled(live.name());
    labels = byLabel == null ? List.of() : byLabel.labels();
    if (byLabel != null && scan.readsLabels(live.name())) {
      // Before the sets are frozen, because pages can add some.
      byLabel.counts().buckets().pageIn(bounds);
    }
    labelled =
        byLabel == null || !scan.readsLabels(live.name())
            ? null
            : new Source(
                byLabel.counts(),
                byLabel.sets().frozen(),
                named == null
                    ? null
                    : named.keySet().stream().flatMapToInt(byLabel.sets()::setsOf).toArray(),
                bounds,
                reader);
    if (byLabel != null) {
      scan.plan().getColumnsList().stream()
          .filter(column -> column.getMetric().equals(live.name()))
          .flatMap(column -> column.getFiltersList().stream())
          .distinct()
          .forEach(filter -> classify(filter, byLabel, bounds));
    }
    extents = ofExtent ? live.buckets().extents() : List.of();
    previousStartMillis = live.reads().previousWindow(scan.intervals().get(0));
  }

  /** Consults the dictionary and the limits now, because only the writer may read them. */
  private void classify(Filter filter, LabelledCounts byLabel, List<Interval> bounds) {
    int label = byLabel.labels().indexOf(filter.getName());
    if (label < 0 || filter.getOperator() != Filter.Operator.OPERATOR_IN) {
      return;
    }
    LabelSets sets = byLabel.sets();
    if (filter.getValuesList().stream().allMatch(value -> sets.isExempt(label, value))) {
      ofExemptValues.add(filter);
    }
    if (sets.wereAdmitted(byLabel.limits(), bounds, label, filter.getValuesList())) {
      ofAdmittedValues.add(filter);
    }
  }

  @Override
  public boolean rejectsUnknownValues(Filter filter) {
    return ofExemptValues.contains(filter);
  }

  @Override
  public boolean rejectsUnlabelled(Filter filter) {
    return ofAdmittedValues.contains(filter);
  }

  @Override
  public Kind kind() {
    return plain.counts.strategy().kind();
  }

  @Override
  public List<String> labels() {
    return labels;
  }

  @Override
  public int combinations() {
    return labelled == null ? 0 : sets().combinationCount();
  }

  @Override
  public String value(int combination, String label) {
    return labels.contains(label)
        ? sets().value(combination, labels.indexOf(label))
        : LabelRules.NONE;
  }

  private LabelSets.Frozen sets() {
    return Objects.requireNonNull(Objects.requireNonNull(labelled).sets);
  }

  @Override
  public void visit(Interval interval, Grain grain, Visitor visitor) {
    Source source = grain == Grain.KEYS ? plain : labelled;
    if (source == null) {
      return;
    }
    if (source.counts.strategy() instanceof CellStrategy strategy) {
      for (BucketCounts bucket : source.counts.buckets().covering(interval)) {
        visitCells(source, strategy.cells(bucket), bucket.exact().layers(), visitor);
      }
      return;
    }
    if (source.counts.keepsValues()) {
      source
          .counts
          .buckets()
          .covering(interval)
          .forEach(bucket -> visitValues(source, bucket.exact(), visitor));
      return;
    }
    visitSums(source, source.counts.reads().parts(interval), grain, visitor::count);
  }

  private void visitSums(
      Source source, List<SlotCounts> parts, Grain grain, Layer.CellConsumer visitor) {
    LayeredCounts layered = LayeredCounts.of(parts);
    if (named == null && grain == Grain.LABELS) {
      SlotCounts.Consumer cells = (set, count) -> visitor.accept(0, source.combination(set), count);
      layered.heads().forEach(head -> head.forEach(Long.MIN_VALUE, cells));
      layered.layers().forEachSubtotal(visitor);
      return;
    }
    layered.heads().forEach(head -> visitHead(source, head, visitor));
    Map<Integer, Integer> indexes = named;
    if (indexes == null) {
      layered.layers().forEach(visitor);
    } else if (indexes.size() <= LOOKUPS_PER_SCAN) {
      indexes.forEach((slot, index) ->
          layered
              .layers()
              .forEachOf(
                  slot, (same, combination, count) -> visitor.accept(index, combination, count)));
    } else {
      layered
          .layers()
          .forEach((slot, combination, count) -> {
            if (indexes.containsKey(slot)) {
              visitor.accept(index(slot), combination, count);
            }
          });
    }
  }

  private void visitValues(Source source, ExactStore store, Visitor visitor) {
    Map<Integer, Integer> indexes = named;
    Layer.ValueConsumer cells =
        (slot, combination, value, time, order) -> {
          if (indexes == null || indexes.containsKey(slot)) {
            visitor.value(index(slot), combination, value, time, order);
          }
        };
    store.visitHeadValues(
        source.selectedSlots,
        (slot, value, time, order) ->
            cells.acceptValue(source.keySlot(slot), source.combination(slot), value, time, order));
    for (Layer layer : store.layers()) {
      if (indexes == null || indexes.size() > LOOKUPS_PER_SCAN) {
        layer.forEach(cells);
      } else {
        indexes.keySet().forEach(slot -> layer.forEachOf(slot, cells));
      }
    }
  }

  private void visitHead(Source source, SlotCounts head, Layer.CellConsumer visitor) {
    SlotCounts.Consumer cells =
        (slot, count) ->
            visitor.accept(index(source.keySlot(slot)), source.combination(slot), count);
    if (source.selectedSlots == null) {
      head.forEach(Long.MIN_VALUE, cells);
      return;
    }
    if (head instanceof LayeredSummary && source.selectedSlots.length > LOOKUPS_PER_SCAN) {
      CountSum scanned = new CountSum();
      head.addTo(scanned, 1);
      visitHead(source, scanned, visitor);
      return;
    }
    for (int slot : source.selectedSlots) {
      long count = head.get(slot);
      if (count != 0) {
        cells.accept(slot, count);
      }
    }
  }

  private void visitCells(
      Source source, CellStrategy.Cells head, List<Layer> layers, Visitor visitor) {
    Set<Long> replaced = new HashSet<>();
    IntConsumer visit =
        slot -> {
          Users users = head.users(slot);
          if (users != null) {
            visitor.users(index(source.keySlot(slot)), source.combination(slot), users);
            if (!layers.isEmpty()) {
              replaced.add(CellCursor.cellOf(source.keySlot(slot), source.combination(slot)));
            }
          }
        };
    if (source.selectedSlots == null) {
      head.forEachSlot(visit);
    } else {
      Arrays.stream(source.selectedSlots).forEach(visit);
    }
    ObjIntConsumer<CellCursor> visitUpTo =
        (cells, lastSlot) -> {
          while (cells.next() && cells.slot() <= lastSlot) {
            if ((named == null || named.containsKey(cells.slot()))
                && !replaced.contains(CellCursor.cellOf(cells.slot(), cells.combination()))) {
              visitor.users(index(cells.slot()), cells.combination(), head.users(cells.sketch()));
            }
          }
        };
    if (named == null || named.size() > LOOKUPS_PER_SCAN) {
      visitUpTo.accept(CellCursor.sumOf(layers), Integer.MAX_VALUE);
    } else {
      for (int slot : named.keySet()) {
        visitUpTo.accept(CellCursor.from(layers, CellCursor.cellOf(slot, 0)), slot);
      }
    }
  }

  private int index(int keySlot) {
    return named == null ? keySlot : Objects.requireNonNull(named.get(keySlot));
  }

  /** Whether heavy hitters have buckets from before their swap. */
  boolean hasExactCounts(Interval interval) {
    return !exactParts(interval).isEmpty();
  }

  private List<SlotCounts> exactParts(Interval interval) {
    return HeavyHittersStrategy.exactParts(plain.counts.buckets().covering(interval));
  }

  FrequentKeys frequent(Interval interval) {
    return frequent.computeIfAbsent(interval, plain.counts.reads()::frequent);
  }

  @Override
  public IntToLongFunction heavyHitters(Interval interval) {
    RangeKeys bySlot = keys.get();
    IntFunction<ByteString> key = slot -> UnsafeByteOperations.unsafeWrap(bySlot.get(slot));
    long[] counts = new long[named != null || hasExactCounts(interval) ? bySlot.size() : 0];
    visitSums(
        plain,
        LayeredCounts.combine(exactParts(interval)),
        Grain.KEYS,
        (slot, combination, count) -> counts[slot] += count);
    if (named == null) {
      FrequentKeys held = frequent(interval);
      return slot -> (counts.length == 0 ? 0 : counts[slot]) + held.count(key.apply(slot));
    }
    // A series must not retain the sketches of all its buckets.
    for (BucketCounts bucket : plain.counts.buckets().covering(interval)) {
      FrequentKeys held = plain.counts.reads().frequent(bucket.interval());
      Arrays.setAll(counts, slot -> counts[slot] + held.count(key.apply(slot)));
    }
    return slot -> counts[slot];
  }

  @Override
  public OptionalLong total(Interval interval) {
    return named == null ? plain.counts.reads().total(interval) : OptionalLong.empty();
  }

  @Override
  public CountQuality quality(Interval interval) {
    CountQuality quality = plain.counts.reads().quality(interval).toProto();
    // Merging the sketches of several buckets can evict further keys.
    FrequentKeys merged = frequent.get(interval);
    return merged == null
        ? quality
        : quality.toBuilder()
            .setMaxError(Math.max(quality.getMaxError(), merged.maxError()))
            .build();
  }

  @Override
  public long revision(Interval interval) {
    return plain.counts.reads().revision(interval);
  }

  @Override
  public List<Interval> extents() {
    return extents;
  }

  @Override
  public OptionalLong previousStartMillis() {
    return previousStartMillis;
  }
}
