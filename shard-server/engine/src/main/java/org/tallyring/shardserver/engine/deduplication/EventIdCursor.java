package org.tallyring.shardserver.engine.deduplication;

import java.util.List;
import java.util.PriorityQueue;

/**
 * Iterates over event ids by ascending unsigned hash, in the layout of {@link EventIdSegment}. It
 * starts before the first id.
 */
abstract class EventIdCursor {

  long hash;
  long high;
  long low;
  long meta;
  long payload;

  /** Moves to the next id; false at the end. */
  abstract boolean next();

  final void set(long newHigh, long newLow, long newMeta, long newPayload) {
    high = newHigh;
    low = newLow;
    meta = newMeta;
    payload = newPayload;
    hash = EventIdSegment.hash(high, low, meta);
  }

  /**
   * Merges runs. If an id is in several, the newest entry wins.
   *
   * @param runs oldest first
   * @param expiredBefore ids with earlier ticks have expired and are skipped
   */
  static EventIdCursor union(List<? extends EventIdRun> runs, int expiredBefore) {
    return new Union(runs, expiredBefore);
  }

  private static int compare(EventIdCursor one, EventIdCursor other) {
    if (one.hash != other.hash) {
      return Long.compareUnsigned(one.hash, other.hash);
    }
    if (one.high != other.high) {
      return Long.compare(one.high, other.high);
    }
    return one.low != other.low
        ? Long.compare(one.low, other.low)
        : Long.compare(EventIdSegment.identityOf(one.meta), EventIdSegment.identityOf(other.meta));
  }

  private static final class Union extends EventIdCursor {

    private record Input(EventIdCursor cursor, int age) {}

    private final PriorityQueue<Input> inputs =
        new PriorityQueue<>((one, other) -> {
          int order = compare(one.cursor, other.cursor);
          return order != 0 ? order : Integer.compare(one.age, other.age);
        });
    private final int expiredBefore;

    Union(List<? extends EventIdRun> runs, int expiredBefore) {
      this.expiredBefore = expiredBefore;
      for (int i = 0; i < runs.size(); i++) {
        advance(new Input(runs.get(i).cursor(), runs.size() - i));
      }
    }

    @Override
    boolean next() {
      while (!inputs.isEmpty()) {
        EventIdCursor newest = inputs.element().cursor;
        hash = newest.hash;
        high = newest.high;
        low = newest.low;
        meta = newest.meta;
        payload = newest.payload;
        do {
          advance(inputs.remove());
        } while (!inputs.isEmpty() && compare(inputs.element().cursor, this) == 0);
        if (EventIdSegment.tickOf(meta) >= expiredBefore) {
          return true;
        }
      }
      return false;
    }

    private void advance(Input input) {
      if (input.cursor.next()) {
        inputs.add(input);
      }
    }
  }
}
