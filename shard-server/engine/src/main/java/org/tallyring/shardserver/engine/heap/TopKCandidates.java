package org.tallyring.shardserver.engine.heap;

import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/*
 * Open windows are ranked four times per second, and a full scan stalls the range's writer for 1-2
 * ms per million counts and window. So a ranked bucket remembers a floor, the element at rank 2k by
 * count and key, and the slots that may rank above it, its members.
 *
 * Invariant: every non-member ranks below the floor. Only a count that rises to the floor or beyond
 * can break this. The addition detects that with two register comparisons on the old and new count,
 * and makes the slot a member. Decreases are not tracked; a ranking rereads the members' counts.
 * While k members rank at or above the floor, they include the top k. Otherwise more than half of
 * them were corrected downwards, and all counts are rescanned.
 *
 * Members stay sorted between rankings. Their order changes little in 250 ms, so an insertion sort
 * takes about one pass. It falls back to a heap sort once it has cost more than that would. A
 * ranking refers to keys by slot, so the top 1,000 of a million keys cost little more than reading
 * the members' counts.
 *
 * Members accumulate as counts rise. When a ranking finds 3k, or there are 8k between rankings, the
 * floor is raised to rank 2k and the rest are dropped. The order is total, so exactly 2k remain
 * despite ties.
 *
 * An aggregator that merges 64 ranges needs only the counts that reach the global K-th count. 25%
 * of that count becomes the floor if it is higher, which leaves a few dozen members. The slack is
 * for when another range is briefly unavailable, as in a hand-off: the needed count then drops a
 * little and is halved, and without slack every range would rescan. A still lower needed count does
 * force a rescan.
 */

/** Tracks the slots that may be in a bucket's top k, so that a ranking need not scan all counts. */
public final class TopKCandidates {

  private static final int KEEP_FACTOR = 2;
  private static final int TRIM_FACTOR = 3;
  private static final int MAX_FACTOR = 8;
  private static final int INITIAL_CAPACITY = 64;

  /** The floor is the needed count divided by this. */
  private static final int SLACK = 4;

  /** Insertion sort moves per member, beyond which a heap sort is faster. */
  private static final int MAX_MOVES_PER_MEMBER = 16;

  /** A {@code floorSlot} that makes every slot with the floor's count a member. */
  private static final int EVERY_SLOT = -1;

  private final KeyTable keys;
  private final int k;

  /**
   * In the order of the last ranking, followed by later additions. Mirrored by {@link #isMember}.
   */
  private int[] members = new int[INITIAL_CAPACITY];

  /** The members' counts at the last sort. */
  private long[] countOf = new long[INITIAL_CAPACITY];

  private final BitSet isMember = new BitSet();
  private int size;
  private long floor;
  private int floorSlot;

  private TopKCandidates(KeyTable keys, int k) {
    this.keys = keys;
    this.k = k;
  }

  /**
   * Selects the candidates with a full scan; null if there are too few counts to be worth tracking.
   *
   * @param needed the lowest count that rankings will need
   */
  public static @Nullable TopKCandidates of(KeyTable keys, SlotCounts counts, int k, long needed) {
    RankingHeap heap = new RankingHeap(keys, KEEP_FACTOR * k);
    counts.forEach(withSlack(needed), heap);
    TopKCandidates candidates = new TopKCandidates(keys, k);
    if (heap.size() == KEEP_FACTOR * k && heap.worstCount() > 0) {
      candidates.floor = heap.worstCount();
      candidates.floorSlot = heap.worstSlot();
    } else if (needed > 0) {
      candidates.floor = withSlack(needed);
      candidates.floorSlot = EVERY_SLOT;
    } else {
      return null;
    }
    candidates.ensureCapacity(heap.size());
    candidates.size = heap.size();
    heap.drainTo(candidates.members, candidates.countOf);
    for (int i = 0; i < candidates.size; i++) {
      candidates.isMember.set(candidates.members[i]);
    }
    return candidates;
  }

  /** Changes that stay below this count need not be reported. Always positive. */
  public long floor() {
    return floor;
  }

  public int size() {
    return size;
  }

  public boolean isFloorAmong(BitSet slots) {
    return floorSlot != EVERY_SLOT && slots.get(floorSlot);
  }

