package org.tallyring.shardserver.view;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.query.RangeView;

/**
 * The rankings that a shard retains: views, which repeated queries refresh, and the moments that
 * readers of pages have pinned. Thread-safe.
 *
 * <p>Superseded views are dropped first, and then the least recently used. The view of the latest
 * rank or page, and the latest pins, stay regardless of their size, so that any one ranking can be
 * paged through. Any other view that alone exceeds the budget is not maintained, because building
 * it would only displace the others.
 */
final class Views {

  static final long REUSE_MILLIS = 1_000;
  static final long CHEAP_REUSE_MILLIS = 250;
  static final long IDLE_MILLIS = 60_000;

  /** Once a span has slid, only queries that are in flight still read its previous view. */
  static final long SUPERSEDED_MILLIS = 3_000;

  private static final int HOLDER_BYTES = 1_024;
  private static final int PIN_BYTES = 160;
  private static final int GROUP_BYTES = 256;
  private static final int SUM_BYTES = 96;

  /** A ranking that has every write that its range acknowledged before a time. */
  record Moment(RangeVersion range, RankedView ranking, long asOfMillis) {}

  /**
   * A range's part of a view.
   *
   * @param reusedUntilMillis until when it serves ranks and pages although its counts change
   */
  record Part(Moment moment, RangeView view, long reusedUntilMillis) {

    /** The time of reuse starts at the end of a refresh, or a slow one would never be reused. */
    static Part after(RangeView view, RangeVersion range, long asOfMillis, long nowMillis) {
      return new Part(
          new Moment(range, view.ranking(), asOfMillis),
          view,
          switch (view.refresh()) {
            case NONE -> asOfMillis;
            case FEW_CHANGES -> nowMillis + CHEAP_REUSE_MILLIS;
            case MANY_CHANGES, SCAN -> nowMillis + REUSE_MILLIS;
          });
    }

    boolean isFresh(long nowMillis) {
      return nowMillis >= moment.asOfMillis
          && (nowMillis < reusedUntilMillis
              || (nowMillis < moment.asOfMillis + CHEAP_REUSE_MILLIS && view.isLatest()));
    }
  }

  /** What the views of a sliding span have in common. */
  private record Shape(long namespaceUid, long revision, ScanPlan planWithoutTime) {}

  private record ViewKey(Shape shape, Period period) {}

  private record PinKey(long namespaceUid, long pinId) {}

  private record Share(int holders, long bytes) {}

  private abstract static class Holder {
    long usedAtMillis;
    boolean superseded;

    abstract void forEachPart(ObjLongConsumer<Object> parts);
  }

  /** The rankings of one plan, by range. */
  static final class View extends Holder {
    /** The refreshes in flight. Each completes with whether its caller abandoned it. */
    final Map<Integer, CompletableFuture<Boolean>> refreshes = new ConcurrentHashMap<>();

    private final Map<Integer, Part> parts = new ConcurrentHashMap<>();
    private final ViewKey key;
    private final Scan scan;

    /** Its size when it last exceeded the budget alone; 0 if it never has. */
    private long neededBytes;

    private View(ViewKey key, Scan scan) {
      this.key = key;
      this.scan = scan;
    }

    /** It may still have the time of the view that this one has slid from. */
    @Nullable Part part(int rangeId, long epoch) {
      Part part = parts.get(rangeId);
      return part != null && part.moment.range.getEpoch() == epoch ? part : null;
    }

    @Override
    void forEachPart(ObjLongConsumer<Object> visitor) {
      visitor.accept(this, HOLDER_BYTES + 6L * scan.plan().getSerializedSize());
      parts.values().forEach(part -> part.view.forEachPart(visitor));
    }
  }

  /** The groups of a ranking of label values, merged over the ranges of one request. */
  private record Groups(ScanResponse result, long bytes) {

    static Groups of(ScanResponse result) {
      return new Groups(
          result,
          HOLDER_BYTES
              + result.getSerializedSize()
              + result.getGroupsList().stream()
                  .mapToLong(group -> GROUP_BYTES + (long) SUM_BYTES * group.getSumsCount())
                  .sum());
    }
  }

