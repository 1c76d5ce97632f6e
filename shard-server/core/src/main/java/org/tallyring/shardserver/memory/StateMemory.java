package org.tallyring.shardserver.memory;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.engine.bucket.StateSize;

/**
 * The heap budget for range state, shared by all shards of a process. Thread-safe.
 *
 * <p>Usage is computed from the states ({@link StateSize}), not from GC statistics, so that
 * admission of keys does not depend on other activity. It includes headroom for the next minutes:
 *
 * <ul>
 *   <li>a second copy of the largest state, for a range that is handed off or reopened while its
 *       previous term is still read, and for its snapshot, which stays in memory until it is
 *       stored;
 *   <li>a second copy of the counts of the newest minute, hour, day and month, because existing
 *       keys continue in the next ones.
 * </ul>
 *
 * <p>Near the limit, ranges flush early. Beyond it lies a reserve for existing keys and small
 * namespaces, which {@link Restriction}s protect. The reserve ends where ranges are no longer
 * opened, so a process can restart in its heap. The rest is for batches in flight, responses and
 * the GC, and {@link HeapMonitor} guards against its exhaustion. Batches in flight may use the
 * budget that counts do not need yet.
 *
 * <p>Standbys borrow from that unused budget too. They do not count as usage, so they never cause a
 * rejection, and they are evicted as usage grows.
 */
public final class StateMemory {

  private static final Logger log = LoggerFactory.getLogger(StateMemory.class);

  private static final long MEBIBYTE = 1L << 20;

  /**
   * The baseline of an empty standalone process, with ZooKeeper and a bookie: 30 MiB after a GC,
   * plus their needs under load.
   */
  private static final long BASELINE_BYTES = 40 * MEBIBYTE;

  /** Percent of the heap up to which new keys are accepted, and ranges are opened. */
  private static final int NEW_KEYS_PERCENT = 75;

  private static final int OPENING_PERCENT = 88;

  /** Percent of the limit at which the warning starts, the warning ends, and rejections end. */
  private static final int WARNING_PERCENT = 80;

  private static final int WARNING_END_PERCENT = 75;
  private static final int REJECTION_END_PERCENT = 97;

  /** Percent of the limit from which ranges flush and expire early. */
  private static final int PRESSURE_PERCENT = 90;

  /** Percent of the limit from which small namespaces are evicted before they are idle. */
  private static final int LOADED_PERCENT = 60;

  /** The divisor for a part of the reserve that is too small to endanger the process. */
  private static final int NEGLIGIBLE_DIVISOR = 8;

  /** Percent of the limit that usage and standbys may reach with a new standby, and at all. */
  private static final int NEW_STANDBY_PERCENT = 80;

  private static final int STANDBY_PERCENT = 90;

  /**
   * The heap divisor for published rankings. The default heap fits 1,000 keys of 100 bytes for each
   * of 64 ranges and 4 windows.
   */
  private static final int PUBLISHED_DIVISOR = 32;

  /** A shard sends all its rankings in one response, of which an aggregator accepts 256 MiB. */
  private static final long MAX_PUBLISHED_BYTES = 192L << 20;

  /** The heap divisor for snapshots that await storage. */
  private static final int SNAPSHOTS_DIVISOR = 32;

  /** The heap divisor for the heads of all ranges. */
  private static final int HEADS_DIVISOR = 8;

  /** A head is held twice while it is flushed, so no single one gets the whole share. */
  private static final int MIN_HEADS = 4;

  /** Published rankings are in memory twice: cached and incoming. */
  private static final int PUBLISHED_COPIES = 2;

  /**
   * A batch in flight has three copies: the received message, the journal entry, and the bookie's
   * in a standalone process.
   */
  private static final int IN_FLIGHT_COPIES = 3;

  /** The heap divisor for the guaranteed budget of batches in flight. */
  private static final int IN_FLIGHT_DIVISOR = 32;

  /** Advice for error messages on how to free memory. */
  private static final String REMEDY =
      "Run tally usage to find what to delete, raise -Xmx, or add shards";

  private static final StateMemory OF_PROCESS = new StateMemory(HeapMonitor.ofProcess());

  /** A range that a shard is to serve. */
  private record AssignedRange(String shardId, int rangeId) {}

  private record Standby(long bytes, Runnable evicted) {}

  private final HeapMonitor heap;
  private final long limitBytes;
  private final long openingBytes;
  private final long reserveBytes;

  final NamespaceTotals namespaces = new NamespaceTotals();

  /** Bytes of unacknowledged batches. */
  private final AtomicLong inFlight = new AtomicLong();

