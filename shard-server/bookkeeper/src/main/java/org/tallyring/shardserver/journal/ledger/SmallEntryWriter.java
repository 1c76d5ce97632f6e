package org.tallyring.shardserver.journal.ledger;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.proto.internal.v1.SharedLedgerUse;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.record.OwnedRecord;
import org.tallyring.topology.window.Elapsed;

/**
 * The write path for small entries. They first go to a {@link SharedLedger}, which group-commits
 * them with those of other ranges. Later they are joined into one entry of the range's own segment,
 * where readers find them. The entries not yet in the segment are the <em>tail</em>.
 *
 * <p><b>Positions.</b> An entry's position is assigned before it is written: the tail becomes the
 * segment's next entry, and each small entry one of its parts. After a crash, the next owner can
 * therefore tell which shared entries the segment lacks.
 *
 * <p><b>Order.</b> Entries are acknowledged in order: the shared ledger preserves order, and is not
 * used while a direct append is in flight. A large entry goes to the segment after the tail.
 *
 * <p><b>If the shared ledger fails</b>, nothing is lost and the range stays open, because the tail
 * is still in memory and goes to the segment. An entry is in doubt only if both writes fail.
 *
 * <p><b>The record references the shared ledger</b> while it may hold the only copy of the tail.
 * Registration takes two steps (see {@link SharedLedgers}). While the range is not registered,
 * entries go directly to the segment.
 *
 * <p><b>Threads.</b> One thread appends; other methods may be called from any. The lock is never
 * held while calling a shared ledger, whose failure also affects other journals.
 */
final class SmallEntryWriter {

  private static final Logger log = LoggerFactory.getLogger(SmallEntryWriter.class);

  /** Larger entries are appended directly to the segment. */
  private static final int SMALL_BYTES = 8 << 10;

  /** The tail size that triggers a flush; reduced if segments are small. */
  private static final int TAIL_BYTES = 64 << 10;

  private static final int TAILS_IN_SEGMENT = 16;

  /**
   * A follower reads neither the tail nor the segment's last entry before the hand-off. At low
   * rates each would have hundreds of parts.
   */
  private static final int MAX_FOLLOWED_TAIL_PARTS = 16;

  /** The minimum interval between attempts to start using a shared ledger. */
  private static final long RETRY_MILLIS = 1_000;

  /** A tail entry. It is written to the shared ledger and the segment; either success suffices. */
  private static final class TailEntry {
    private final Position assignedPosition;
    private final byte[] content;
    private final CompletableFuture<Position> written = new CompletableFuture<>();
    private final AtomicInteger failures = new AtomicInteger();

    TailEntry(Position assignedPosition, byte[] content) {
      this.assignedPosition = assignedPosition;
      this.content = content;
    }

    void onWriteComplete(@Nullable Throwable failure) {
      if (failure == null) {
        written.complete(assignedPosition);
      } else if (failures.incrementAndGet() == 2) {
        written.completeExceptionally(
            failure instanceof JournalLostException
                ? failure
                : new JournalLostException("An entry is in doubt", failure));
      }
    }
  }

  private final int rangeId;
  private final OwnedRecord record;
  private final AppendQueue queue;
  private final SharedLedgers ledgers;
  private final InstantSource clock;
  private final long maxTailBytes;

  /** The number of direct appends in flight. */
  private final AtomicInteger directAppends = new AtomicInteger();

  private List<TailEntry> tail = new ArrayList<>();
  private int tailBytes;
  private CompletableFuture<Void> joined = CompletableFuture.completedFuture(null);

  /** Where small entries go; null while they go to the segment. */
  private @Nullable SharedLedger current;

  /** The shared ledger that the record references, or may reference. */
  private @Nullable SharedLedger referenced;

  /** Whether a record update is in flight. */
  private boolean changingRecord;

  private volatile boolean followed;
  private boolean ended;
  private long triedAtMillis = Elapsed.LONG_AGO;

  /**
   * Creates a writer for a journal whose record references no shared ledger.
   *
   * @param segmentBytes the size at which a segment is rolled
   */
  SmallEntryWriter(
      int rangeId,
      OwnedRecord record,
      AppendQueue queue,
      SharedLedgers ledgers,
      long segmentBytes,
      InstantSource clock) {
    this.rangeId = rangeId;
    this.record = record;
    this.queue = queue;
    this.ledgers = ledgers;
    this.clock = clock;
    this.maxTailBytes = Math.min(TAIL_BYTES, segmentBytes / TAILS_IN_SEGMENT);
  }

  /** Appends an entry through the shared ledger or directly to the segment. */
  CompletableFuture<Position> append(EntryBytes entry, int size) {
    boolean small = size <= Math.min(SMALL_BYTES, maxTailBytes);
    SharedLedger ledger;
    TailEntry shared = null;
    CompletableFuture<Position> written = null;
    synchronized (this) {
      ledger = small && directAppends.get() == 0 ? current : null;
      Position next = ledger == null ? null : queue.next();
      if (next != null) {
        shared = addToTail(next, entry, size);
      } else {
        flushTail();
        directAppends.incrementAndGet();
        written = queue.append(JoinedEntry.alone(entry, size));
      }
    }
    if (ledger != null && shared != null) {
      return share(shared, ledger);
    }
    if (small) {
      startSharing();
    }
    return requireNonNull(written)
        .whenComplete((position, failure) -> directAppends.decrementAndGet());
  }

