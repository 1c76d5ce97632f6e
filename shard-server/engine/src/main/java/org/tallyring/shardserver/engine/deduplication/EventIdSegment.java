package org.tallyring.shardserver.engine.deduplication;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Arrays;

/**
 * One segment of an {@link EventIdTable}: an open-addressing hash table with linear probing, at
 * most 75% full.
 *
 * <p>An entry is four adjacent longs, so that a lookup costs one cache miss. The first two are the
 * zero-padded id. The third, {@code meta}, holds from its top bit the key's slot plus 1 (31 bits),
 * the acceptance tick (29) and the id's length minus 1 (4). The fourth is the payload hash. The id
 * and {@code meta} without the tick identify an entry. {@code meta} is 0 only in a free cell.
 *
 * <p>Removal shifts later entries back instead of leaving tombstones (Knuth, The Art of Computer
 * Programming, volume 3, 6.4, algorithm R), so continuous sweeping does not slow the table down.
 */
final class EventIdSegment {

  /** Returned instead of an entry's offset. */
  static final int ABSENT = -1;

  private static final Hasher64 HASH = Hashing.xxh3_64();

  /** A tenant with a few dozen ids creates most of its segments each time that it is loaded. */
  private static final int INITIAL_CAPACITY = 4;

  private static final int ENTRY_WORDS = 4;
  private static final int LOW = 1;
  private static final int META = 2;
  private static final int PAYLOAD = 3;

  private static final int LENGTH_BITS = 4;
  private static final int TICK_BITS = 29;
  private static final long LENGTH_MASK = (1L << LENGTH_BITS) - 1;
  private static final long TICK_MASK = EventIdTable.MAX_TICK;

  /** Exceeds any capacity, because capacities are powers of two and must fit in an array. */
  private static final long CAPACITY_LIMIT = 1L << 29;

  private static final long IDENTITY_MASK = ~(TICK_MASK << LENGTH_BITS);

  private long[] entries = new long[INITIAL_CAPACITY * ENTRY_WORDS];
  private int size;

  /** Whether a frozen view shares the array, which must then be copied before a write. */
  private boolean shared;

  /** Hashes an event id together with its key's slot. */
  static long hash(EventId id, int slot) {
    return HASH.hashLongLongLongToLong(id.high(), id.low(), identity(id, slot));
  }

  static long identity(EventId id, int slot) {
    return ((slot + 1L) << (LENGTH_BITS + TICK_BITS)) | (id.length() - 1);
  }

  /** The same hash, from the words of an entry. */
  static long hash(long high, long low, long meta) {
    return HASH.hashLongLongLongToLong(high, low, identityOf(meta));
  }

  static long identityOf(long meta) {
    return meta & IDENTITY_MASK;
  }

  static int tickOf(long meta) {
    return (int) ((meta >>> LENGTH_BITS) & TICK_MASK);
  }

  static int slotOf(long meta) {
    return (int) (meta >>> (LENGTH_BITS + TICK_BITS)) - 1;
  }

  static int lengthOf(long meta) {
    return (int) (meta & LENGTH_MASK) + 1;
  }

  /** The number of entries, including expired ones. */
  int size() {
    return size;
  }

  int capacity() {
    return entries.length / ENTRY_WORDS;
  }

  long bytes() {
    return (long) entries.length * Long.BYTES;
  }

  /** Returns the offset of an id's entry, or {@link #ABSENT}. */
  int find(long hash, EventId id, int slot) {
    long[] words = entries;
    int mask = capacity() - 1;
    long identity = identity(id, slot);
    for (int cell = (int) hash & mask; ; cell = (cell + 1) & mask) {
      int at = cell * ENTRY_WORDS;
      long meta = words[at + META];
      if (meta == 0) {
        return ABSENT;
      }
      if (words[at] == id.high()
          && words[at + LOW] == id.low()
          && (meta & IDENTITY_MASK) == identity) {
        return at;
      }
    }
  }

  int tick(int at) {
    return tickOf(entries[at + META]);
  }

  long payload(int at) {
    return entries[at + PAYLOAD];
  }

  void copyTo(int at, EventIdCursor cursor) {
    cursor.set(entries[at], entries[at + LOW], entries[at + META], entries[at + PAYLOAD]);
  }

  /** Returns a copy-on-write view that another thread can read. */
  EventIdSegment frozen() {
    EventIdSegment frozen = new EventIdSegment();
    frozen.entries = entries;
    frozen.size = size;
    shared = true;
    return frozen;
  }

  private void copyIfShared() {
    if (shared) {
      entries = entries.clone();
      shared = false;
    }
  }

  /** Replaces the tick and payload of an entry. */
  void set(int at, int tick, long payload) {
    copyIfShared();
    entries[at + META] = (entries[at + META] & IDENTITY_MASK) | ((long) tick << LENGTH_BITS);
    entries[at + PAYLOAD] = payload;
  }

