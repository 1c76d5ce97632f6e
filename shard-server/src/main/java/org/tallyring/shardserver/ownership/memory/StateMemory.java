package org.tallyring.shardserver.ownership.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.engine.counts.StateSize;

/**
 * How much of the heap the states of ranges may take: one budget for the process, however many
 * shards are in it. Thread-safe.
 *
 * <p>What is held follows from the states themselves ({@link StateSize}), not from what the garbage
 * collector says at some moment, so that the same keys are refused or taken whatever else goes on.
 * To that comes what must be free for the next minutes:
 *
 * <ul>
 *   <li>the largest state once more, for a range that is handed off or opened again while its
 *       former tenure is still read from, and for its snapshot, which is in memory as a whole until
 *       it is stored;
 *   <li>the counts of the newest minute, hour, day and month once more, since known keys go on
 *       counting in the next ones.
 * </ul>
 *
 * <p>At the limit new keys are refused. Beyond it lies a fourth of the heap, for what known keys
 * take without bound (sketches of users, hits, heads that wait for a flush), for batches on their
 * way, answers, and the collector's own room. {@link HeapMonitor} guards its end. What nobody needs
 * for counts yet, batches on their way may take.
 */
public final class StateMemory {

  private static final Logger log = LoggerFactory.getLogger(StateMemory.class);

  private static final long MEBIBYTE = 1L << 20;

  /**
   * What a standalone process holds without any counts, its classes, ZooKeeper and bookie: 30 MiB
   * after a collection, and what they need under load.
   */
  private static final long WITHOUT_STATES = 40 * MEBIBYTE;

  /** Of the heap, in hundredths: up to where new keys are taken, and states are opened. */
  private static final int NEW_KEYS = 75;

  private static final int OPENING = 88;

  /** Of the limit, in hundredths: where it is warned, and where a warning or refusal ends. */
  private static final int WARNING = 80;

  private static final int WARNING_ENDS = 75;
  private static final int REFUSAL_ENDS = 97;

  /**
   * The part of the heap, as a divisor, for published rankings. Of the default heap it is room for
   * a thousand keys of 100 bytes of each of 64 ranges and four windows.
   */
  private static final int PUBLISHED = 32;

  /** The part of the heap, as a divisor, for snapshots that wait to be stored. */
  private static final int SNAPSHOTS = 32;

  /** The part of the heap, as a divisor, for the heads of all ranges. */
  private static final int HEADS = 8;

  /** A head is held twice while it is flushed, so no single one gets all of that part. */
  private static final int FEWEST_HEADS = 4;

  /** Published rankings are in memory so often: as they are held, and as they come in. */
  private static final int PUBLISHED_COPIES = 2;

  /**
   * A batch on its way is in memory so often: as it was received, in the journal's entry, and in
   * the bookie of a standalone.
   */
  private static final int IN_FLIGHT_COPIES = 3;

  /** The part of the heap, as a divisor, that batches on their way may take in any case. */
  private static final int IN_FLIGHT = 32;

  /** What makes room, in words. */
  public static final String REMEDY =
      "Raise -Xmx, add shards, delete a namespace, or use the heavy_hitters strategy";

  private static final StateMemory OF_PROCESS = new StateMemory(HeapMonitor.ofProcess());

  /** A range that a shard is to serve. */
  private record Wanted(String shardId, int rangeId) {}

  private final HeapMonitor heap;
  private final long limitBytes;
  private final long openingBytes;

  /** Bytes of batches that are not answered. */
  private final AtomicLong inFlight = new AtomicLong();

  /** Bytes of snapshots that are written and not stored. */
  private final AtomicLong snapshots = new AtomicLong();

  /** By tenure. */
  private final Map<Object, StateSize> held = new HashMap<>();

  /** What found no room, and how much it needs. */
  private final Map<Wanted, Long> without = new HashMap<>();

  private StateSize sum = StateSize.NONE;
  private long largest;
  private volatile long usedBytes;
  private volatile boolean full;
  private volatile boolean nearlyFull;

  /** Nothing held, in a heap. */
  public StateMemory(HeapMonitor heap) {
    this.heap = heap;
    this.limitBytes = share(heap.bytes(), NEW_KEYS);
    this.openingBytes = share(heap.bytes(), OPENING);
  }

  private static long share(long heapBytes, int hundredths) {
    return Math.max(heapBytes / 10, heapBytes / 100 * hundredths - beside(heapBytes));
  }

  /** What is neither state nor work under way. */
  private static long beside(long heapBytes) {
    return WITHOUT_STATES + PUBLISHED_COPIES * heapBytes / PUBLISHED;
  }

  /** That of this process. */
  public static StateMemory ofProcess() {
    return OF_PROCESS;
  }

  /** Whether another snapshot may be written, to wait until it is stored. */
  public boolean takesSnapshots() {
    return snapshots.get() < heap.bytes() / SNAPSHOTS;
  }

  /** So many bytes of a snapshot wait to be stored; negative when they do no more. */
  public void holdSnapshot(long bytes) {
    snapshots.addAndGet(bytes);
  }

  /** Takes room for a batch on its way; false if there is none. A single one always finds it. */
  boolean takeInFlight(int bytes) {
    long before = inFlight.getAndAdd(bytes);
    if (before > 0 && before + bytes > inFlightLimit()) {
      inFlight.addAndGet(-bytes);
      return false;
    }
    return true;
  }

  /** A batch is answered. */
  void giveBackInFlight(int bytes) {
    inFlight.addAndGet(-bytes);
  }

