package org.tallyring.shardserver.engine.state;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * The namespaces that a range serves, indexed so that work follows the ones in use. Every change
 * goes through {@link #forWriting}, and only changed namespaces are measured again.
 *
 * <p>Object overhead dominates a small namespace. So a range with many namespaces <em>packs</em>
 * the least recently used small ones into their snapshot bytes, and unpacks them on access. As with
 * a restore from a snapshot, no result changes. A caller must finish writing to one namespace
 * before it looks up another.
 */
public final class RangeNamespaces {

  /** Converts between a namespace without layers and its snapshot pieces. */
  public interface Codec {
    byte[] pack(EngineState state, NamespaceCounts namespace);

    NamespaceCounts unpack(EngineState state, HeldNamespace held);
  }

  /** Up to this many namespaces, none counts as small. */
  public static final int FEW = 16;

  /** Bounds the pause for unpacking. */
  private static final long MAX_SMALL_BYTES = 256 << 10;

  private static final long MIN_LIMIT_BYTES = 1 << 20;
  private static final long IDLE_MILLIS = 60_000;

  /** Without a need for memory, packing is paced so that an idle server stays idle. */
  private static final long MILLIS_PER_IDLE_PACKING = 500;

  /** Bounds the pause for packing. */
  private static final int MAX_PACKED_AT_ONCE = 256;

  private static final Comparator<HeldNamespace> IN_ORDER =
      Comparator.comparingLong(each -> each.order);

  private final EngineState state;
  private final Codec codec;
  private final Map<Long, HeldNamespace> byUid = new LinkedHashMap<>();
  private final ListMultimap<String, HeldNamespace> byName = ArrayListMultimap.create(FEW, 1);
  private final NavigableSet<HeldNamespace> bySealDue =
      new TreeSet<>(
          Comparator.<HeldNamespace>comparingLong(each -> each.sealDueMillis)
              .thenComparing(IN_ORDER));

  /** The namespaces that have event ids. */
  private final NavigableSet<HeldNamespace> byExpiryDue =
      new TreeSet<>(
          Comparator.<HeldNamespace>comparingLong(each -> each.expiryDueMillis)
              .thenComparing(IN_ORDER));

  /** The unpacked namespaces that cannot be packed, as last measured. */
  private final Set<HeldNamespace> large = new LinkedHashSet<>();

  /** The other unpacked ones, least recently used first. */
  private final Set<HeldNamespace> small = new LinkedHashSet<>();

  // Changed since their last measurement. Separate, so that packing never measures a large one.
  private final NavigableSet<HeldNamespace> staleSmall = new TreeSet<>(IN_ORDER);
  private final NavigableSet<HeldNamespace> staleLarge = new TreeSet<>(IN_ORDER);

  private final List<Set<Long>> watchers = new ArrayList<>();
  private Measurement total = Measurement.NONE;
  private long smallBytes;
  private long limitBytes = 4 * MIN_LIMIT_BYTES;
  private long nowMillis;
  private long nextOrder;
  private int measuredFormat;
  private long packedBytes;
  private long visits;

  RangeNamespaces(EngineState state, Codec codec) {
    this.state = state;
    this.codec = codec;
    state.sessions.onResize(this::notifyWatchers);
    state.rejections.onResize(this::notifyWatchers);
  }

  /** In the order of their first entries. */
  public Collection<HeldNamespace> all() {
    visits += byUid.size();
    return byUid.values();
  }

  public @Nullable HeldNamespace find(long uid) {
    visits++;
    return byUid.get(uid);
  }

  /** The first namespace with a name. A recreated one can precede the deletion of the old one. */
  public @Nullable HeldNamespace named(String name) {
    return byName.containsKey(name) ? byName.get(name).get(0) : null;
  }

  /** The counts of a namespace, unpacked if necessary, for reading. */
  public @Nullable NamespaceCounts get(long uid) {
    HeldNamespace held = find(uid);
    return held == null ? null : use(held);
  }

  /** As {@link #get}, for a caller that changes them. */
  public @Nullable NamespaceCounts forWriting(long uid) {
    HeldNamespace held = find(uid);
    if (held == null) {
      return null;
    }
    NamespaceCounts counts = use(held);
    invalidate(held);
    return counts;
  }

  /** As above, and creates the namespace if it is absent. */
  public NamespaceCounts forWriting(long uid, String name) {
    NamespaceCounts counts = forWriting(uid);
    if (counts == null) {
      counts = new NamespaceCounts(uid, name, state.history);
      put(counts);
    }
    return counts;
  }

  /** The counts of a namespace, or a temporary copy if it is packed. */
  public NamespaceCounts peek(HeldNamespace held) {
    return held.counts != null ? held.counts : codec.unpack(state, held);
  }

  private NamespaceCounts use(HeldNamespace held) {
    NamespaceCounts counts = peek(held);
    held.usedAtMillis = nowMillis;
    if (held.counts == null) {
      trim(0);
      held.unpack(counts);
      staleSmall.add(held);
    } else if (small.remove(held)) {
      small.add(held);
    }
    return counts;
  }

  /** Adds or replaces a namespace, for writing. */
  public void put(NamespaceCounts counts) {
    trim(0);
    HeldNamespace held = byUid.get(counts.uid());
    if (held == null) {
      held = new HeldNamespace(counts.uid(), counts.name(), nextOrder++);
      byUid.put(held.uid(), held);
      byName.put(held.name(), held);
      if (byUid.size() == FEW + 1) {
        invalidateLarge();
      }
    }
    held.counts = counts;
    held.usedAtMillis = nowMillis;
    held.sealing().restore(WindowSealing.NOT_STARTED);
    rescheduleSealing(held.uid());
    invalidate(held);
  }

  public @Nullable HeldNamespace remove(long uid) {
    HeldNamespace held = byUid.remove(uid);
    if (held != null) {
      byName.remove(held.name(), held);
      account(held, Measurement.NONE, false);
      Stream.of(bySealDue, byExpiryDue, large, staleSmall, staleLarge)
          .forEach(index -> index.remove(held));
    }
    return held;
  }

  private void invalidate(HeldNamespace held) {
    held.invalidate();
    (large.contains(held) ? staleLarge : staleSmall).add(held);
  }

  /** Marks the namespaces that flushes cover as changed. */
  public void invalidateLarge() {
    large.forEach(this::invalidate);
  }

  /** Whether flushes cover a namespace. The layers of a small one would free no heap. */
  boolean isLarge(NamespaceCounts namespace) {
    return isLarge(namespace, namespace.size());
  }

  private boolean isLarge(NamespaceCounts namespace, StateSize size) {
    return byUid.size() <= FEW
        || !state.history.isAtLeast(StorageFormat.V5)
        || size.bytes() > MAX_SMALL_BYTES
        || !namespace.isSelfContained();
  }

  /** Measures the changed namespaces, and returns the sum over all. */
  public Measurement total() {
    if (measuredFormat != state.history.format()) {
      measuredFormat = state.history.format();
      invalidateLarge();
    }
    measure(staleSmall);
    measure(staleLarge);
    return total;
  }

  /** The heap of a namespace. */
  public StateSize size(HeldNamespace held) {
    total();
    return held.measured.size();
  }

  /**
   * The heap that counts against a namespace's {@code max_memory}, which packing does not change.
   */
  public long quotaBytes(HeldNamespace held) {
    total();
    return held.quotaBytes;
  }

  private void measure(NavigableSet<HeldNamespace> stale) {
    for (HeldNamespace held = stale.pollFirst(); held != null; held = stale.pollFirst()) {
      visits++;
      NamespaceCounts counts = Objects.requireNonNull(held.counts);
      StateSize size = counts.size();
      boolean isLarge = isLarge(counts, size);
      if (isLarge) {
        large.add(held);
      } else {
        large.remove(held);
      }
      EventIds ids = counts.eventIds();
      account(
          held,
          new Measurement(
              size.plus(new StateSize(held.bytes(), 0)),
              isLarge ? state.head.bytes(counts) : 0,
              counts.keys().keyCount(),
              counts.metrics().stream().mapToLong(MetricCounts::lateIncrements).sum(),
              counts.metrics().stream().mapToLong(MetricCounts::beyondRetention).sum(),
              ids == null ? 0 : ids.runHits()),
          !isLarge);
      held.quotaBytes =
          counts.definition().getLimits().hasMaxMemory()
              ? size.bytes() - state.head.flushableBytes(counts)
              : 0;
      byExpiryDue.remove(held);
      if (ids != null && !ids.isEmpty()) {
        // The few ids of a small namespace can wait until all of them have expired.
        held.expiryDueMillis =
            isLarge
                ? state.journalTimeMillis
                : (ids.latestTick() + 2L) * EventIdTable.TICK_MILLIS
                    + Namespaces.eventIdHorizonMillis(counts.definition());
        byExpiryDue.add(held);
      }
    }
  }

  private void account(HeldNamespace held, Measurement measured, boolean isSmall) {
    boolean wasSmall = isSmall ? !small.add(held) : small.remove(held);
    smallBytes +=
        (isSmall ? measured.size().bytes() : 0) - (wasSmall ? held.measured.size().bytes() : 0);
    total = total.replace(held.measured, measured);
    held.measured = measured;
    notifyWatchers(held.uid());
  }

  private void notifyWatchers(long uid) {
    watchers.forEach(changed -> changed.add(uid));
  }

  /**
   * Packs some idle namespaces, and sets the limit on the unpacked small ones.
   *
   * @param spareBytes by how much they may grow; negative if they should shrink
   */
  public void pack(long spareBytes, long newNowMillis) {
    total();
    long maxIdle = newNowMillis / MILLIS_PER_IDLE_PACKING - nowMillis / MILLIS_PER_IDLE_PACKING;
    nowMillis = newNowMillis;
    limitBytes = Math.max(MIN_LIMIT_BYTES, smallBytes + spareBytes);
    trim(maxIdle);
  }

  private void trim(long maxIdle) {
    measure(staleSmall);
    for (int i = 0; i < MAX_PACKED_AT_ONCE && !small.isEmpty(); i++) {
      HeldNamespace held = small.iterator().next();
      if (smallBytes <= limitBytes
          && (i >= maxIdle || held.usedAtMillis >= nowMillis - IDLE_MILLIS)) {
        return;
      }
      if (held.packed == null) {
        NamespaceCounts counts = Objects.requireNonNull(held.counts);
        held.pack(counts, codec.pack(state, counts));
        packedBytes += held.bytes();
      }
      dropCounts(held);
    }
  }

  /** Packs a namespace into the bytes that it was just restored from, if it is small. */
  public void packAs(NamespaceCounts counts, byte[] bytes) {
    measure(staleSmall);
    HeldNamespace held = byUid.get(counts.uid());
    if (held != null && small.contains(held)) {
      held.pack(counts, bytes);
      dropCounts(held);
    }
  }

  private void dropCounts(HeldNamespace held) {
    held.counts = null;
    account(held, held.measured.withBytes(held.bytes()), false);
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

  /** The namespaces whose event ids an empty batch should expire, longest due first. */
  public Stream<HeldNamespace> dueForExpiry(long timeMillis) {
    total();
    return byExpiryDue.stream().takeWhile(held -> held.expiryDueMillis <= timeMillis);
  }

  /** Required after a namespace's lateness may have changed. */
  public void rescheduleSealing(long uid) {
    scheduleSealing(Objects.requireNonNull(byUid.get(uid)), Long.MIN_VALUE);
  }

  private void scheduleSealing(HeldNamespace held, long dueMillis) {
    visits++;
    bySealDue.remove(held);
    held.sealDueMillis = dueMillis;
    bySealDue.add(held);
  }

  /** Logs an event for each window that became final. */
  public void logSealed() {
    long time = state.journalTimeMillis;
    if (!bySealDue.isEmpty() && bySealDue.first().sealDueMillis <= time) {
      for (HeldNamespace held :
          bySealDue.stream()
              .takeWhile(each -> each.sealDueMillis <= time)
              .sorted(IN_ORDER)
              .toList()) {
        scheduleSealing(held, held.sealing().advance(held, state));
      }
    }
  }

  /** The bytes that were ever packed. A replay repeats that work. */
  public long packedBytes() {
    return packedBytes;
  }

  /** How often a namespace was looked up, listed, measured or scheduled. */
  public long visits() {
    return visits;
  }
}