  /**
   * Adds an id, which must be absent.
   *
   * @param expiredBefore entries with earlier ticks have expired and may be dropped
   */
  void add(long hash, EventId id, int slot, long payload, int tick, int expiredBefore) {
    copyIfShared();
    if (size >= capacity() / 4 * 3) {
      rehash(expiredBefore);
    }
    int at = freeCell((int) hash) * ENTRY_WORDS;
    entries[at] = id.high();
    entries[at + LOW] = id.low();
    entries[at + META] = identity(id, slot) | ((long) tick << LENGTH_BITS);
    entries[at + PAYLOAD] = payload;
    size++;
  }

  private int freeCell(int hash) {
    int mask = capacity() - 1;
    int cell = hash & mask;
    while (entries[cell * ENTRY_WORDS + META] != 0) {
      cell = (cell + 1) & mask;
    }
    return cell;
  }

  /**
   * Drops expired entries, and doubles the capacity unless the load falls below half of its limit.
   */
  private void rehash(int expiredBefore) {
    long[] old = entries;
    int unexpired = 0;
    for (int at = 0; at < old.length; at += ENTRY_WORDS) {
      if (old[at + META] != 0 && tick(at) >= expiredBefore) {
        unexpired++;
      }
    }
    int factor = unexpired >= capacity() / 8 * 3 ? 2 : 1;
    long[] rehashed = new long[Math.multiplyExact(old.length, factor)];
    int mask = rehashed.length / ENTRY_WORDS - 1;
    for (int at = 0; at < old.length; at += ENTRY_WORDS) {
      if (old[at + META] == 0 || tick(at) < expiredBefore) {
        continue;
      }
      int cell = (int) hashAt(at) & mask;
      while (rehashed[cell * ENTRY_WORDS + META] != 0) {
        cell = (cell + 1) & mask;
      }
      System.arraycopy(old, at, rehashed, cell * ENTRY_WORDS, ENTRY_WORDS);
    }
    entries = rehashed;
    size = unexpired;
  }

  /**
   * Removes expired entries incrementally.
   *
   * @param cell the first cell to check
   * @param steps the work limit; each step skips a cell or removes an entry
   * @return the cell at which to resume, or the capacity at the end
   */
  int sweep(int cell, int steps, int expiredBefore) {
    int next = cell;
    for (int step = 0; step < steps && next < capacity(); step++) {
      int at = next * ENTRY_WORDS;
      if (entries[at + META] != 0 && tick(at) < expiredBefore) {
        // The next step checks the entry that shifts into this cell.
        remove(next);
      } else {
        next++;
      }
    }
    return next;
  }

  private void remove(int cell) {
    copyIfShared();
    int mask = capacity() - 1;
    int hole = cell;
    int next = (cell + 1) & mask;
    while (entries[next * ENTRY_WORDS + META] != 0) {
      int home = (int) hashAt(next * ENTRY_WORDS) & mask;
      // The entry can shift back unless its probe sequence starts after the hole.
      if (((next - home) & mask) >= ((next - hole) & mask)) {
        System.arraycopy(entries, next * ENTRY_WORDS, entries, hole * ENTRY_WORDS, ENTRY_WORDS);
        hole = next;
      }
      next = (next + 1) & mask;
    }
    Arrays.fill(entries, hole * ENTRY_WORDS, (hole + 1) * ENTRY_WORDS, 0);
    size--;
  }

  /** Returns the offsets of the unexpired entries in a deterministic order: by hash, id and key. */
  int[] unexpired(int expiredBefore) {
    // Sort primitive longs that pack the top bits of the hash and the cell. An insertion sort then
    // orders the few ties.
    long[] order = new long[size];
    int count = 0;
    for (int cell = 0; cell < capacity(); cell++) {
      int at = cell * ENTRY_WORDS;
      if (entries[at + META] != 0 && tick(at) >= expiredBefore) {
        order[count++] = (hashAt(at) & -CAPACITY_LIMIT) | cell;
      }
    }
    Arrays.sort(order, 0, count);
    int[] unexpired = new int[count];
    for (int i = 0; i < count; i++) {
      int at = (int) (order[i] & (CAPACITY_LIMIT - 1)) * ENTRY_WORDS;
      int to = i;
      while (to > 0
          && (order[i] & -CAPACITY_LIMIT) == (order[to - 1] & -CAPACITY_LIMIT)
          && compare(at, unexpired[to - 1]) < 0) {
        unexpired[to] = unexpired[to - 1];
        to--;
      }
      unexpired[to] = at;
    }
    return unexpired;
  }

  private int compare(int at, int other) {
    int result = Long.compare(hashAt(at), hashAt(other));
    for (int word = 0; word < META && result == 0; word++) {
      result = Long.compare(entries[at + word], entries[other + word]);
    }
    return result != 0
        ? result
        : Long.compare(entries[at + META] & IDENTITY_MASK, entries[other + META] & IDENTITY_MASK);
  }

  private long hashAt(int at) {
    return hash(entries[at], entries[at + LOW], entries[at + META]);
  }
}
