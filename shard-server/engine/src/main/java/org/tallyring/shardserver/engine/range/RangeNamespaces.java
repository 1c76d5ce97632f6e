package org.tallyring.shardserver.engine.range;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * The namespaces that a range serves, indexed so that work follows the ones in use. Every change
 * goes through {@link #forWriting}, and only changed namespaces are {@linkplain NamespaceSizes
 * measured} again.
 *
 * <p>A range with many namespaces {@linkplain NamespaceEvictor evicts} the least recently used
 * ones, which leaves a {@link DirectoryEntry}, and loads them on access. As with a restore from a
 * snapshot, no result changes. A caller must finish writing to one namespace before it looks up
 * another.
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

  private static final long EXPIRY_RETRY_MILLIS = 3_600_000;

  private final EngineState state;
  private final Codec codec;
  private final Map<Long, HeldNamespace> byUid = new LinkedHashMap<>();
  private final ListMultimap<String, HeldNamespace> byName = ArrayListMultimap.create(FEW, 1);
  private final NamespaceSchedule schedule;
  private final NamespaceSizes sizes;
  private final NamespaceEvictor evictor;

  private long nextOrder;
  private boolean readingSnapshot;
  private long visits;

  RangeNamespaces(EngineState state, Codec codec) {
    this.state = state;
    this.codec = codec;
    this.schedule = new NamespaceSchedule(state);
    this.sizes = new NamespaceSizes(state, byUid, schedule);
    this.evictor = new NamespaceEvictor(state, codec, byUid, sizes);
  }

  public NamespaceSizes sizes() {
    return sizes;
  }

  public NamespaceEvictor evictor() {
    return evictor;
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
      evictor.makeRoom();
      attach(held, counts);
    } else {
      sizes.touch(held);
    }
    held.usedAtMillis = evictor.nowMillis();
    return counts;
  }

  private void attach(HeldNamespace held, NamespaceCounts counts) {
    held.load(counts);
    evictor.noteLoad(held);
    counts.onResize(() -> {
      if (holderOf(counts) != null) {
        sizes.markStale(held);
      }
    });
    sizes.markStale(held);
  }

  /** Null if the counts have been evicted, deleted or replaced, or are not served yet. */
  @Nullable HeldNamespace holderOf(NamespaceCounts counts) {
    HeldNamespace held = byUid.get(counts.uid());
    return held != null && held.counts == counts ? held : null;
  }

  /** Adds or replaces a namespace, for writing. */
  public void put(NamespaceCounts counts) {
    evictor.makeRoom();
    HeldNamespace held = byUid.get(counts.uid());
    if (held == null) {
      held = add(counts.uid(), counts.name());
    }
    attach(held, counts);
    held.usedAtMillis = evictor.nowMillis();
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
    schedule.scheduleSealing(held, Long.MIN_VALUE);
    schedule.scheduleExpiry(held, entry.expiryDueMillis());
    sizes.unloaded(held);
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
    sizes.measureEntries();
  }

  boolean isReadingSnapshot() {
    return readingSnapshot;
  }

  public @Nullable HeldNamespace remove(long uid) {
    HeldNamespace held = byUid.remove(uid);
    if (held != null) {
      held.abandonKeys();
      byName.remove(held.name(), held);
      evictor.remove(held);
      sizes.remove(held);
      schedule.remove(held);
    }
    return held;
  }

  private void invalidate(HeldNamespace held) {
    held.invalidate();
    sizes.markStale(held);
  }

  /** Reports that a checkpoint has changed the references of some counts. */
  public void flushed(NamespaceCounts counts) {
    HeldNamespace held = holderOf(counts);
    if (held != null) {
      invalidate(held);
    }
  }

  /** Returns the namespaces whose heads a flush freezes, for writing. */
  List<NamespaceCounts> forFreezing() {
    sizes.total();
    List<NamespaceCounts> frozen = new ArrayList<>();
    for (HeldNamespace held :
        Iterables.concat(sizes.loaded(EvictionCost.HIGH), sizes.loaded(EvictionCost.PROHIBITIVE))) {
      if (held.entry == null || held.measured.headBytes() > 0) {
        invalidate(held);
        frozen.add(Objects.requireNonNull(held.counts));
      }
    }
    return frozen;
  }

  /** A time such that no window that ends by it will be reported as sealed. */
  long sealedUntilMillis(NamespaceCounts counts) {
    HeldNamespace held = holderOf(counts);
    long until = held == null ? WindowSealing.NOT_STARTED : held.sealing().untilMillis();
    return until != WindowSealing.NOT_STARTED || readingSnapshot
        ? until
        : state.time.confirmedMillis() - Namespaces.latenessMillis(counts.definition());
  }

  /** Keeps a namespace that could not be loaded from delaying the expiry in all others. */
  public void postponeExpiry(long uid) {
    HeldNamespace held = byUid.get(uid);
    if (held != null && held.counts == null) {
      schedule.scheduleExpiry(
          held, Math.max(held.expiryDueMillis, evictor.nowMillis() + EXPIRY_RETRY_MILLIS));
    }
  }

  /** The namespaces whose event ids an empty batch should expire, longest due first. */
  public Stream<HeldNamespace> dueForExpiry(long timeMillis) {
    sizes.total();
    return schedule.dueForExpiry(timeMillis);
  }

  /** Required after a namespace's lateness may have changed. */
  public void rescheduleSealing(long uid) {
    schedule.scheduleSealing(Objects.requireNonNull(byUid.get(uid)), Long.MIN_VALUE);
  }

  /** Logs an event for each window that became final. */
  public void logSealed() {
    schedule.logSealed();
  }

  /** How often a namespace was looked up, listed, measured or scheduled. */
  public long visits() {
    return visits + sizes.visits() + schedule.visits();
  }
}