  /** Bytes of snapshots that are serialized but not yet stored. */
  private final AtomicLong snapshots = new AtomicLong();

  /** By ownership term. */
  private final Map<Object, StateSize> held = new HashMap<>();

  /** The ranges that did not fit, and the bytes that each needs. */
  private final Map<AssignedRange, Long> unopened = new HashMap<>();

  /** By ownership term, oldest first. */
  private final Map<Object, Standby> standbys = new LinkedHashMap<>();

  private volatile long standbyBytes;
  private StateSize sum = StateSize.NONE;
  private long largest;
  private int begunSnapshots;
  private String loggedShortage = "";
  private volatile int ranges = 1;
  private volatile double reserveLeft = 1;
  private volatile long usedBytes;
  private volatile boolean full;
  private volatile boolean nearlyFull;

  public StateMemory(HeapMonitor heap) {
    this.heap = heap;
    this.limitBytes = share(heap.bytes(), NEW_KEYS_PERCENT);
    this.openingBytes = share(heap.bytes(), OPENING_PERCENT);
    this.reserveBytes = Math.max(1, openingBytes - limitBytes);
  }

  private static long share(long heapBytes, int percent) {
    return Math.max(heapBytes / 10, heapBytes / 100 * percent - overhead(heapBytes));
  }

  /** The heap used by neither state nor work in progress. */
  private static long overhead(long heapBytes) {
    return BASELINE_BYTES + PUBLISHED_COPIES * heapBytes / PUBLISHED_DIVISOR;
  }

  /** The budget of this process. */
  public static StateMemory ofProcess() {
    return OF_PROCESS;
  }

  /**
   * Acquires memory for a snapshot until {@link #endSnapshot}; false if there is none. The usage
   * has headroom for one. Those of the process's other shards must fit in the unused budget.
   */
  public synchronized boolean beginSnapshot() {
    if (snapshots.get() >= heap.bytes() / SNAPSHOTS_DIVISOR
        || begunSnapshots * largest > Math.max(0, limitBytes - usedBytes - standbyBytes)) {
      return false;
    }
    begunSnapshots++;
    return true;
  }

  public synchronized void endSnapshot() {
    begunSnapshots--;
  }

  /** Adds to the bytes of snapshots that await storage; negative to release them. */
  public void holdSnapshot(long bytes) {
    snapshots.addAndGet(bytes);
  }

  /** Acquires memory for a batch; false if there is none. A lone batch always succeeds. */
  boolean takeInFlight(int bytes) {
    long before = inFlight.getAndAdd(bytes);
    if (before > 0 && before + bytes > inFlightLimit()) {
      inFlight.addAndGet(-bytes);
      return false;
    }
    return true;
  }

  void giveBackInFlight(int bytes) {
    inFlight.addAndGet(-bytes);
  }

  /** The current limit on bytes in flight. */
  long inFlightLimit() {
    return Math.max(
        heap.bytes() / IN_FLIGHT_DIVISOR,
        (limitBytes - usedBytes - standbyBytes) / IN_FLIGHT_COPIES);
  }

  /**
   * The limit on the published rankings of all ranges of a cluster. An aggregator, which shares a
   * standalone process, holds each once, and a second time while it is in flight.
   */
  public long publishedBytes() {
    return Math.min(heap.bytes() / PUBLISHED_DIVISOR, MAX_PUBLISHED_BYTES);
  }

  /** The size at which the head of each range that is held should be flushed. */
  public synchronized long headBytes() {
    return heap.bytes() / HEADS_DIVISOR / Math.max(MIN_HEADS, held.size());
  }

  /** The size of the states, including headroom. */
  public long usedBytes() {
    return usedBytes;
  }

  /** The usage at which new keys are rejected. */
  public long limitBytes() {
    return limitBytes;
  }

  public boolean takesNewKeys() {
    return !full;
  }

  /** Whether ranges should free what they can, because rejections are near. */
  public boolean isUnderPressure() {
    return usedBytes >= limitBytes / 100 * PRESSURE_PERCENT;
  }

  /**
   * Whether a namespace's new keys are rejected, or would be the first once the warning comes true,
   * which evicting other namespaces could not prevent.
   */
  public boolean isFilling(long namespaceUid) {
    long warningBytes = limitBytes / 100 * WARNING_PERCENT;
    return usedBytes >= warningBytes
        && (restriction(namespaceUid) != Restriction.NONE
            || (2 * namespaces.bytes(namespaceUid) >= namespaces.largest().bytes()
                && usedWithout(namespaces.evictableExcept(namespaceUid)) >= warningBytes));
  }

