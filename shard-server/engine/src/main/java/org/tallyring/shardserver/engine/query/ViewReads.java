package org.tallyring.shardserver.engine.query;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.v1.Filter;
import org.tallyring.query.scan.RangeAttributes;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeKeys;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ViewUpdate;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.ChangeLog;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.FixedWindowStrategy;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Refreshes one ranking of one range: from its changes if they are known, and otherwise with a
 * scan. Its methods run on the range's writer, and return the work that is left for another thread.
 * The scan's buckets must be retained.
 */
public final class ViewReads {

  /** Applying this many increments takes about a millisecond. */
  private static final int FEW_CHANGES = 1_000;

  /** Each key's lookup visits all changes. This many visits take about a millisecond. */
  private static final int MAX_EXTRA_VISITS = 1_000_000;

  private final ScanReads reads;
  private final long uid;
  private final @Nullable NamespaceCounts namespace;

  /** Null if its changes cannot update the ranking. */
  private final @Nullable MetricCounts metric;

  private final Scan scan;
  private final Runnable checkpoint;

  ViewReads(
      ScanReads reads,
      long uid,
      @Nullable NamespaceCounts namespace,
      Scan scan,
      Runnable checkpoint) {
    this.reads = reads;
    this.uid = uid;
    this.namespace = namespace;
    this.scan = scan;
    this.checkpoint = checkpoint;
    metric =
        namespace != null && scan.isMaintainable()
            ? followable(namespace, scan.plan().getColumns(0))
            : null;
  }

  private static @Nullable MetricCounts followable(NamespaceCounts namespace, ScanColumn column) {
    MetricCounts counts = namespace.metric(column.getMetric());
    return counts != null
            && (counts.keepsValues() || counts.strategy() instanceof FixedWindowStrategy)
            && (column.getFiltersCount() == 0 || namespace.labelled(column.getMetric()) != null)
        ? counts
        : null;
  }

  /**
   * The view as of now.
   *
   * @param previous a view from this engine, whose plan differs at most in its time
   */
  public Supplier<RangeView> refresh(@Nullable RangeView previous) {
    Supplier<RangeView> updated =
        previous == null || metric == null ? null : update(previous, metric);
    if (updated != null) {
      return updated;
    }
    List<CountsVersion> version = reads.version(uid, scan);
    RangeView.Mark mark =
        metric != null && isExact(metric, scan) ? mark(metric, revision(metric)) : null;
    // An increment of any metric and time can add a key whose count is 0 here, and the version
    // does not cover attributes.
    if (previous != null
        && hasSameTime(previous)
        && !scan.plan().getZeros()
        && !Scan.usesAttributes(scan.plan())
        && version.equals(previous.version())) {
      RankedView same = previous.ranking().with(attributes());
      return () -> new RangeView(scan, same, RangeView.Refresh.NONE, mark, version);
    }
    Supplier<RankedView> scanned = freeze(scan);
    return () -> new RangeView(scan, scanned.get(), RangeView.Refresh.SCAN, mark, version);
  }

  /** The present rows of those keys that are ranked. Null if that needs a scan. */
  public @Nullable List<KeyRow> rows(RangeView view, List<ByteString> keys) {
    ChangeLog.Changes changes = metric != null && hasSameTime(view) ? changes(view, metric) : null;
    if (changes == null || changes.size() * (keys.size() - 1) > MAX_EXTRA_VISITS) {
      return null;
    }
    List<KeyRow> rows = new ArrayList<>();
    for (ByteString key : keys) {
      int slot = Objects.requireNonNull(namespace).keys().slotOf(key.toByteArray());
      if (slot != KeyTable.NO_SLOT) {
        replay(view, changes, slot).get().row(slot).ifPresent(rows::add);
      }
    }
    return rows;
  }

  private RangeAttributes attributes() {
    return namespace == null ? RangeAttributes.NONE : namespace.frozenAttributes();
  }

  private boolean hasSameTime(RangeView view) {
    return view.scan().intervals().equals(scan.intervals());
  }

  private ChangeLog.@Nullable Changes changes(RangeView view, MetricCounts counts) {
    RangeView.Mark mark = view.mark();
    return mark == null || !view.ranking().hasAllLabels() || filtersUnknownValues()
        ? null
        : mark.position().until(counts.follow());
  }

  /** Only a scan shows what increments with unknown values mean for a filtered result. */
  private boolean filtersUnknownValues() {
    ScanColumn column = scan.plan().getColumns(0);
    LabelledCounts labelled = Objects.requireNonNull(namespace).labelled(column.getMetric());
    return labelled != null
        && column.getFiltersList().stream()
            .mapToInt(filter -> labelled.labels().indexOf(filter.getName()))
            .anyMatch(label -> label >= 0 && labelled.sets().hasUnknown(label));
  }

