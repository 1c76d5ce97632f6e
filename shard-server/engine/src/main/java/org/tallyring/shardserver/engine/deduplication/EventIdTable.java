package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/**
 * The head of {@link EventIds}: the event ids since the last flush, each with its key's slot, a
 * payload hash and its acceptance time.
 *
 * <p><b>Exactness.</b> Ids are stored whole, so they never collide. Only the payload is a 64-bit
 * hash, and it only distinguishes a duplicate from a conflict.
 *
 * <p><b>Expiry.</b> Time is journal time in ticks of {@value #TICK_MILLIS} ms. An id expires when
 * its tick is before {@link #expiredBefore}, which never decreases, so a longer horizon revives no
 * id. An id is retained for at least the horizon and at most two ticks longer, regardless of
 * sweeping.
 *
 * <p><b>Pauses.</b> Expired entries are swept incrementally, in proportion to the ids added: one
 * full pass per quarter of the capacity. The table is split by hash into {@value #SEGMENTS}
 * segments that grow separately, so at 10 million ids a resize copies 160,000.
 *
 * <p>An entry takes 32 bytes, or 43 to 85 with free space. Rotating tables that expire as a whole
 * would need no sweep, but every new id would be looked up in each: ten of them were measured at
 * four times the cost of one swept table.
 */
public final class EventIdTable {

  /** The result of looking up an id and its payload. */
  public enum Verdict {
    /** The id is unknown or has expired. */
    NEW,
    /** A duplicate: the id is known with the same payload. */
    REPEAT,
    /** A conflict: the id is known with a different payload. */
    CONTRADICTION
  }

  public static final int TICK_MILLIS = 8_000;

  /** Ticks have 29 bits, which lasts until the year 2106. */
  public static final int MAX_TICK = (1 << 29) - 1;

  private static final int SEGMENT_BITS = 6;
  private static final int SEGMENTS = 1 << SEGMENT_BITS;
  private static final int STEPS_PER_ID = 4;
  private static final int STEPS_PER_BATCH = 64;

  /** Takes a few tenths of a millisecond. */
  private static final int STEPS_PER_EMPTY_BATCH = 1 << 16;

  private final @Nullable EventIdSegment[] segments = new @Nullable EventIdSegment[SEGMENTS];
  private int expiredBefore;

  // The sweep's cursor.
  private int sweptSegment;
  private int sweptCell;

  /** Receives event ids. */
  public interface Visitor {
    void visit(EventId id, int slot, long payload, int tick);
  }

  /** The tick that contains a journal time. */
  public static int tickOf(long journalTimeMillis) {
    return (int) Math.min(Math.max(journalTimeMillis, 0) / TICK_MILLIS, MAX_TICK);
  }

  /** Ids with earlier ticks have expired. */
  int expiredBefore() {
    return expiredBefore;
  }

  /** The value of {@link #expiredBefore()} after a batch accepted at the given time. */
  int expiredBefore(long journalTimeMillis, long horizonMillis) {
    // Round up, so that a horizon that ends within a tick expires no id early.
    int horizonTicks = (int) ((horizonMillis + TICK_MILLIS - 1) / TICK_MILLIS);
    return Math.max(expiredBefore, tickOf(journalTimeMillis) - horizonTicks);
  }

  /**
   * Advances the expiry tick at the start of a batch, and sweeps incrementally.
   *
   * @param ids the number of ids in the batch
   */
  void advance(long journalTimeMillis, long horizonMillis, int ids) {
    expiredBefore = expiredBefore(journalTimeMillis, horizonMillis);
    sweep(STEPS_PER_BATCH + STEPS_PER_ID * ids);
  }

  /** Runs a longer sweep, for an empty batch. */
  void sweepIdle() {
    sweep(STEPS_PER_EMPTY_BATCH);
  }

  /**
   * Adds an id, unless it is a duplicate.
   *
   * <p>A known id with a different payload is replaced. The owner that journaled it must have seen
   * it as expired, under a horizon that has grown since.
   *
   * @return whether the increment should be counted
   */
  boolean add(EventId id, int slot, long payload, int tick) {
    long hash = EventIdSegment.hash(id, slot);
    EventIdSegment segment = segmentForWriting(hash);
    int at = segment.find(hash, id, slot);
    if (at == EventIdSegment.ABSENT) {
      segment.add(hash, id, slot, payload, tick, expiredBefore);
      return true;
    }
    if (segment.tick(at) >= expiredBefore && segment.payload(at) == payload) {
      return false;
    }
    segment.set(at, tick, payload);
    return true;
  }

