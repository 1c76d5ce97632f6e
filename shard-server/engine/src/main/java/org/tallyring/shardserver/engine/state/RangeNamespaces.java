package org.tallyring.shardserver.engine.state;

import com.google.common.base.Suppliers;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import com.google.common.primitives.ImmutableLongArray;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;

/**
 * The namespaces that a range serves, indexed so that work follows the ones in use. Every change
 * goes through {@link #forWriting}, and only changed namespaces are measured again.
 *
 * <p>A range with many namespaces <em>evicts</em> the least recently used ones, which leaves a
 * {@link DirectoryEntry}, and loads them on access. As with a restore from a snapshot, no result
 * changes. A caller must finish writing to one namespace before it looks up another.
 */
public final class RangeNamespaces {

  /** Converts between a namespace and its record. */
  public interface Codec {
    /** Freezes a namespace. Any thread may then serialize it, once. */
    Supplier<byte[]> capture(NamespaceCounts namespace);

    NamespaceCounts load(EngineState state, DirectoryEntry entry);

    /** Freezes a namespace. Any thread may then load a private copy, once, which blocks. */
    Supplier<NamespaceCounts> copy(EngineState state, HeldNamespace held);
  }

  /** A range with up to this many namespaces evicts none. */
  public static final int FEW = 16;

  private static final long MIN_LIMIT_BYTES = 1 << 20;
  private static final long IDLE_MILLIS = 60_000;
  private static final long EXPIRY_RETRY_MILLIS = 3_600_000;

  /** Without a need for memory, eviction is paced so that an idle server stays idle. */
  private static final long MILLIS_PER_IDLE_EVICTION = 500;

  /** Bounds the pause for evictions. */
  private static final long MAX_EVICTED_BYTES = 8 << 20;

  /** Group commit needs some namespaces in flight, however little heap there is. */
  private static final long MIN_PINNED_BYTES = EvictionCost.MAX_BYTES;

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

  /** The loaded namespaces by their cost as last measured, least recently used first. */
  private final Map<EvictionCost, Set<HeldNamespace>> loaded = new EnumMap<>(EvictionCost.class);

  // Changed since their last measurement. Separate, so that a load rarely measures a large one.
  private final NavigableSet<HeldNamespace> staleCheap = new TreeSet<>(IN_ORDER);
  private final NavigableSet<HeldNamespace> staleOthers = new TreeSet<>(IN_ORDER);

  private final Probation probation = new Probation();
  private final Multiset<Long> pinned = HashMultiset.create();
  private final List<Set<Long>> watchers = new ArrayList<>();
  private Measurement total = Measurement.NONE;

  // The heap of the namespaces of low cost, its limit, and the limit for all.
  private long cheapBytes;
  private long cheapLimitBytes = 4 * MIN_LIMIT_BYTES;
  private long limitBytes = Long.MAX_VALUE;

  private long nowMillis;
  private long nextOrder;
  private int measuredFormat;
  private boolean measuredCrowded;
  private boolean readingSnapshot;
  private long evictedBytes;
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

  /**
   * The counts of a namespace, for reading. Loading them {@linkplain History#fetch fetches} a blob.
   */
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

  /** The counts of a namespace, or a temporary copy if it is not loaded. */
  public NamespaceCounts peek(HeldNamespace held) {
    return held.counts != null
        ? held.counts
        : codec.load(state, Objects.requireNonNull(held.entry));
  }

  /** See {@link Codec#copy}. */
  public Supplier<NamespaceCounts> copy(HeldNamespace held) {
    return codec.copy(state, held);
  }

  private NamespaceCounts use(HeldNamespace held) {
    NamespaceCounts counts = peek(held);
    if (held.counts == null) {
      trim(0);
      attach(held, counts);
    } else if (held.cost != null && held.cost != EvictionCost.PROHIBITIVE) {
      loaded(held.cost).remove(held);
      loaded(held.cost).add(held);
    }
    held.usedAtMillis = nowMillis;
    return counts;
  }

  private void attach(HeldNamespace held, NamespaceCounts counts) {
    held.load(counts);
    probation.loaded(
        held,
        state.history.isPaging() && cheapBytes > cheapLimitBytes / 8 * 7,
        loaded(EvictionCost.LOW).size());
    counts.onResize(
        () -> {
          if (holderOf(counts) != null) {
            markStale(held);
          }
        });
    markStale(held);
  }

  /** Null if the counts have been evicted, deleted or replaced, or are not served yet. */
  private @Nullable HeldNamespace holderOf(NamespaceCounts counts) {
    HeldNamespace held = byUid.get(counts.uid());
    return held != null && held.counts == counts ? held : null;
  }

  private Set<HeldNamespace> loaded(EvictionCost cost) {
    return loaded.computeIfAbsent(cost, absent -> new LinkedHashSet<>());
  }