  /** The headroom shrinks with the states. */
  private synchronized double usedWithout(long stateBytes) {
    return usedBytes * (1 - (double) stateBytes / Math.max(1, sum.bytes()));
  }

  /** The writes of a namespace for which the process has no memory. */
  public Restriction restriction(long namespaceUid) {
    if (!full) {
      return Restriction.NONE;
    }
    long bytes = namespaces.bytes(namespaceUid);
    Restriction restriction =
        Restriction.ofShard(
            (double) bytes / Math.max(1, namespaces.largest().bytes()), reserveLeft);
    // A failover can take the whole reserve at once.
    return restriction == Restriction.ALL_WRITES && bytes < reserveBytes / NEGLIGIBLE_DIVISOR
        ? Restriction.GROWTH
        : restriction;
  }

  /** Whether no other namespace uses more heap. */
  public boolean isLargest(long namespaceUid) {
    return namespaces.largest().uid() == namespaceUid;
  }

  /** By how much one range may grow before it is measured again. */
  public long allowance() {
    return perRange(Math.max(limitBytes - usedBytes, reserveBytes / NEGLIGIBLE_DIVISOR));
  }

  /**
   * By how much the small loaded namespaces of one range may grow; negative if they should shrink.
   */
  long spareBytes(boolean standby) {
    int percent = standby ? LOADED_PERCENT / 2 : LOADED_PERCENT;
    return perRange(limitBytes / 100 * percent - usedBytes - standbyBytes);
  }

  /** By how much one range may grow until the process is under pressure; negative if it is. */
  long freeBytes() {
    return perRange(limitBytes / 100 * PRESSURE_PERCENT - usedBytes);
  }

  /** One range's equal share. */
  public long perRange(long bytes) {
    return bytes / ranges;
  }

  /** False while the heap is exhausted. */
  public boolean takesIncrements() {
    return !heap.isExhausted();
  }

  /** Records the current size of a term's state. */
  public synchronized void hold(Object term, StateSize size) {
    replace(held.put(term, size), size);
  }

  /** Releases a term's memory. */
  public synchronized void release(Object term) {
    releaseStandby(term);
    StateSize before = held.remove(term);
    if (before != null) {
      replace(before, StateSize.NONE);
    }
  }

  /**
   * Reserves memory for a range that is about to be opened or followed.
   *
   * @param bytes the minimum needed
   * @return false if there is not enough
   */
  synchronized boolean reserve(Object term, String shardId, int rangeId, long bytes) {
    AssignedRange range = new AssignedRange(shardId, rangeId);
    long needed = Math.max(bytes, unopened.getOrDefault(range, 0L));
    if (sum.bytes() + needed <= openingBytes) {
      unopened.remove(range);
      hold(term, new StateSize(needed, 0));
      return true;
    }
    unopened.put(range, needed);
    return false;
  }

  /** Logs a new shortage. Call after all ranges were tried, so that the advice covers them. */
  public synchronized void logShortage() {
    String shortage = unopened.isEmpty() ? "" : shortageMessage();
    if (!shortage.isEmpty() && !shortage.equals(loggedShortage)) {
      log.error("{} ranges cannot be opened: {}", unopened.size(), shortage);
    }
    loggedShortage = shortage;
  }

  /**
   * Reserves unused memory for a standby.
   *
   * @param evicted called under this object's lock when the standby must be dropped
   * @return false if there is not enough
   */
  synchronized boolean reserveStandby(Object term, long bytes, Runnable evicted) {
    if (usedBytes + standbyBytes + bytes > limitBytes / 100 * NEW_STANDBY_PERCENT) {
      return false;
    }
    standbys.put(term, new Standby(bytes, evicted));
    standbyBytes += bytes;
    return true;
  }

  /** Records the current size of a standby, unless it was evicted. */
  synchronized void holdStandby(Object term, long bytes) {
    Standby before = standbys.get(term);
    if (before != null) {
      standbys.put(term, new Standby(bytes, before.evicted()));
      standbyBytes += bytes - before.bytes();
      evictStandbys();
    }
  }

  synchronized void releaseStandby(Object term) {
    Standby released = standbys.remove(term);
    if (released != null) {
      standbyBytes -= released.bytes();
    }
  }

  private void evictStandbys() {
    while (!standbys.isEmpty() && usedBytes + standbyBytes > limitBytes / 100 * STANDBY_PERCENT) {
      Map.Entry<Object, Standby> oldest = standbys.entrySet().iterator().next();
      Runnable evicted = oldest.getValue().evicted();
      releaseStandby(oldest.getKey());
      evicted.run();
    }
  }

