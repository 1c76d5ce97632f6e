package org.tallyring.shardserver.engine.deduplication;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.shardserver.engine.deduplication.EventIdTable.Verdict;
import org.tallyring.shardserver.engine.key.Tombstone;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * The event ids of one namespace in one range: a mutable head, and immutable runs that flushes made
 * of earlier heads. The newest entry of an id counts. Where an id is stored never changes a
 * verdict.
 *
 * <p>An id is stored with the slot of its key. Keys of heavy hitters have no slot, so for those a
 * 128-bit hash of key and id is stored under {@link #KEYLESS}. A key can change between the two
 * forms when its metric's strategy is swapped, so lookups try both.
 */
public final class EventIds {

  /** The slot under which the ids of keys without a slot are stored. */
  public static final int KEYLESS = Integer.MAX_VALUE - 1;

  /** The payload of an id whose increment was taken back. It hides the id in older runs. */
  private static final long UNDONE = 0;

  private static final Hasher128 KEYLESS_HASH = Hashing.xxh3_128();

  private EventIdTable head = new EventIdTable();

  /** Oldest first. Replaced and never changed, because lookups and flushes share it. */
  private List<EventIdRun> runs = List.of();

  private long generation;
  private int newestTick;
  private boolean keyless;

  static EventId keyless(EventId id, byte[] bytes, int keyStart, int keyLength) {
    return keyless(id, Tombstone.of(bytes, keyStart, keyLength));
  }

  /** The form of an id under {@link #KEYLESS}. It needs only the hash that a deleted key leaves. */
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

  /**
   * Whether some id is stored without a slot: one of heavy hitters, or a restored deleted key's.
   */
  public boolean hasKeyless() {
    return keyless;
  }

  /** Ids with earlier ticks have expired. */
  public int forgottenBefore() {
    return head.forgottenBefore();
  }

  /** What {@link #forgottenBefore()} becomes when a batch is accepted at a time. */
  public int forgottenBefore(long journalTimeMillis, long horizonMillis) {
    return head.forgottenBefore(journalTimeMillis, horizonMillis);
  }

  /** No id has a later tick. The result does not depend on flushes or on swept ids. */
  public int latestTick() {
    return runs.stream()
        .mapToInt(EventIdRun::newestTick)
        .reduce(Math.max(newestTick, forgottenBefore()), Math::max);
  }

  /** Expires ids at the start of a batch, as {@link EventIdTable#advance} does. */
  public void advance(long journalTimeMillis, long horizonMillis, int ids) {
    int before = forgottenBefore();
    head.advance(journalTimeMillis, horizonMillis, ids);
    if (forgottenBefore() != before) {
      dropExpiredRuns();
    }
  }

  /** Expires all ids up to a tick, regardless of the horizon. */
  public void expireUntil(int tick) {
    head.restoreForgottenBefore(Math.max(forgottenBefore(), tick + 1));
    dropExpiredRuns();
  }

  private void dropExpiredRuns() {
    runs = runs.stream().filter(run -> run.newestTick() >= forgottenBefore()).toList();
  }

  /** See {@link EventIdTable#sweepOn}. */
  public void sweepOn() {
    head.sweepOn();
  }

  /** Starts a lookup in the runs; null if there are none. */
  public @Nullable EventIdLookup lookup() {
    return runs.isEmpty() ? null : new EventIdLookup(this, runs, generation);
  }

  /**
   * What is known of a row's id. Runs that the lookup does not cover are read, which blocks.
   *
   * @param slot the slot of the key, negative if it has none
   * @param forgottenThen see {@link #forgottenBefore(long, long)}
   */
  public Verdict verdict(
      EventId id,
      int slot,
      byte[] key,
      long payload,
      int forgottenThen,
      @Nullable EventIdLookup lookup) {
    Verdict bySlot = slot < 0 ? Verdict.NEW : verdict(id, slot, payload, forgottenThen, lookup);
    if (bySlot == Verdict.REPEAT || !keyless) {
      return bySlot;
    }
    Verdict byHash =
        verdict(keyless(id, key, 0, key.length), KEYLESS, payload, forgottenThen, lookup);
    return byHash == Verdict.NEW ? bySlot : byHash;
  }

  private Verdict verdict(
      EventId id, int slot, long payload, int forgottenThen, @Nullable EventIdLookup lookup) {
    KnownId known = find(id, slot, lookup);
    if (known == null || known.tick() < forgottenThen || known.payload() == UNDONE) {
      return Verdict.NEW;
    }
    return known.payload() == payload ? Verdict.REPEAT : Verdict.CONTRADICTION;
  }

  private @Nullable KnownId find(EventId id, int slot, @Nullable EventIdLookup lookup) {
    long hash = EventIdSegment.hash(id, slot);
    KnownId known = head.find(hash, id, slot);
    for (int i = runs.size() - 1; known == null && i >= 0; i--) {
      if (lookup != null && lookup.covers(this, runs.get(i))) {
        return lookup.result(id, slot);
      }
      known = runs.get(i).find(hash, id, slot);
    }
    return known;
  }

  /**
   * Notes the id of a row, unless it is known with this payload. See {@link EventIdTable#add}.
   *
   * @param slot the slot of the key, negative if it has none
   * @param key called only if a form without a slot is involved
   * @return whether the row counts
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
              || verdict(id, slot, payload, forgottenBefore(), lookup) != Verdict.REPEAT)
          && head.add(id, slot, payload, tick);
    }
    byte[] bytes = key.get();
    if (verdict(id, slot, bytes, payload, forgottenBefore(), lookup) == Verdict.REPEAT) {
      return false;
    }
    keyless = true;
    return slot >= 0
        ? head.add(id, slot, payload, tick)
        : head.add(keyless(id, bytes, 0, bytes.length), KEYLESS, payload, tick);
  }

  /** Makes an id new again. It keeps its tick, so that it expires with the entry that it hides. */
  public void forget(EventId id, int slot, @Nullable EventIdLookup lookup) {
    KnownId known = find(id, slot, lookup);
    if (known != null && known.tick() >= forgottenBefore()) {
      newestTick = Math.max(newestTick, known.tick());
      head.add(id, slot, UNDONE, known.tick());
    }
  }

  /** Whether any id is held, expired or not. */
  public boolean isEmpty() {
    return runs.isEmpty() && head.size() == 0;
  }

  /** The heap that the ids take, approximately. */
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
    int forgottenBefore = forgottenBefore();
    head = new EventIdTable();
    head.restoreForgottenBefore(forgottenBefore);
  }

  private void append(EventIdRun run) {
    runs = Stream.concat(runs.stream(), Stream.of(run)).toList();
  }

  /** A view that stays the same while ids are added, also on another thread. */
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

  private Stream<StoredRun> storedRuns() {
    return runs.stream().filter(StoredRun.class::isInstance).map(StoredRun.class::cast);
  }

  /** Sets what a snapshot says. */
  public void restoreForgottenBefore(int restored) {
    head.restoreForgottenBefore(restored);
  }

  /**
   * Adds an id that a snapshot holds.
   *
   * @return false if the head has it already
   */
  public boolean restore(EventId id, int slot, long payload, int tick) {
    keyless |= slot == KEYLESS;
    newestTick = Math.max(newestTick, tick);
    return head.restore(id, slot, payload, tick);
  }

  /** Adds a run that a snapshot names, as the newest one. */
  public void restore(HistoryFiles files, EventIdRunReference reference) {
    keyless |= reference.getKeyless();
    append(new StoredRun(files, reference, ++generation));
  }
}