  private @Nullable Supplier<RangeView> update(RangeView previous, MetricCounts counts) {
    ChangeLog.Changes changes = changes(previous, counts);
    boolean slides = !hasSameTime(previous);
    if (changes == null || (slides && !canSlide(previous.scan(), counts))) {
      return null;
    }
    Interval from = previous.scan().intervals().get(0);
    Interval to = scan.intervals().get(0);
    Consumer<ViewUpdate> slide =
        between(to.startMillis(), from.startMillis())
            .andThen(between(from.endMillis(), to.endMillis()));
    RangeView.Mark before = Objects.requireNonNull(previous.mark());
    RangeView.Mark mark =
        mark(
            counts,
            slides || before.lateCorrections() != counts.revisions().lateCorrections()
                ? revision(counts)
                : before.revision());
    OptionalLong previousStart = counts.reads().previousWindow(to);
    RangeView.Refresh refresh =
        changes.size() > FEW_CHANGES
            ? RangeView.Refresh.MANY_CHANGES
            : slides || changes.size() > 0 ? RangeView.Refresh.FEW_CHANGES : RangeView.Refresh.NONE;
    Supplier<ViewUpdate> replayed = replay(previous, changes, KeyTable.NO_SLOT);
    RangeAttributes attributes = attributes();
    return () -> {
      ViewUpdate update = replayed.get();
      slide.accept(update);
      RankedView ranking = update.finish(mark.revision(), previousStart).with(attributes);
      boolean same = !slides && ranking.hasRowsOf(previous.ranking());
      return new RangeView(scan, ranking, refresh, mark, same ? previous.version() : null);
    };
  }

  /** A span is read from coarse buckets, and slides by fine ones, so they must add up. */
  private boolean canSlide(Scan from, MetricCounts counts) {
    if (counts.keepsValues()
        || counts.hasGaps()
        || scan.slideMillis(from).isEmpty()
        || reads.lacking(uid, from).isPresent()) {
      return false;
    }
    Interval one = from.intervals().get(0);
    Interval other = scan.intervals().get(0);
    return isExact(counts, scan)
        && Stream.of(
                edge(one.startMillis(), other.startMillis()),
                edge(one.endMillis(), other.endMillis()))
            .flatMap(Optional::stream)
            .allMatch(edge -> isExact(counts, edge));
  }

  /** The scan of the buckets between two times, in either order. */
  private Optional<Scan> edge(long one, long other) {
    Interval span = scan.intervals().get(0);
    return one == other
        ? Optional.empty()
        : Optional.of(
            scan.of(
                new Interval(
                    span.level(), span.width(), Math.min(one, other), Math.max(one, other))));
  }

  /** Adds the buckets between two times, or subtracts them if the times descend. */
  private Consumer<ViewUpdate> between(long start, long end) {
    Optional<Supplier<RankedView>> buckets = edge(start, end).map(this::freeze);
    return update ->
        buckets.ifPresent(frozen -> update.addAll(frozen.get(), Long.signum(end - start)));
  }

  private Supplier<RankedView> freeze(Scan part) {
    RangeCounts counts = reads.freeze(uid, part);
    return () -> new RangeScan(part, counts, checkpoint).view();
  }

  /** Applies the increments that fall into a view's own time and pass its filters. */
  private Supplier<ViewUpdate> replay(RangeView view, ChangeLog.Changes changes, int onlySlot) {
    RangeKeys keys = FrozenRange.keysOf(Objects.requireNonNull(namespace));
    ScanColumn column = scan.plan().getColumns(0);
    boolean filtered = column.getFiltersCount() > 0;
    LabelledCounts labelled = filtered ? namespace.labelled(column.getMetric()) : null;
    IntPredicate accepted =
        labelled == null ? any -> true : filter(labelled, column.getFiltersList());
    return () -> {
      ViewUpdate update = new ViewUpdate(view.ranking(), keys);
      for (Interval time : view.scan().intervals()) {
        long start = time.level() == WindowLevel.ALL ? Long.MIN_VALUE : time.startMillis();
        changes.forEach(
            onlySlot,
            (slot, combination, amount, millis) -> {
              if (millis < start || millis >= time.endMillis() || scan.excludes(keys, slot)) {
                return;
              }
              if (accepted.test(combination)) {
                update.add(slot, amount, millis);
              }
            });
      }
      return update;
    };
  }

  private static IntPredicate filter(LabelledCounts labelled, List<Filter> filters) {
    List<String> labels = labelled.labels();
    LabelSets.Frozen sets = labelled.sets().frozen();
    BitSet decided = new BitSet();
    BitSet accepted = new BitSet();
    return combination -> {
      if (!decided.get(combination)) {
        decided.set(combination);
        accepted.set(
            combination,
            filters.stream()
                .allMatch(filter -> {
                  int label = labels.indexOf(filter.getName());
                  return FilterText.accepts(
                      filter, label < 0 ? LabelRules.NONE : sets.value(combination, label));
                }));
      }
      return accepted.get(combination);
    };
  }

  private static boolean isExact(MetricCounts counts, Scan of) {
    return of.intervals().stream()
        .allMatch(time -> counts.reads().quality(time).equals(CountQuality.EXACT));
  }

  private long revision(MetricCounts counts) {
    return scan.intervals().stream().mapToLong(counts.reads()::revision).sum();
  }

  private static RangeView.Mark mark(MetricCounts counts, long revision) {
    return new RangeView.Mark(counts.follow(), counts.revisions().lateCorrections(), revision);
  }
}