  /** How much batches on their way may take. */
  long inFlightLimit() {
    return Math.max(heap.bytes() / IN_FLIGHT, (limitBytes - usedBytes) / IN_FLIGHT_COPIES);
  }

  /**
   * How much the rankings of open windows may take that all ranges of a cluster publish. Each is
   * held by an aggregator, which is in this process when there is but one, and a second time while
   * it is on its way.
   */
  public long publishedBytes() {
    return heap.bytes() / PUBLISHED;
  }

  /** The size at which the head of each range that is held should be flushed. */
  public synchronized long headBytes() {
    return heap.bytes() / HEADS / Math.max(FEWEST_HEADS, held.size());
  }

  /** What the states take, with what they will need. */
  public long usedBytes() {
    return usedBytes;
  }

  /** From where on new keys are refused. */
  public long limitBytes() {
    return limitBytes;
  }

  /** Whether there is room for new keys. */
  public boolean takesNewKeys() {
    return !full;
  }

  /** Whether there is room for anything at all. */
  public boolean takesIncrements() {
    return !heap.isExhausted();
  }

  /** Notes what a tenure's state takes now. */
  public synchronized void hold(Object tenure, StateSize size) {
    replace(held.put(tenure, size), size);
  }

  /** A tenure's state is let go. */
  public synchronized void letGo(Object tenure) {
    StateSize before = held.remove(tenure);
    if (before != null) {
      replace(before, StateSize.NONE);
    }
  }

  /**
   * Takes room for the state of a range that is about to be opened or followed.
   *
   * @param bytes what it needs, at least
   * @return false if there is none, which is logged once
   */
  synchronized boolean reserve(Object tenure, String shardId, int rangeId, long bytes) {
    Wanted range = new Wanted(shardId, rangeId);
    long needed = Math.max(bytes, without.getOrDefault(range, 0L));
    if (sum.bytes() + needed <= openingBytes) {
      without.remove(range);
      hold(tenure, new StateSize(needed, 0));
      return true;
    }
    if (without.put(range, needed) == null) {
      log.error("Range {} cannot be opened by {}: {}", rangeId, shardId, closed());
    }
    return false;
  }

  /**
   * Whether what is held is more than there is room for: a state that is being rebuilt must end.
   */
  synchronized boolean isOver() {
    return sum.bytes() > openingBytes;
  }

  /** A state that was being rebuilt did not fit; the next {@link #reserve} asks for as much. */
  synchronized void outgrown(String shardId, int rangeId, StateSize size) {
    without.merge(new Wanted(shardId, rangeId), size.bytes(), Math::max);
  }

  /** A shard is not to serve a range any more. */
  public synchronized void notWanted(String shardId, int rangeId) {
    if (!without.isEmpty()) {
      without.remove(new Wanted(shardId, rangeId));
    }
  }

  /** What is wrong or soon will be, for whoever watches over the process; empty if nothing is. */
  public synchronized Optional<String> warning() {
    if (!without.isEmpty()) {
      return Optional.of(without.size() + " ranges are closed: " + closed());
    }
    if (heap.isExhausted()) {
      return Optional.of("increments are rejected until memory is free: " + fill());
    }
    if (full) {
      return Optional.of("new keys are rejected: " + fill());
    }
    return nearlyFull ? Optional.of("new keys will soon be rejected: " + fill()) : Optional.empty();
  }

  private String closed() {
    long needed = sum.bytes() + without.values().stream().mapToLong(Long::longValue).sum();
    return ("the shard's ranges need about %d MiB, which does not fit in a"
            + " heap of %d MiB. Use -Xmx%dm or more, or add shards")
        .formatted(needed / MEBIBYTE, heap.bytes() / MEBIBYTE, heapFor(needed) / MEBIBYTE + 1);
  }

  /** The heap whose limit is so much. */
  private static long heapFor(long stateBytes) {
    double share = NEW_KEYS / 100.0 - (double) PUBLISHED_COPIES / PUBLISHED;
    return (long) ((stateBytes + WITHOUT_STATES) / share);
  }

  private void replace(@Nullable StateSize before, StateSize after) {
    StateSize old = before == null ? StateSize.NONE : before;
    sum =
        new StateSize(
            sum.bytes() - old.bytes() + after.bytes(),
            sum.renewedBytes() - old.renewedBytes() + after.renewedBytes());
    if (after.bytes() >= largest) {
      largest = after.bytes();
    } else if (old.bytes() == largest) {
      largest = held.values().stream().mapToLong(StateSize::bytes).max().orElse(0);
    }
    usedBytes = sum.bytes() + sum.renewedBytes() + largest;
    judge();
  }

  private void judge() {
    long used = usedBytes;
    if (!full && used >= limitBytes) {
      full = true;
      log.warn("New keys are rejected; existing keys are still counted: {}", fill());
    } else if (full && used < limitBytes / 100 * REFUSAL_ENDS) {
      full = false;
      log.info("New keys are accepted again: {}", use());
    }
    if (!nearlyFull && used >= limitBytes / 100 * WARNING) {
      nearlyFull = true;
      if (!full) {
        log.warn("New keys will soon be rejected: {}", fill());
      }
    } else if (nearlyFull && used < limitBytes / 100 * WARNING_ENDS) {
      nearlyFull = false;
    }
  }

  /** How full it is and what helps, in words. */
  public String fill() {
    return use() + ". " + REMEDY;
  }

  /** How full it is, in words. */
  public String use() {
    return "%d of %d MiB for counts are in use, in a heap of %d MiB"
        .formatted(usedBytes / MEBIBYTE, limitBytes / MEBIBYTE, heap.bytes() / MEBIBYTE);
  }
}