  /** Adds or replaces a namespace, for writing. */
  public void put(NamespaceCounts counts) {
    trim(0);
    HeldNamespace held = byUid.get(counts.uid());
    if (held == null) {
      held = add(counts.uid(), counts.name());
    }
    attach(held, counts);
    held.usedAtMillis = nowMillis;
    held.sealing().restore(WindowSealing.NOT_STARTED);
    rescheduleSealing(held.uid());
    held.invalidate();
  }

  /** Adds a namespace from a snapshot's directory. */
  public void restore(DirectoryEntry entry) {
    state.history.markCrowded();
    HeldNamespace held = add(entry.uid(), entry.report().name());
    held.entry = entry;
    held.quotaBytes = entry.quotaBytes();
    scheduleSealing(held, Long.MIN_VALUE);
    scheduleExpiry(held, entry.expiryDueMillis());
    account(held, Measurement.of(entry.report()), null);
  }

  private HeldNamespace add(long uid, String name) {
    HeldNamespace held = new HeldNamespace(uid, name, nextOrder++);
    byUid.put(uid, held);
    byName.put(name, held);
    if (byUid.size() > FEW) {
      state.history.markCrowded();
    }
    return held;
  }

  /** Runs the reader of a snapshot, which restores the sealing times last. */
  public void readSnapshot(Runnable reader) {
    readingSnapshot = true;
    reader.run();
    readingSnapshot = false;
    for (HeldNamespace held : byUid.values()) {
      if (held.entry != null && !state.history.isPaging()) {
        held.entry = held.sealing().withoutSealed(held.entry);
      }
    }
    measureEntries();
  }

  public @Nullable HeldNamespace remove(long uid) {
    HeldNamespace held = byUid.remove(uid);
    if (held != null) {
      byName.remove(held.name(), held);
      probation.remove(held);
      account(held, Measurement.NONE.plusBytes(-held.bytes()), null);
      Stream.of(bySealDue, byExpiryDue, staleCheap, staleOthers)
          .forEach(index -> index.remove(held));
    }
    return held;
  }

  private void invalidate(HeldNamespace held) {
    held.invalidate();
    markStale(held);
  }

  /** Reports that a checkpoint has changed the references of some counts. */
  public void flushed(NamespaceCounts counts) {
    HeldNamespace held = holderOf(counts);
    if (held != null) {
      invalidate(held);
    }
  }

  private void markStale(HeldNamespace held) {
    (held.cost == null || held.cost == EvictionCost.LOW ? staleCheap : staleOthers).add(held);
  }

  /** Returns the namespaces whose heads a flush freezes, for writing. */
  List<NamespaceCounts> forFreezing() {
    total();
    List<NamespaceCounts> frozen = new ArrayList<>();
    for (HeldNamespace held :
        Iterables.concat(loaded(EvictionCost.HIGH), loaded(EvictionCost.PROHIBITIVE))) {
      if (held.entry == null || held.measured.headBytes() > 0) {
        invalidate(held);
        frozen.add(Objects.requireNonNull(held.counts));
      }
    }
    return frozen;
  }

  /** Measures the changed namespaces, and returns the sum over all. */
  public Measurement total() {
    followFormat();
    measure(staleCheap);
    measure(staleOthers);
    return total;
  }