  /** The number of ids, including expired ones that have not been swept. */
  long size() {
    long size = 0;
    for (EventIdSegment segment : segments) {
      size += segment == null ? 0 : segment.size();
    }
    return size;
  }

  /** The estimated heap usage. */
  long bytes() {
    long bytes = 0;
    for (EventIdSegment segment : segments) {
      bytes += segment == null ? 0 : segment.bytes();
    }
    return bytes;
  }

  /**
   * Returns a copy-on-write view that another thread can read. Each segment is copied on its next
   * write.
   */
  EventIdTable frozen() {
    EventIdTable frozen = new EventIdTable();
    for (int i = 0; i < SEGMENTS; i++) {
      EventIdSegment segment = segments[i];
      frozen.segments[i] = segment == null ? null : segment.frozen();
    }
    frozen.expiredBefore = expiredBefore;
    return frozen;
  }

  /** The entry of an id, expired or not. */
  @Nullable KnownId find(long hash, EventId id, int slot) {
    EventIdSegment segment = segments[segmentOf(hash)];
    int at = segment == null ? EventIdSegment.ABSENT : segment.find(hash, id, slot);
    return segment == null || at == EventIdSegment.ABSENT
        ? null
        : new KnownId(segment.payload(at), segment.tick(at));
  }

  /** Iterates over the unexpired ids. The table must not change meanwhile. */
  EventIdCursor cursor() {
    return new EventIdCursor() {
      private int nextSegment;
      private @Nullable EventIdSegment segment;
      private int[] unexpired = {};
      private int next;

      @Override
      boolean next() {
        while (segment == null || next == unexpired.length) {
          if (nextSegment == SEGMENTS) {
            return false;
          }
          segment = segments[nextSegment++];
          unexpired = segment == null ? new int[0] : segment.unexpired(expiredBefore);
          next = 0;
        }
        segment.copyTo(unexpired[next++], this);
        return true;
      }
    };
  }

  /** Restores the expiry tick from a snapshot. */
  void restoreExpiredBefore(int restored) {
    expiredBefore = restored;
  }

  /**
   * Restores an id from a snapshot.
   *
   * @return false if the id is already present
   */
  boolean restore(EventId id, int slot, long payload, int tick) {
    long hash = EventIdSegment.hash(id, slot);
    EventIdSegment segment = segmentForWriting(hash);
    if (segment.find(hash, id, slot) != EventIdSegment.ABSENT) {
      return false;
    }
    segment.add(hash, id, slot, payload, tick, expiredBefore);
    return true;
  }

  /** Overwrites an id that is present. */
  void replace(EventId id, int slot, long payload, int tick) {
    long hash = EventIdSegment.hash(id, slot);
    EventIdSegment segment = segmentForWriting(hash);
    segment.set(segment.find(hash, id, slot), tick, payload);
  }

  private void sweep(int steps) {
    int left = steps;
    // Removals in a finished segment are not charged; its capacity bounds them.
    for (int rounds = 0; left > 0 && rounds < SEGMENTS; rounds++) {
      EventIdSegment segment = segments[sweptSegment];
      if (segment != null) {
        int from = sweptCell;
        sweptCell = segment.sweep(from, left, expiredBefore);
        left -= Math.max(1, sweptCell - from);
        if (sweptCell < segment.capacity()) {
          return;
        }
        if (segment.size() == 0) {
          segments[sweptSegment] = null;
        }
      }
      sweptSegment = (sweptSegment + 1) % SEGMENTS;
      sweptCell = 0;
    }
  }

  private EventIdSegment segmentForWriting(long hash) {
    int index = segmentOf(hash);
    EventIdSegment segment = segments[index];
    if (segment == null) {
      segment = new EventIdSegment();
      segments[index] = segment;
    }
    return segment;
  }

  /** Uses the top bits, because the low bits select the cell within a segment. */
  private static int segmentOf(long hash) {
    return (int) (hash >>> (Long.SIZE - SEGMENT_BITS));
  }
}
