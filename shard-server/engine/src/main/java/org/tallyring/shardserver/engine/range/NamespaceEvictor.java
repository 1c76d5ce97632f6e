package org.tallyring.shardserver.engine.range;

import com.google.common.base.Suppliers;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.primitives.ImmutableLongArray;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;

/**
 * Evicts the least recently used namespaces of a range when they are idle or exceed the heap
 * limits, and builds their directory entries. It never evicts a namespace that is pinned or being
 * flushed.
 */
public final class NamespaceEvictor {

  private static final long MIN_LIMIT_BYTES = 1 << 20;
  private static final long IDLE_MILLIS = 60_000;

  /** Without a need for memory, eviction is paced so that an idle server stays idle. */
  private static final long MILLIS_PER_IDLE_EVICTION = 500;

  /** Bounds the pause for evictions. */
  private static final long MAX_EVICTED_BYTES = 8 << 20;

  /** Group commit needs some namespaces in flight, however little heap there is. */
  private static final long MIN_PINNED_BYTES = EvictionCost.MAX_BYTES;

  private final EngineState state;
  private final RangeNamespaces.Codec codec;
  private final NamespaceSizes sizes;

  /** Only {@link RangeNamespaces} changes this map. */
  private final Map<Long, HeldNamespace> byUid;

  private final Probation probation = new Probation();
  private final Multiset<Long> pinned = HashMultiset.create();

  // The heap limit for the namespaces of low cost, and the limit for all.
  private long cheapLimitBytes = 4 * MIN_LIMIT_BYTES;
  private long limitBytes = Long.MAX_VALUE;

  private long nowMillis;
  private long evictedBytes;

  NamespaceEvictor(
      EngineState state,
      RangeNamespaces.Codec codec,
      Map<Long, HeldNamespace> byUid,
      NamespaceSizes sizes) {
    this.state = state;
    this.codec = codec;
    this.byUid = byUid;
    this.sizes = sizes;
  }

  /** The time of the last call to {@link #evict}. */
  long nowMillis() {
    return nowMillis;
  }

  /** How many bytes of records a reader may fetch at once. Loading them takes as much again. */
  public long fetchableBytes() {
    return Math.max(MIN_LIMIT_BYTES, (limitBytes - sizes.measuredBytes()) / 2);
  }

  void noteLoad(HeldNamespace held) {
    probation.loaded(
        held,
        state.history.isPaging() && sizes.cheapBytes() > cheapLimitBytes / 8 * 7,
        sizes.loaded(EvictionCost.LOW).size());
  }

  void remove(HeldNamespace held) {
    probation.remove(held);
  }

  /** Whether a checkpoint would let a namespace with deleted keys or older files be evicted. */
  public boolean awaitsRewrite() {
    sizes.total();
    return state.history.isPaging()
        && Iterables.any(
            sizes.loaded(EvictionCost.PROHIBITIVE),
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
    if (sizes.cheapBytes() - MIN_LIMIT_BYTES <= cheapLimitBytes
        && sizes.measuredBytes() <= limitBytes) {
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
    sizes.total();
    long maxIdle = newNowMillis / MILLIS_PER_IDLE_EVICTION - nowMillis / MILLIS_PER_IDLE_EVICTION;
    nowMillis = newNowMillis;
    cheapLimitBytes = Math.max(MIN_LIMIT_BYTES, sizes.cheapBytes() + spareBytes);
    limitBytes = sizes.measuredBytes() + freeBytes;
    trim(maxIdle);
  }

  /**
   * Limits the loaded namespaces of high cost. Other state does not count, because without flushes
   * it only grows, and each write would soon evict the previous one's namespace.
   */
  public void limitLoaded(long bytes) {
    long all = sizes.total().size().bytes();
    long high =
        sizes.loaded(EvictionCost.HIGH).stream()
            .mapToLong(held -> held.measured.size().bytes())
            .sum();
    limitBytes = all - high + Math.max(bytes, MAX_EVICTED_BYTES);
  }

  /** Evicts namespaces regardless of their number and of the limits. */
  public void evictAll() {
    state.history.markCrowded();
    sizes.total();
    trim(EvictionCost.LOW, 0, () -> true);
    trim(EvictionCost.HIGH, 0, () -> true);
  }

  /** Enforces the limits before another namespace is loaded. */
  void makeRoom() {
    trim(0);
  }

  private void trim(long maxIdle) {
    // Paging needs the sealing times. What such a snapshot holds outside its directory was loaded.
    if (state.namespaces.isReadingSnapshot() && state.history.has(Feature.BLOBS)) {
      return;
    }
    sizes.followFormat();
    sizes.measureCheap();
    for (HeldNamespace held : probation.due()) {
      if (held.cost != EvictionCost.LOW) {
        probation.remove(held);
      } else if (isUnused(held)) {
        storeAndUnload(held);
      }
    }
    trim(EvictionCost.LOW, maxIdle, () -> sizes.cheapBytes() > cheapLimitBytes);
    BooleanSupplier isFull = () -> sizes.measuredBytes() > limitBytes;
    if (!sizes.loaded(EvictionCost.HIGH).isEmpty() && (maxIdle > 0 || isFull.getAsBoolean())) {
      sizes.measureOthers();
      trim(EvictionCost.HIGH, maxIdle, isFull);
    }
  }

  private void trim(EvictionCost cost, long maxIdle, BooleanSupplier isFull) {
    long bytes = 0;
    long idleLeft = maxIdle;
    for (Iterator<HeldNamespace> oldest = sizes.loaded(cost).iterator();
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
    sizes.measureCheap();
    HeldNamespace held = state.namespaces.holderOf(counts);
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
    sizes.total();
    if (held.cost == EvictionCost.LOW
        && !Objects.requireNonNull(held.counts).files().isFlushing()) {
      DirectoryEntry entry = capture(held, codec::capture).get();
      held.entry = entry;
      state.head.addFrozen(entry.heapBytes());
      sizes.markStale(held);
    }
  }

  private void unload(HeldNamespace held) {
    held.unload();
    probation.remove(held);
    sizes.unloaded(held);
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
    ImmutableLongArray unsealed =
        WindowSealing.unsealed(counts, state.namespaces.sealedUntilMillis(counts));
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
    sizes.total();
    if (held.cost != EvictionCost.LOW) {
      return null;
    }
    Supplier<DirectoryEntry> entry = Suppliers.memoize(capture(held, codec::capture)::get);
    // Only a failed checkpoint can have left this set.
    Objects.requireNonNull(held.counts).files().setFlushing(false);
    sizes.markStale(held);
    long version = held.version;
    onInstall.accept(() -> {
      if (held.version == version) {
        held.entry = entry.get();
      }
    });
    return entry;
  }

  /** The bytes that evictions have ever serialized. A replay repeats that work. */
  public long evictedBytes() {
    return evictedBytes;
  }

  /** Counts buckets that left the heap without their namespace. */
  void addEvicted(long bytes) {
    evictedBytes += bytes;
  }
}