  /** The size of the standbys' states. */
  public long standbyBytes() {
    return standbyBytes;
  }

  /** Whether the states exceed the limit for opening ranges, so that a rebuild must abort. */
  synchronized boolean isOver() {
    return sum.bytes() > openingBytes;
  }

  /** Records that a rebuild did not fit. The next {@link #reserve} requests at least that size. */
  synchronized void outgrown(String shardId, int rangeId, StateSize size) {
    unopened.merge(new AssignedRange(shardId, rangeId), size.bytes(), Math::max);
  }

  /** Clears the failed reservation of a range that is no longer assigned to a shard. */
  public synchronized void notWanted(String shardId, int rangeId) {
    if (!unopened.isEmpty()) {
      unopened.remove(new AssignedRange(shardId, rangeId));
    }
  }

  /**
   * A warning for operators about a current or imminent memory shortage; empty if there is none.
   */
  public synchronized Optional<String> warning() {
    if (!unopened.isEmpty()) {
      return Optional.of(unopened.size() + " ranges are closed: " + shortageMessage());
    }
    if (heap.isExhausted()) {
      return Optional.of("increments are rejected until memory is free: " + fill());
    }
    if (full) {
      return Optional.of("new keys are rejected: " + fill());
    }
    return nearlyFull ? Optional.of("new keys will soon be rejected: " + fill()) : Optional.empty();
  }

  /** As {@link #warning}, without the general remedy. */
  public Optional<String> problem() {
    return warning().map(text -> text.replace(". " + REMEDY, ""));
  }

  private String shortageMessage() {
    LongSummaryStatistics sizes =
        LongStream.concat(
                held.values().stream().mapToLong(StateSize::bytes),
                unopened.values().stream().mapToLong(Long::longValue))
            .summaryStatistics();
    // The size of a closed range lacks the rest of its journal, so it may be as large as any.
    long needed = sum.bytes() + unopened.size() * sizes.getMax();
    long advised =
        Math.max(2 * heap.heapBytes(), heapFor(needed + sum.renewedBytes() + sizes.getMax()));
    return ("the shard's ranges need at least %d MiB, which does not fit in a"
            + " heap of %d MiB. Use -Xmx%dm or more, or add shards")
        .formatted(sizes.getSum() / MEBIBYTE, heap.heapBytes() / MEBIBYTE, advised / MEBIBYTE + 1);
  }

  /** The heap size, including a young generation, in which a usage causes no warning. */
  private long heapFor(long usage) {
    double share = NEW_KEYS_PERCENT / 100.0 - (double) PUBLISHED_COPIES / PUBLISHED_DIVISOR;
    return (long)
        ((usage * 100.0 / WARNING_PERCENT + BASELINE_BYTES)
            / share
            * heap.heapBytes()
            / heap.bytes());
  }

  private void replace(@Nullable StateSize before, StateSize after) {
    StateSize old = before == null ? StateSize.NONE : before;
    sum = sum.minus(old).plus(after);
    ranges = Math.max(1, held.size());
    if (after.bytes() >= largest) {
      largest = after.bytes();
    } else if (old.bytes() == largest) {
      largest = held.values().stream().mapToLong(StateSize::bytes).max().orElse(0);
    }
    usedBytes = sum.bytes() + sum.renewedBytes() + largest;
    reserveLeft = Math.min(1, (double) (openingBytes - sum.bytes() - largest) / reserveBytes);
    evictStandbys();
    checkThresholds();
  }

  private void checkThresholds() {
    long used = usedBytes;
    if (!full && used >= limitBytes) {
      full = true;
      log.warn(
          "New keys are rejected in the largest namespaces: {}. Largest namespace: {}",
          fill(),
          namespaces.largest().name());
    } else if (full && used < limitBytes / 100 * REJECTION_END_PERCENT) {
      full = false;
      log.info("New keys are accepted again: {}", use());
    }
    if (!nearlyFull && used >= limitBytes / 100 * WARNING_PERCENT) {
      nearlyFull = true;
      if (!full) {
        log.warn("New keys will soon be rejected: {}", fill());
      }
    } else if (nearlyFull && used < limitBytes / 100 * WARNING_END_PERCENT) {
      nearlyFull = false;
    }
  }

  /** Describes the usage and the remedy. */
  public String fill() {
    return use() + ". " + REMEDY;
  }

  /** Describes the usage. */
  public String use() {
    return "%d of %d MiB for counts are in use, in a heap of %d MiB"
        .formatted(usedBytes / MEBIBYTE, limitBytes / MEBIBYTE, heap.heapBytes() / MEBIBYTE);
  }
}
