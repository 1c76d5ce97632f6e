package org.tallyring.shardserver.engine.range;

import static org.tallyring.shardserver.engine.range.HeldNamespace.IN_ORDER;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;

/**
 * Measures the namespaces of a range, and groups the loaded ones by their {@link EvictionCost}. A
 * namespace is measured again only after {@link #markStale}. The totals are always the sums of the
 * last measurements.
 */
public final class NamespaceSizes {

  private final EngineState state;
  private final NamespaceSchedule schedule;

  /** Only {@link RangeNamespaces} changes this map. */
  private final Map<Long, HeldNamespace> byUid;

  /** The loaded namespaces by their cost as last measured, least recently used first. */
  private final Map<EvictionCost, Set<HeldNamespace>> loaded = new EnumMap<>(EvictionCost.class);

  // Changed since their last measurement. Separate, so that a load rarely measures a large one.
  private final NavigableSet<HeldNamespace> staleCheap = new TreeSet<>(IN_ORDER);
  private final NavigableSet<HeldNamespace> staleOthers = new TreeSet<>(IN_ORDER);

  private final List<Set<Long>> watchers = new ArrayList<>();
  private Measurement total = Measurement.NONE;
  private long cheapBytes;
  private int measuredFormat;
  private boolean measuredCrowded;
  private long visits;

  NamespaceSizes(EngineState state, Map<Long, HeldNamespace> byUid, NamespaceSchedule schedule) {
    this.state = state;
    this.byUid = byUid;
    this.schedule = schedule;
    state.sessions.onResize(this::notifyWatchers);
    state.rejections.onResize(this::notifyWatchers);
  }

  Set<HeldNamespace> loaded(EvictionCost cost) {
    return loaded.computeIfAbsent(cost, absent -> new LinkedHashSet<>());
  }

  /** Makes a loaded namespace the most recently used one of its cost. */
  void touch(HeldNamespace held) {
    if (held.cost != null && held.cost != EvictionCost.PROHIBITIVE) {
      loaded(held.cost).remove(held);
      loaded(held.cost).add(held);
    }
  }

  void markStale(HeldNamespace held) {
    (held.cost == null || held.cost == EvictionCost.LOW ? staleCheap : staleOthers).add(held);
  }

  /** Accounts for a namespace that has only its directory entry. */
  void unloaded(HeldNamespace held) {
    staleCheap.remove(held);
    staleOthers.remove(held);
    account(held, Measurement.of(held.report()), null);
  }

  void remove(HeldNamespace held) {
    account(held, Measurement.NONE.plusBytes(-held.bytes()), null);
    staleCheap.remove(held);
    staleOthers.remove(held);
  }

  /** Measures the changed namespaces, and returns the sum over all. */
  public Measurement total() {
    followFormat();
    measure(staleCheap);
    measure(staleOthers);
    return total;
  }

  /** The heap of all namespaces, as last measured. */
  long measuredBytes() {
    return total.size().bytes();
  }

  /** The heap of the namespaces of low cost, as last measured. */
  long cheapBytes() {
    return cheapBytes;
  }

  /** Marks all loaded namespaces as stale if the rules for their cost have changed. */
  void followFormat() {
    if (measuredFormat == state.history.format() && measuredCrowded == state.history.isCrowded()) {
      return;
    }
    if (Feature.EVICTION.isIn(measuredFormat)
        && !Feature.BLOBS.isIn(measuredFormat)
        && state.history.isPaging()) {
      // The records of format 5 can now be flushed.
      byUid
          .values()
          .forEach(
              held -> state.head.addFrozen(held.entry == null ? 0 : held.entry.record().length()));
    }
    measuredFormat = state.history.format();
    measuredCrowded = state.history.isCrowded();
    loaded.values().forEach(ofCost -> ofCost.forEach(this::markStale));
  }

  /** The heap of a namespace. */
  public StateSize size(HeldNamespace held) {
    total();
    return held.measured.size();
  }

  /**
   * The heap that counts against a namespace's {@code max_memory}, which eviction does not change.
   */
  public long quotaBytes(HeldNamespace held) {
    total();
    return held.quotaBytes;
  }

  /** The heap of a namespace that its eviction and a flush would free. */
  public long evictableBytes(HeldNamespace held) {
    long loadedBytes = size(held).bytes() - held.measuredOwnBytes;
    if (!state.history.isPaging()
        || (held.cost == EvictionCost.PROHIBITIVE && loadedBytes > EvictionCost.MAX_BYTES)) {
      return 0;
    }
    return loadedBytes
        + (held.entry == null || held.entry.record().location() != null
            ? 0
            : held.entry.record().length());
  }

  void measureCheap() {
    measure(staleCheap);
  }

  void measureOthers() {
    measure(staleOthers);
  }

  private void measure(NavigableSet<HeldNamespace> stale) {
    for (HeldNamespace held = stale.pollFirst(); held != null; held = stale.pollFirst()) {
      visits++;
      NamespaceCounts counts = Objects.requireNonNull(held.counts);
      StateSize size = counts.size();
      long headBytes = state.head.bytes(counts);
      EvictionCost cost =
          EvictionCost.of(counts, size.bytes(), headBytes, () -> state.head.pageableBytes(counts));
      account(held, Measurement.of(counts, size, cost == EvictionCost.LOW ? 0 : headBytes), cost);
      if (held.entry == null) {
        held.quotaBytes =
            counts.definition().getLimits().hasMaxMemory()
                ? size.bytes() - state.head.flushableBytes(counts)
                : 0;
      }
      schedule.rescheduleExpiry(held, counts, cost);
    }
  }

  /** Updates the sizes after directory entries have changed, or their blobs have left the heap. */
  public void measureEntries() {
    for (HeldNamespace held : byUid.values()) {
      if (held.entry != null && held.bytes() != held.measuredOwnBytes) {
        account(held, held.measured.plusBytes(-held.measuredOwnBytes), held.cost);
      }
    }
  }

  /** Records a measurement of the counts, and adds {@link HeldNamespace#bytes}. */
  private void account(HeldNamespace held, Measurement ofCounts, @Nullable EvictionCost cost) {
    held.measuredOwnBytes = held.bytes();
    Measurement measured = ofCounts.plusBytes(held.measuredOwnBytes);
    cheapBytes +=
        (cost == EvictionCost.LOW ? measured.size().bytes() : 0)
            - (held.cost == EvictionCost.LOW ? held.measured.size().bytes() : 0);
    if (held.cost != null && held.cost != cost) {
      loaded(held.cost).remove(held);
    }
    if (cost != null) {
      loaded(cost).add(held);
    }
    held.cost = cost;
    total = total.replace(held.measured, measured);
    held.measured = measured;
    notifyWatchers(held.uid());
  }

  private void notifyWatchers(long uid) {
    watchers.forEach(changed -> changed.add(uid));
  }

  /** Returns a source of the uids that were written, resized or removed since its last call. */
  public Supplier<List<Long>> watch() {
    Set<Long> changed = new TreeSet<>(byUid.keySet());
    watchers.add(changed);
    return () -> {
      total();
      List<Long> uids = List.copyOf(changed);
      changed.clear();
      return uids;
    };
  }

  long visits() {
    return visits;
  }
}