  private TailEntry addToTail(Position next, EntryBytes entry, int size) {
    byte[] content = new byte[size];
    entry.writeTo(ByteBuffer.wrap(content));
    TailEntry small =
        new TailEntry(new Position(next.segment(), next.entry(), tail.size()), content);
    tail.add(small);
    tailBytes += size;
    return small;
  }

  private CompletableFuture<Position> share(TailEntry small, SharedLedger ledger) {
    ledger
        .append(
            SharedEntry.newBuilder()
                .setRangeId(rangeId)
                .setEpoch(record.epoch())
                .setSegment(small.assignedPosition.segment())
                .setEntry(small.assignedPosition.entry())
                .setPart(small.assignedPosition.part())
                .setContent(UnsafeByteOperations.unsafeWrap(small.content))
                .build())
        .whenComplete((done, failure) -> small.onWriteComplete(failure));
    if (isTailFull()) {
      flushTail();
    }
    return small.written;
  }

  /** Flushes the tail to the segment. Completes when all tails so far are durable there. */
  synchronized CompletableFuture<Void> flushTail() {
    if (!tail.isEmpty()) {
      List<TailEntry> parts = tail;
      tail = new ArrayList<>();
      tailBytes = 0;
      joined =
          queue
              .append(JoinedEntry.of(parts.stream().map(small -> small.content).toList()))
              .whenComplete(
                  (position, failure) -> parts.forEach(small -> small.onWriteComplete(failure)))
              .thenAccept(position -> {});
    }
    return joined;
  }

  /** Flushes the tail and then changes the queue, with no append in between. */
  synchronized boolean afterTail(BooleanSupplier change) {
    flushTail();
    return change.getAsBoolean();
  }

  /** See {@link RangeJournal#expectFollower}. */
  void expectFollower(boolean expected) {
    followed = expected;
  }

  private synchronized boolean isTailFull() {
    return tailBytes >= maxTailBytes || (followed && tail.size() >= MAX_FOLLOWED_TAIL_PARTS);
  }

  /** Starts using a shared ledger, unless an attempt is in progress or was made recently. */
  private void startSharing() {
    boolean unregistered;
    synchronized (this) {
      if (changingRecord
          || ended
          || current != null
          || !Elapsed.atLeast(RETRY_MILLIS, triedAtMillis, clock.millis())) {
        return;
      }
      triedAtMillis = clock.millis();
      unregistered = referenced == null;
      changingRecord = unregistered;
    }
    if (!unregistered) {
      leaveIfDue();
      return;
    }
    ledgers
        .use(this)
        .thenCompose(this::nameInRecord)
        .whenComplete((ledger, failure) -> {
          synchronized (this) {
            changingRecord = false;
            current = failure == null && !ended ? ledger : null;
          }
          if (failure != null) {
            log.debug("Range {}: no shared ledger yet: {}", rangeId, failure.toString());
          }
          leaveIfDue();
        });
  }

  private CompletableFuture<SharedLedger> nameInRecord(SharedLedger ledger) {
    synchronized (this) {
      referenced = ledger;
    }
    SharedLedgerUse use =
        SharedLedgerUse.newBuilder().setLedgerId(ledger.id()).setEpoch(record.epoch()).build();
    return record
        .change(range -> isEnded() ? range : range.toBuilder().setSharedLedger(use).build())
        .thenCompose(range -> ledger.confirm())
        .thenCompose(confirmed ->
            record.change(range ->
                range.getSharedLedger().equals(use)
                    ? range.toBuilder().setSharedLedger(use.toBuilder().setInUse(true)).build()
                    : range))
        .thenApply(range -> ledger);
  }

  private synchronized boolean isEnded() {
    return ended;
  }

  /** Leaves the shared ledger if it is retired or unusable, or the journal has ended. */
  void leaveIfDue() {
    SharedLedger leaving;
    synchronized (this) {
      leaving = referenced;
      if (changingRecord
          || leaving == null
          || (current != null && !ended && !ledgers.isRetired(leaving))) {
        return;
      }
      changingRecord = true;
      current = null;
    }
    flushTail()
        .thenCompose(done -> record.change(SmallEntryWriter::withoutLedger))
        .whenComplete((updated, failure) -> {
          // Deregister before sharing can restart, which might pick the same ledger.
          if (failure == null) {
            ledgers.left(leaving, this);
          } else if (isEnded()) {
            ledgers.lost(leaving, this);
          }
          synchronized (this) {
            changingRecord = false;
            referenced = failure != null && !ended ? leaving : null;
          }
        });
  }

  private static RangeRecord withoutLedger(RangeRecord range) {
    return range.toBuilder().clearSharedLedger().build();
  }

  /** Flushes the tail and stops sharing permanently. */
  synchronized void end() {
    ended = true;
    current = null;
    flushTail();
  }

  /** Removes the shared ledger from the record on a clean close. */
  CompletableFuture<Void> leave() {
    return record.change(SmallEntryWriter::withoutLedger).thenRun(this::leaveIfDue);
  }

  /** Handles the loss of the journal. The next owner reads the recorded shared ledger. */
  void lost() {
    SharedLedger left;
    synchronized (this) {
      ended = true;
      current = null;
      left = referenced;
      referenced = null;
      // This flush fails. Without it, an entry that later fails in the shared ledger would wait
      // forever for its second result, and its range would never learn of the loss.
      flushTail();
    }
    if (left != null) {
      ledgers.lost(left, this);
    }
  }
}