  private void followFormat() {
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

  private void measure(NavigableSet<HeldNamespace> stale) {
    for (HeldNamespace held = stale.pollFirst(); held != null; held = stale.pollFirst()) {
      visits++;
      NamespaceCounts counts = Objects.requireNonNull(held.counts);
      StateSize size = counts.size();
      long headBytes = state.head.bytes(counts);
      EvictionCost cost = EvictionCost.of(counts, size.bytes(), headBytes, state.head);
      EventIds ids = counts.eventIds();
      account(held, Measurement.of(counts, size, cost == EvictionCost.LOW ? 0 : headBytes), cost);
      if (held.entry == null) {
        held.quotaBytes =
            counts.definition().getLimits().hasMaxMemory()
                ? size.bytes() - state.head.flushableBytes(counts)
                : 0;
      }
      if (ids == null || ids.isEmpty()) {
        scheduleExpiry(held, DirectoryEntry.NO_EXPIRY);
      } else if (cost == EvictionCost.PROHIBITIVE) {
        scheduleExpiry(held, state.time.confirmedMillis());
      } else {
        // Expiring ids one by one would keep the namespace loaded.
        scheduleExpiry(
            held,
            (ids.latestTick() - ids.shift() + 2L) * EventIdTable.TICK_MILLIS
                + Namespaces.eventIdHorizonMillis(counts.definition()));
      }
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

  /** Whether a checkpoint would let a namespace with deleted keys or older files be evicted. */
  public boolean awaitsRewrite() {
    total();
    return state.history.isPaging()
        && Iterables.any(
            loaded(EvictionCost.PROHIBITIVE),
            held -> Objects.requireNonNull(held.counts).files().awaitsPurge());
  }

  /** Keeps a namespace loaded, once it is, until {@link #unpin}. */
  public void pin(long uid) {
    pinned.add(uid);
  }

  public void unpin(long uid) {
    pinned.remove(uid);
  }

  /** Whether pins keep too much on the heap, so that further writes should wait. */
  public boolean isOverpinned() {
    if (cheapBytes - MIN_LIMIT_BYTES <= cheapLimitBytes && total.size().bytes() <= limitBytes) {
      return false;
    }
    long bytes = 0;
    for (long uid : pinned.elementSet()) {
      HeldNamespace held = byUid.get(uid);
      bytes +=
          held == null || held.cost == EvictionCost.PROHIBITIVE ? 0 : held.measured.size().bytes();
    }
    return bytes > MIN_PINNED_BYTES;
  }

  /**
   * Evicts some idle namespaces, and sets the limits for the loaded ones. Negative amounts shrink
   * them.
   *
   * @param spareBytes by how much those of low cost may grow
   * @param freeBytes by how much all may grow before those of high cost are evicted
   */
  public void evict(long spareBytes, long freeBytes, long newNowMillis) {
    total();
    long maxIdle = newNowMillis / MILLIS_PER_IDLE_EVICTION - nowMillis / MILLIS_PER_IDLE_EVICTION;
    nowMillis = newNowMillis;
    cheapLimitBytes = Math.max(MIN_LIMIT_BYTES, cheapBytes + spareBytes);
    limitBytes = total.size().bytes() + freeBytes;
    trim(maxIdle);
  }

  /**
   * Limits the loaded namespaces of high cost. Other state does not count, because without flushes
   * it only grows, and each write would soon evict the previous one's namespace.
   */
  public void limitLoaded(long bytes) {
    long all = total().size().bytes();
    long high =
        loaded(EvictionCost.HIGH).stream().mapToLong(held -> held.measured.size().bytes()).sum();
    limitBytes = all - high + Math.max(bytes, MAX_EVICTED_BYTES);
  }

  /** Evicts namespaces regardless of their number and of the limits. */
  public void evictAll() {
    state.history.markCrowded();
    total();
    trim(EvictionCost.LOW, 0, () -> true);
    trim(EvictionCost.HIGH, 0, () -> true);
  }

  private void trim(long maxIdle) {
    // Paging needs the sealing times. What such a snapshot holds outside its directory was loaded.
    if (readingSnapshot && state.history.has(Feature.BLOBS)) {
      return;
    }
    followFormat();
    measure(staleCheap);
    for (HeldNamespace held : probation.due()) {
      if (held.cost != EvictionCost.LOW) {
        probation.remove(held);
      } else if (isUnused(held)) {
        storeAndUnload(held);
      }
    }
    trim(EvictionCost.LOW, maxIdle, () -> cheapBytes > cheapLimitBytes);
    BooleanSupplier isFull = () -> total.size().bytes() > limitBytes;
    if (!loaded(EvictionCost.HIGH).isEmpty() && (maxIdle > 0 || isFull.getAsBoolean())) {
      measure(staleOthers);
      trim(EvictionCost.HIGH, maxIdle, isFull);
    }
  }

  private void trim(EvictionCost cost, long maxIdle, BooleanSupplier isFull) {
    long bytes = 0;
    long idleLeft = maxIdle;
    for (Iterator<HeldNamespace> oldest = loaded(cost).iterator();
        oldest.hasNext() && bytes < MAX_EVICTED_BYTES; ) {
      HeldNamespace held = oldest.next();
      boolean needed = isFull.getAsBoolean();
      if (!needed && (idleLeft <= 0 || held.usedAtMillis >= nowMillis - IDLE_MILLIS)) {
        return;
      }
      // A head waits for its flush if it can, or the record would grow with each write.
      if (isUnused(held) && (needed || held.measured.headBytes() == 0)) {
        bytes += held.measured.size().bytes();
        idleLeft--;
        oldest.remove();
        storeAndUnload(held);
      }
    }
  }

  private boolean isUnused(HeldNamespace held) {
    return !pinned.contains(held.uid())
        && !Objects.requireNonNull(held.counts).files().isFlushing();
  }

  private void storeAndUnload(HeldNamespace held) {
    if (held.entry == null) {
      DirectoryEntry entry = capture(held, codec::capture).get();
      held.entry = entry;
      evictedBytes += entry.heapBytes();
      state.head.addFrozen(state.history.isPaging() ? entry.heapBytes() : 0);
    }
    unload(held);
  }

  /**
   * Evicts a namespace of a format 5 snapshot if it can, with the bytes that it was just read from.
   */
  public void evictAs(NamespaceCounts counts, byte[] record) {
    measure(staleCheap);
    HeldNamespace held = holderOf(counts);
    if (held != null && held.cost == EvictionCost.LOW) {
      held.entry = capture(held, same -> () -> record).get();
      unload(held);
    }
  }

  /**
   * Gives a namespace its record now, if that is cheap. Its backups then have the same bytes until
   * its next write, whenever it is evicted.
   */
  public void store(HeldNamespace held) {
    if (held.entry != null || !state.history.isPaging()) {
      return;
    }
    total();
    if (held.cost == EvictionCost.LOW
        && !Objects.requireNonNull(held.counts).files().isFlushing()) {
      DirectoryEntry entry = capture(held, codec::capture).get();
      held.entry = entry;
      state.head.addFrozen(entry.heapBytes());
      markStale(held);
    }
  }

  private void unload(HeldNamespace held) {
    held.unload();
    probation.remove(held);
    staleCheap.remove(held);
    staleOthers.remove(held);
    account(held, Measurement.of(held.report()), null);
  }

  /** Freezes a namespace that has just been measured. Any thread may then build its entry. */
  private Supplier<DirectoryEntry> capture(
      HeldNamespace held, Function<NamespaceCounts, Supplier<byte[]>> serializer) {
    NamespaceCounts counts = Objects.requireNonNull(held.counts);
    state.head.archive(counts);
    held.invalidate();
    NamespaceDefinition definition = held.definition();
    NamespaceReport report = held.report();
    long quotaBytes = held.quotaBytes;
    long expiryDueMillis = held.expiryDueMillis;
    ImmutableLongArray unsealed = WindowSealing.unsealed(counts, sealedUntilMillis(counts));
    List<Blob> blobs = counts.files().blobs();
    List<Long> ledgers = counts.files().ledgers();
    Supplier<byte[]> record = serializer.apply(counts);
    long id = state.history.nextBlobId();
    return () ->
        new DirectoryEntry(
            held.uid(),
            definition == null ? null : HeldNamespace.intern(definition),
            report,
            quotaBytes,
            expiryDueMillis,
            unsealed,
            new Blob(id, record.get()),
            blobs,
            ledgers);
  }

  /**
   * Lets a checkpoint serialize a changed namespace as a record on its own thread. A restart then
   * need not load it, and evicting it is free until the next write.
   *
   * @param onInstall receives a step to run once the checkpoint is written
   * @return null if the snapshot must hold the namespace itself
   */
  public @Nullable Supplier<DirectoryEntry> captureEntry(
      HeldNamespace held, Consumer<Runnable> onInstall) {
    total();
    if (held.cost != EvictionCost.LOW) {
      return null;
    }
    Supplier<DirectoryEntry> entry = Suppliers.memoize(capture(held, codec::capture)::get);
    // Only a failed checkpoint can have left this set.
    Objects.requireNonNull(held.counts).files().setFlushing(false);
    markStale(held);
    long version = held.version;
    onInstall.accept(
        () -> {
          if (held.version == version) {
            held.entry = entry.get();
          }
        });
    return entry;
  }

  /** A time such that no window that ends by it will be reported as sealed. */
  long sealedUntilMillis(NamespaceCounts counts) {
    HeldNamespace held = holderOf(counts);
    long until = held == null ? WindowSealing.NOT_STARTED : held.sealing().untilMillis();
    return until != WindowSealing.NOT_STARTED || readingSnapshot
        ? until
        : state.time.confirmedMillis() - Namespaces.latenessMillis(counts.definition());
  }

  private void scheduleExpiry(HeldNamespace held, long dueMillis) {
    if (held.expiryDueMillis != dueMillis) {
      byExpiryDue.remove(held);
      held.expiryDueMillis = dueMillis;
      if (dueMillis != DirectoryEntry.NO_EXPIRY) {
        byExpiryDue.add(held);
      }
    }
  }

  /** Keeps a namespace that could not be loaded from delaying the expiry in all others. */
  public void postponeExpiry(long uid) {
    HeldNamespace held = byUid.get(uid);
    if (held != null && held.counts == null) {
      scheduleExpiry(held, Math.max(held.expiryDueMillis, nowMillis + EXPIRY_RETRY_MILLIS));
    }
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
    long time = state.time.confirmedMillis();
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

  /** The bytes that evictions have ever serialized. A replay repeats that work. */
  public long evictedBytes() {
    return evictedBytes;
  }

  /** Counts buckets that left the heap without their namespace. */
  void addEvicted(long bytes) {
    evictedBytes += bytes;
  }

  /** How often a namespace was looked up, listed, measured or scheduled. */
  public long visits() {
    return visits;
  }
}
