package org.tallyring.shardserver.engine.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.key.KeyTable;

/** The UTC day of each key's latest event time, in a namespace with a key TTL. */
public final class KeyActivity {

  static final long DAY_MILLIS = 86_400_000;

  public static final int NEVER = Integer.MIN_VALUE;

  private int[] days = {};

  KeyActivity() {}

  /** The day that contains a time, counted from 1970-01-01. */
  public static int dayOf(long timeMillis) {
    return timeMillis == Long.MIN_VALUE ? NEVER : (int) Math.floorDiv(timeMillis, DAY_MILLIS);
  }

  /** Records that a key was active on a day. */
  public void note(int slot, int day) {
    if (slot >= days.length) {
      int known = days.length;
      days = Arrays.copyOf(days, slot + slot / 4 + 1);
      Arrays.fill(days, known, days.length, NEVER);
    }
    days[slot] = Math.max(days[slot], day);
  }

  /** The day of a key's latest activity, or {@link #NEVER}. */
  public int lastDay(int slot) {
    return slot == KeyTable.NO_SLOT || isUntracked(slot) ? NEVER : days[slot];
  }

  /** Sets the day of all keys that have none. */
  void noteUntracked(KeyTable keys, int day) {
    for (int slot = 0; slot < keys.size(); slot++) {
      if (isUntracked(slot) && keys.isLive(slot)) {
        note(slot, day);
      }
    }
  }

  private boolean isUntracked(int slot) {
    return slot >= days.length || days[slot] == NEVER;
  }

  /**
   * Records the activity of a block's rows. Heavy hitter rows also keep a key alive.
   *
   * @param firstDay the earliest day to record for an untracked key
   */
  public void note(RowBlock rows, KeyTable keys, int firstDay) {
    for (int row = 0; row < rows.size; row++) {
      int slot =
          rows.slots[row] == KeyTable.NO_SLOT
              ? keys.slotOf(rows.key(row).toByteArray())
              : rows.slots[row];
      if (slot != KeyTable.NO_SLOT) {
        note(slot, Math.max(dayOf(rows.timesMillis[row]), isUntracked(slot) ? firstDay : NEVER));
      }
    }
  }

  /** Records the result of {@link #laterDays}, except for keys that were deleted since. */
  public void note(Map<String, Integer> activeDays, KeyTable keys) {
    activeDays.forEach((key, day) -> {
      int slot = keys.slotOf(key.getBytes(StandardCharsets.UTF_8));
      if (slot != KeyTable.NO_SLOT) {
        note(slot, day);
      }
    });
  }

  /** The existing keys whose day a valid batch would advance, with their new days. */
  public Map<String, Integer> laterDays(AcceptedBatch batch, BatchColumns columns, KeyTable keys) {
    Map<String, Integer> later = new HashMap<>();
    for (int row = 0; row < columns.rows(); row++) {
      int slot = keys.slotOf(columns.bytes, columns.keyStart(row), columns.keyLength(row));
      int day = dayOf(columns.baseTimeMillis(batch, row) + columns.timeOffsetMillis(row));
      if (slot != KeyTable.NO_SLOT && (isUntracked(slot) || days[slot] < day)) {
        later.merge(columns.key(row).toStringUtf8(), day, Math::max);
      }
    }
    return later;
  }

  /**
   * The live keys whose last activity is before {@code day}.
   *
   * @param stays whether a key without any activity has a reason to exist
   */
  BitSet idleBefore(int day, KeyTable keys, IntPredicate stays) {
    BitSet idle = new BitSet();
    for (int slot = 0; slot < keys.size(); slot++) {
      if ((slot >= days.length || days[slot] < day)
          && keys.isLive(slot)
          && !(isUntracked(slot) && stays.test(slot))) {
        idle.set(slot);
      }
    }
    return idle;
  }

  public void forget(BitSet slots) {
    slots.stream().filter(slot -> slot < days.length).forEach(slot -> days[slot] = NEVER);
  }

  /** A copy of each slot's day, which any thread may read. */
  public IntUnaryOperator frozen() {
    int[] copy = days.clone();
    return slot -> slot < copy.length ? copy[slot] : NEVER;
  }

  long bytes() {
    return (long) Integer.BYTES * days.length;
  }
}
