package org.tallyring.shardserver.engine.deduplication;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.shardserver.engine.deduplication.EventIdTable.Verdict;
import org.tallyring.shardserver.engine.key.Tombstone;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * The event ids of one namespace in one range: a mutable head, and immutable runs flushed from
 * earlier heads. The newest entry of an id wins. Where an id is stored never changes a verdict.
 *
 * <p>An id is stored with the slot of its key. Heavy-hitter keys have no slot, so a 128-bit hash of
 * key and id is stored under {@link #KEYLESS} instead. A strategy swap can move a key between the
 * two forms, so lookups try both.
 */
public final class EventIds {

  /** The slot under which the ids of keys without a slot are stored. */
  public static final int KEYLESS = Integer.MAX_VALUE - 1;

  /** The payload of an id whose increment was undone. It hides the id in older runs. */
  private static final long UNDONE = 0;

  private static final Hasher128 KEYLESS_HASH = Hashing.xxh3_128();

  private EventIdTable head = new EventIdTable();

  /** Oldest first. Copy-on-write, because lookups and flushes share the list. */
  private List<EventIdRun> runs = List.of();

  private long generation;
  private int newestTick;
  private int shift;
  private boolean keyless;
  private long runHits;

  static EventId keyless(EventId id, byte[] bytes, int keyStart, int keyLength) {
    return keyless(id, Tombstone.of(bytes, keyStart, keyLength));
  }

  /**
   * The {@link #KEYLESS} form of an id. It needs only the key's hash, which a tombstone retains.
   */
  public static EventId keyless(EventId id, byte[] tombstone) {
    HashValue128 hash =
        KEYLESS_HASH
            .hashStream()
            .putLong(id.high())
            .putLong(id.low())
            .putInt(id.length())
            .putBytes(tombstone)
            .get();
    return new EventId(
        hash.getMostSignificantBits(), hash.getLeastSignificantBits(), EventId.MAX_LENGTH);
  }

  /** Whether any id is stored without a slot, as for heavy hitters and restored deleted keys. */
  public boolean hasKeyless() {
    return keyless;
  }

  /** Ids with earlier ticks have expired. */
  public int expiredBefore() {
    return head.expiredBefore();
  }

  /** The value of {@link #expiredBefore()} after a batch accepted at the given time. */
  public int expiredBefore(long journalTimeMillis, long horizonMillis) {
    return head.expiredBefore(shifted(journalTimeMillis), horizonMillis);
  }

  /** By how many ticks the times of these ids are ahead of journal time. */
  public int shift() {
    return shift;
  }

  public void restoreShift(int restored) {
    shift = restored;
  }

  /** Converts a journal time to the time of these ids. */
  public long shifted(long journalTimeMillis) {
    return journalTimeMillis + (long) shift * EventIdTable.TICK_MILLIS;
  }

  /**
   * Keeps new ids from expiring at once, after ids have expired by a later time. Lowering the
   * expiry tick instead would revive those ids that happen to be still in a file.
   */
  public void rewind(long journalTimeMillis) {
    shift = Math.max(shift, expiredBefore() - EventIdTable.tickOf(journalTimeMillis));
  }

  /** No id has a later tick. The result does not depend on flushes or on swept ids. */
  public int latestTick() {
    return runs.stream()
        .mapToInt(EventIdRun::newestTick)
        .reduce(Math.max(newestTick, expiredBefore()), Math::max);
  }

  /** Expires ids at the start of a batch, as {@link EventIdTable#advance} does. */
  public void advance(long journalTimeMillis, long horizonMillis, int ids) {
    int before = expiredBefore();
    head.advance(shifted(journalTimeMillis), horizonMillis, ids);
    if (expiredBefore() != before) {
      dropExpiredRuns();
    }
  }

  /** Expires all ids up to a tick, regardless of the horizon. */
  public void expireUntil(int tick) {
    head.restoreExpiredBefore(Math.max(expiredBefore(), tick + 1));
    dropExpiredRuns();
  }

  private void dropExpiredRuns() {
    runs = runs.stream().filter(run -> run.newestTick() >= expiredBefore()).toList();
  }

  /** See {@link EventIdTable#sweepIdle}. */
  public void sweepIdle() {
    head.sweepIdle();
  }

  /** Starts a lookup in the runs; null if there are none. */
  public @Nullable EventIdLookup lookup() {
    return runs.isEmpty() ? null : new EventIdLookup(this, runs, generation);
  }

  /**
   * Classifies a row's id. Blocks to read any run that the lookup does not cover.
   *
   * @param slot the slot of the key, negative if it has none
   * @param expiryTick see {@link #expiredBefore(long, long)}
   */
  public Verdict verdict(
      EventId id,
      int slot,
      byte[] key,
      long payload,
      int expiryTick,
      @Nullable EventIdLookup lookup) {
    Verdict bySlot = slot < 0 ? Verdict.NEW : verdict(id, slot, payload, expiryTick, lookup);
    if (bySlot == Verdict.REPEAT || !keyless) {
      return bySlot;
    }
    Verdict byHash = verdict(keyless(id, key, 0, key.length), KEYLESS, payload, expiryTick, lookup);
    return byHash == Verdict.NEW ? bySlot : byHash;
  }

  private Verdict verdict(
      EventId id, int slot, long payload, int expiryTick, @Nullable EventIdLookup lookup) {
    KnownId known = find(id, slot, lookup);
    if (known == null || known.tick() < expiryTick || known.payload() == UNDONE) {
      return Verdict.NEW;
    }
    return known.payload() == payload ? Verdict.REPEAT : Verdict.CONTRADICTION;
  }

  private @Nullable KnownId find(EventId id, int slot, @Nullable EventIdLookup lookup) {
    long hash = EventIdSegment.hash(id, slot);
    KnownId known = head.find(hash, id, slot);
    if (known == null) {
      known = findInRuns(hash, id, slot, lookup);
      runHits += known == null ? 0 : 1;
    }
    return known;
  }

  /** How often this process has found an id in a run. Admission and apply each count. */
  public long runHits() {
    return runHits;
  }

  private @Nullable KnownId findInRuns(
      long hash, EventId id, int slot, @Nullable EventIdLookup lookup) {
    KnownId known = null;
    for (int i = runs.size() - 1; known == null && i >= 0; i--) {
      if (lookup != null && lookup.covers(this, runs.get(i))) {
        return lookup.result(id, slot);
      }
      known = runs.get(i).find(hash, id, slot);
    }
    return known;
  }

  /**
   * Adds a row's id, unless it is a duplicate. See {@link EventIdTable#add}.
   *
   * @param slot the slot of the key, negative if it has none
   * @param key called only if keyless ids are involved
   * @return whether the row should be counted
   */
  public boolean add(
      EventId id,
      int slot,
      Supplier<byte[]> key,
      long payload,
      int tick,
      @Nullable EventIdLookup lookup) {
    newestTick = Math.max(newestTick, tick);
    if (slot >= 0 && !keyless) {
      return (runs.isEmpty()
              || verdict(id, slot, payload, expiredBefore(), lookup) != Verdict.REPEAT)
          && head.add(id, slot, payload, tick);
    }
    byte[] bytes = key.get();
    if (verdict(id, slot, bytes, payload, expiredBefore(), lookup) == Verdict.REPEAT) {
      return false;
    }
    keyless = true;
    return slot >= 0
        ? head.add(id, slot, payload, tick)
        : head.add(keyless(id, bytes, 0, bytes.length), KEYLESS, payload, tick);
  }

  /**
   * Marks an id as undone if it was accepted before a tick, so that it can be counted again. The
   * marker keeps the tick, so that it expires with the entry that it hides.
   */
  public void forget(EventId id, int slot, int beforeTick, @Nullable EventIdLookup lookup) {
    KnownId known = find(id, slot, lookup);
    if (known != null && known.tick() >= expiredBefore() && known.tick() < beforeTick) {
      newestTick = Math.max(newestTick, known.tick());
      head.add(id, slot, UNDONE, known.tick());
    }
  }

  /** Whether there are no ids, not even expired ones. */
  public boolean isEmpty() {
    return runs.isEmpty() && head.size() == 0;
  }

  /** The estimated heap usage. */
  public long bytes() {
    long bytes = head.bytes();
    for (EventIdRun run : runs) {
      bytes += run instanceof FrozenRun frozen ? frozen.table().bytes() : 0;
    }
    return bytes;
  }

  /** The heap that {@link #freeze} would move into a run. */
  public long freezableBytes() {
    return head.bytes();
  }

  /** Turns the head into a run. */
  public void freeze() {
    if (head.size() > 0) {
      append(new FrozenRun(head, ++generation, newestTick));
    }
    int expiredBefore = expiredBefore();
    head = new EventIdTable();
    head.restoreExpiredBefore(expiredBefore);
  }

  private void append(EventIdRun run) {
    runs = Stream.concat(runs.stream(), Stream.of(run)).toList();
  }

  /** Returns a view that later additions do not change, and that another thread can read. */
  public FrozenEventIds frozen() {
    return new FrozenEventIds(
        this, runs, new FrozenRun(head.frozen(), generation + 1, newestTick), keyless);
  }

  void replaceRuns(UnaryOperator<List<EventIdRun>> change) {
    runs = change.apply(runs);
  }

  /** The runs in files. */
  public Stream<EventIdRunReference> references() {
    return storedRuns().map(StoredRun::reference);
  }

  /** The size of those files. */
  public long diskBytes() {
    return storedRuns().mapToLong(StoredRun::fileBytes).sum();
  }

  /** The blobs among those files. */
  public List<Blob> blobs() {
    return StoredRun.blobsOf(runs);
  }

  public boolean hasRuns() {
    return !runs.isEmpty();
  }

  /** Whether a run awaits a flush. */
  public boolean hasFrozenRun() {
    return hasRuns() && runs.get(runs.size() - 1) instanceof FrozenRun;
  }

  /** The number of ids in the head. */
  public long headSize() {
    return head.size();
  }

  /**
   * Loads the filters of those files, and adds the ones outside the heap to a map by file. Blocks.
   */
  public void loadFilters(Map<Long, ByteBuffer> mapped) {
    RunIndex.load(StoredRun.indexesOf(runs), mapped);
  }

  /** The locations of those filters, except in blobs, which are not mapped. */
  public Stream<FileRegion> filterRegions() {
    return storedRuns()
        .map(run -> run.index.region())
        .filter(region -> !Blob.isBlob(region.getFile()));
  }

  private Stream<StoredRun> storedRuns() {
    return runs.stream().filter(StoredRun.class::isInstance).map(StoredRun.class::cast);
  }

  /** Restores the expiry tick from a snapshot. */
  public void restoreExpiredBefore(int restored) {
    head.restoreExpiredBefore(restored);
  }

  /**
   * Restores an id from a snapshot.
   *
   * @return false if the head already has it
   */
  public boolean restore(EventId id, int slot, long payload, int tick) {
    keyless |= slot == KEYLESS;
    newestTick = Math.max(newestTick, tick);
    return head.restore(id, slot, payload, tick);
  }

  /** Overwrites an id that {@link #restore} has found in the head. */
  public void replace(EventId id, int slot, long payload, int tick) {
    head.replace(id, slot, payload, tick);
  }

  /** Restores a run that a snapshot references, as the newest run. */
  public void restore(HistoryFiles files, EventIdRunReference reference) {
    keyless |= reference.getKeyless();
    append(new StoredRun(files, reference, ++generation));
  }
}