  /** Adds a slot whose count has risen to or from the floor. */
  public void promote(int slot, SlotCounts counts) {
    if (isMember.get(slot) || losesTieWithFloor(slot, counts)) {
      return;
    }
    isMember.set(slot);
    ensureCapacity(size + 1);
    members[size++] = slot;
    if (size == MAX_FACTOR * k) {
      sort(counts);
      // With fewer than 2k above it the floor cannot move: non-members may rank just below it.
      trimTo(Math.min(aboveFloor(), KEEP_FACTOR * k));
    }
  }

  /** While the floor is 1, every new key ties with it, and would otherwise be sorted. */
  private boolean losesTieWithFloor(int slot, SlotCounts counts) {
    return floorSlot != EVERY_SLOT
        && counts.get(slot) == floor
        && keys.compareKeys(slot, floorSlot) > 0;
  }

  /**
   * The top {@code wanted} among counts of at least {@code needed}, or null if that takes a full
   * scan.
   */
  public @Nullable Ranking best(SlotCounts counts, int wanted, long needed, long revision) {
    if (wanted > k) {
      return null;
    }
    sort(counts);
    if (withSlack(needed) > floor) {
      // Lower counts are no longer needed.
      floor = withSlack(needed);
      floorSlot = EVERY_SLOT;
      dropAllBut(atLeast(floor, size));
    }
    int above = aboveFloor();
    int found = needed > floor ? atLeast(needed, above) : above;
    boolean isComplete = needed > floor || (needed == floor && floorSlot == EVERY_SLOT);
    if (found < wanted && !isComplete) {
      return null;
    }
    Ranking ranking = first(Math.min(found, wanted), revision);
    if (above >= TRIM_FACTOR * k) {
      trimTo(KEEP_FACTOR * k);
    }
    return ranking;
  }

  private static long withSlack(long needed) {
    return needed > 0 ? Math.max(1, needed / SLACK) : needed;
  }

  /** Sorts the members by their current counts. */
  private void sort(SlotCounts counts) {
    for (int i = 0; i < size; i++) {
      countOf[i] = counts.get(members[i]);
    }
    long moves = 0;
    for (int i = 1; i < size; i++) {
      int slot = members[i];
      long count = countOf[i];
      if (!precedes(slot, count, i - 1)) {
        continue;
      }
      int at = i;
      do {
        members[at] = members[at - 1];
        countOf[at] = countOf[at - 1];
        at--;
      } while (at > 0 && precedes(slot, count, at - 1));
      members[at] = slot;
      countOf[at] = count;
      moves += i - at;
      if (moves > (long) MAX_MOVES_PER_MEMBER * size) {
        heapSort();
        return;
      }
    }
  }

  private boolean precedes(int slot, long count, int index) {
    return count != countOf[index]
        ? count > countOf[index]
        : keys.compareKeys(slot, members[index]) < 0;
  }

  private void heapSort() {
    RankingHeap heap = new RankingHeap(keys, size);
    for (int i = 0; i < size; i++) {
      heap.accept(members[i], countOf[i]);
    }
    heap.drainTo(members, countOf);
  }

  /** The number of the first {@code among} sorted members with at least this count. */
  private int atLeast(long count, int among) {
    int end = among;
    while (end > 0 && countOf[end - 1] < count) {
      end--;
    }
    return end;
  }

  /** The number of sorted members that rank at or above the floor. */
  private int aboveFloor() {
    int end = atLeast(floor, size);
    while (floorSlot != EVERY_SLOT
        && end > 0
        && countOf[end - 1] == floor
        && members[end - 1] != floorSlot
        && keys.compareKeys(members[end - 1], floorSlot) > 0) {
      end--;
    }
    return end;
  }

  private Ranking first(int length, long revision) {
    return new Ranking(
        keys, Arrays.copyOf(members, length), Arrays.copyOf(countOf, length), revision);
  }

  /** Keeps the first {@code kept} sorted members. If that is 2k, the last one becomes the floor. */
  private void trimTo(int kept) {
    dropAllBut(kept);
    if (kept == KEEP_FACTOR * k) {
      floor = countOf[kept - 1];
      floorSlot = members[kept - 1];
    }
  }

  private void dropAllBut(int kept) {
    for (int i = kept; i < size; i++) {
      isMember.clear(members[i]);
    }
    size = kept;
  }

  private void ensureCapacity(int needed) {
    if (needed > members.length) {
      int length = Math.max(needed, Math.min(2 * members.length, MAX_FACTOR * k));
      members = Arrays.copyOf(members, length);
      countOf = Arrays.copyOf(countOf, length);
    }
  }
}