  private static final class Pins extends Holder {
    final List<Moment> moments = new ArrayList<>();

    final List<Groups> groups = new ArrayList<>();

    @Override
    void forEachPart(ObjLongConsumer<Object> visitor) {
      moments.forEach(moment -> forEachPart(moment, visitor));
      groups.forEach(each -> visitor.accept(each.result, each.bytes));
    }

    static void forEachPart(Moment moment, ObjLongConsumer<Object> visitor) {
      visitor.accept(moment, PIN_BYTES);
      moment.ranking.forEachPart(visitor);
    }
  }

  private final LongSupplier maxBytes;

  /** By {@link ViewKey} and {@link PinKey}, least recently used first. */
  private final Map<Object, Holder> holders = new LinkedHashMap<>();

  private final SetMultimap<Shape, View> byShape = LinkedHashMultimap.create();
  private final IdentityHashMap<Object, Share> shares = new IdentityHashMap<>();
  private @Nullable Object latestView;
  private @Nullable Object latestPins;
  private long bytes;

  Views(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  private static ViewKey keyOf(NamespaceDefinition namespace, ScanPlan plan) {
    return new ViewKey(
        new Shape(
            namespace.getUid(), namespace.getRevision(), plan.toBuilder().clearPeriod().build()),
        plan.getPeriod());
  }

  /**
   * Records the demand for a ranking, and returns its view.
   *
   * @param atOnce whether further reads are likely. If not, the first request gets no view
   */
  synchronized @Nullable View demand(
      NamespaceDefinition namespace, Scan scan, boolean atOnce, long nowMillis) {
    ViewKey key = keyOf(namespace, scan.plan());
    latestView = atOnce ? key : latestView;
    if (use(key, nowMillis) instanceof View known) {
      return fits(known) ? known : null;
    }
    View view = new View(key, scan);
    Optional<View> previous =
        byShape.get(key.shape).stream()
            .filter(other -> scan.isMaintainable() && scan.slideMillis(other.scan).isPresent())
            .min(Comparator.comparingLong(other -> scan.slideMillis(other.scan).orElseThrow()));
    previous.ifPresent(other -> {
      view.parts.putAll(other.parts);
      view.neededBytes = other.neededBytes;
      other.superseded = true;
    });
    byShape.put(key.shape, view);
    holders.put(key, view);
    use(key, nowMillis);
    view.forEachPart(this::retain);
    trim();
    return (atOnce || previous.isPresent()) && fits(view) ? view : null;
  }

  private boolean fits(View view) {
    return view.key.equals(latestView) || view.neededBytes <= maxBytes.getAsLong();
  }

  synchronized @Nullable View find(NamespaceDefinition namespace, ScanPlan plan) {
    return (View) holders.get(keyOf(namespace, plan));
  }

  /** Replaces a range's part, unless the view has been dropped meanwhile. */
  synchronized void put(View view, Part part) {
    if (holders.get(view.key) == view && fits(view)) {
      part.view.forEachPart(this::retain);
      Part replaced = view.parts.put(part.moment.range.getRangeId(), part);
      if (replaced != null) {
        replaced.view.forEachPart(this::release);
      }
      long budget = maxBytes.getAsLong();
      if (bytes > budget) {
        LongAdder own = new LongAdder();
        view.forEachPart((each, size) -> own.add(size));
        view.neededBytes = own.sum() > budget ? own.sum() : 0;
        if (!fits(view)) {
          dropParts(view, any -> true);
        }
      }
      trim();
    }
  }

  synchronized void pin(long namespaceUid, long pinId, Moment moment, long nowMillis) {
    Moment own = new Moment(moment.range, moment.ranking, moment.asOfMillis);
    addedPins(namespaceUid, pinId, nowMillis).moments.add(own);
    Pins.forEachPart(own, this::retain);
    trim();
  }

  synchronized void pinGroups(long namespaceUid, long pinId, ScanResponse result, long nowMillis) {
    Groups groups = Groups.of(result);
    addedPins(namespaceUid, pinId, nowMillis).groups.add(groups);
    retain(result, groups.bytes);
    trim();
  }

  private Pins addedPins(long namespaceUid, long pinId, long nowMillis) {
    PinKey key = new PinKey(namespaceUid, pinId);
    latestPins = key;
    Pins pins = (Pins) holders.computeIfAbsent(key, absent -> new Pins());
    use(key, nowMillis);
    return pins;
  }

  /** The moments of a pin id; empty if they have been dropped. */
  synchronized List<Moment> pinned(long namespaceUid, long pinId, long nowMillis) {
    return List.copyOf(usedPins(namespaceUid, pinId, nowMillis).moments);
  }

  /** The groups of a pin id; empty if they have been dropped. */
  synchronized List<ScanResponse> pinnedGroups(long namespaceUid, long pinId, long nowMillis) {
    return usedPins(namespaceUid, pinId, nowMillis).groups.stream().map(Groups::result).toList();
  }

  private Pins usedPins(long namespaceUid, long pinId, long nowMillis) {
    PinKey key = new PinKey(namespaceUid, pinId);
    if (!(holders.get(key) instanceof Pins pins) || isIdle(pins, nowMillis)) {
      return new Pins();
    }
    latestPins = key;
    use(key, nowMillis);
    return pins;
  }

  private @Nullable Holder use(Object key, long nowMillis) {
    Holder holder = holders.remove(key);
    if (holder != null) {
      holder.usedAtMillis = nowMillis;
      holder.superseded = false;
      holders.put(key, holder);
    }
    return holder;
  }

  private static boolean isIdle(Holder holder, long nowMillis) {
    long limit = holder.superseded ? SUPERSEDED_MILLIS : IDLE_MILLIS;
    return Math.abs(nowMillis - holder.usedAtMillis) >= limit;
  }

  /**
   * Drops what is idle or over the budget, and the parts that cannot be refreshed: their range has
   * left the shard, or has dropped their keys. Pins keep such keys, and are charged for them.
   */
  synchronized void expire(IntPredicate owned, long nowMillis) {
    for (Iterator<Holder> all = holders.values().iterator(); all.hasNext(); ) {
      Holder holder = all.next();
      if (isIdle(holder, nowMillis)) {
        all.remove();
        drop(holder);
      } else if (holder instanceof View view) {
        dropParts(
            view,
            moment -> !owned.test(moment.range.getRangeId()) || moment.ranking.hasAbandonedKeys());
      } else {
        holder.forEachPart(this::retain);
        holder.forEachPart(this::release);
      }
    }
    trim();
  }

  private void dropParts(View view, Predicate<Moment> dropped) {
    view.parts.forEach((range, part) -> {
      if (dropped.test(part.moment)) {
        view.parts.remove(range);
        part.view.forEachPart(this::release);
      }
    });
  }

  private void trim() {
    long budget = maxBytes.getAsLong();
    if (bytes > budget) {
      for (View view : List.copyOf(byShape.values())) {
        if (view.superseded) {
          holders.remove(view.key);
          drop(view);
        }
      }
    }
    for (var oldest = holders.entrySet().iterator(); bytes > budget && oldest.hasNext(); ) {
      Map.Entry<Object, Holder> each = oldest.next();
      if (!each.getKey().equals(latestView) && !each.getKey().equals(latestPins)) {
        drop(each.getValue());
        oldest.remove();
      }
    }
  }

  private void drop(Holder holder) {
    holder.forEachPart(this::release);
    if (holder instanceof View view) {
      byShape.remove(view.key.shape, view);
      view.parts.clear();
    }
  }

  private void retain(Object part, long size) {
    Share before = shares.getOrDefault(part, new Share(0, 0));
    shares.put(part, new Share(before.holders + 1, size));
    bytes += size - before.bytes;
  }

  private void release(Object part, long size) {
    Share before = Objects.requireNonNull(shares.remove(part));
    if (before.holders == 1) {
      bytes -= before.bytes;
    } else {
      shares.put(part, new Share(before.holders - 1, before.bytes));
    }
  }

  /** The heap of all retained rankings. */
  synchronized long bytes() {
    return bytes;
  }
}
