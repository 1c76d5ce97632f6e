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
 * The way of small entries into a range's journal: first into a {@link SharedLedger}, which makes
 * them durable together with those of other ranges, and later, many as one, into the range's own
 * segment, where every reader of the journal finds them. What is not there yet is the
 * <em>tail</em>.
 *
 * <p><b>Places.</b> An entry gets its place before it is written anywhere: the tail will be the
 * next entry of the segment, and it the next part of that. So whoever takes the range from an owner
 * that died knows which entries of the shared ledger the segment lacks.
 *
 * <p><b>Order.</b> Entries are acknowledged in order: a shared ledger does so, and no entry goes
 * there while one is under way that was written by itself. An entry that is too large to share goes
 * to the segment behind the tail.
 *
 * <p><b>When the shared ledger fails</b> nothing is lost, and the range need not be opened anew:
 * the tail is still here, and goes to the segment. An entry is in doubt only when both have failed.
 *
 * <p><b>The record names the shared ledger</b> as long as the tail may be in it alone. Telling it
 * takes two steps, see {@link SharedLedgers}; until then, and after, entries go to the segment.
 *
 * <p><b>Threads.</b> One thread appends; the rest comes from any. The lock is never held while a
 * shared ledger is called, whose failure concerns other journals, too.
 */
final class SmallEntryWriter {

  private static final Logger log = LoggerFactory.getLogger(SmallEntryWriter.class);

  /** What is larger is worth an entry of its own. */
  private static final int SMALL_BYTES = 8 << 10;

  /** How much becomes one entry of a segment, which has room for many of them. */
  private static final int TAIL_BYTES = 64 << 10;

  private static final int TAILS_IN_SEGMENT = 16;

  /**
   * A follower reads neither the tail nor the segment's last entry before the hand-off. At low
   * rates each would have hundreds of parts.
   */
  private static final int PARTS_OF_FOLLOWED_TAIL = 16;

  /** After how long a range that could not use a shared ledger tries again. */
  private static final long RETRY_MILLIS = 1_000;

  /** An entry of the tail, written to two places of which one is enough. */
  private static final class Small {
    private final Position place;
    private final byte[] content;
    private final CompletableFuture<Position> written = new CompletableFuture<>();
    private final AtomicInteger failures = new AtomicInteger();

    Small(Position place, byte[] content) {
      this.place = place;
      this.content = content;
    }

    void answered(@Nullable Throwable failure) {
      if (failure == null) {
        written.complete(place);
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
  private final long mostTailBytes;

  /** How many entries are under way that were written by themselves. */
  private final AtomicInteger alone = new AtomicInteger();

  private List<Small> tail = new ArrayList<>();
  private int tailBytes;
  private CompletableFuture<Void> joined = CompletableFuture.completedFuture(null);

  /** Where small entries go; null while they go to the segment. */
  private @Nullable SharedLedger used;

  /** What the record names, or may name. */
  private @Nullable SharedLedger named;

  /** Whether the record is being told. */
  private boolean changingRecord;

  private volatile boolean followed;
  private boolean ended;
  private long triedAtMillis = Elapsed.LONG_AGO;

  /**
   * In front of a journal whose record names no shared ledger.
   *
   * @param segmentBytes at which size a segment is followed by another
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
    this.mostTailBytes = Math.min(TAIL_BYTES, segmentBytes / TAILS_IN_SEGMENT);
  }

  /** Appends an entry to the journal, whichever way. */
  CompletableFuture<Position> append(EntryBytes entry, int size) {
    boolean small = size <= Math.min(SMALL_BYTES, mostTailBytes);
    SharedLedger ledger;
    Small shared = null;
    CompletableFuture<Position> written = null;
    synchronized (this) {
      ledger = small && alone.get() == 0 ? used : null;
      Position next = ledger == null ? null : queue.next();
      if (next != null) {
        shared = intoTail(next, entry, size);
      } else {
        join();
        alone.incrementAndGet();
        written = queue.append(JoinedEntry.alone(entry, size));
      }
    }
    if (ledger != null && shared != null) {
      return share(shared, ledger);
    }
    if (small && ledgers.isAllowed()) {
      startSharing();
    }
    return requireNonNull(written).whenComplete((position, failure) -> alone.decrementAndGet());
  }

  private Small intoTail(Position next, EntryBytes entry, int size) {
    byte[] content = new byte[size];
    entry.writeTo(ByteBuffer.wrap(content));
    Small small = new Small(new Position(next.segment(), next.entry(), tail.size()), content);
    tail.add(small);
    tailBytes += size;
    return small;
  }

  private CompletableFuture<Position> share(Small small, SharedLedger ledger) {
    ledger
        .append(
            SharedEntry.newBuilder()
                .setRangeId(rangeId)
                .setEpoch(record.epoch())
                .setSegment(small.place.segment())
                .setEntry(small.place.entry())
                .setPart(small.place.part())
                .setContent(UnsafeByteOperations.unsafeWrap(small.content))
                .build())
        .whenComplete((done, failure) -> small.answered(failure));
    if (isTailFull()) {
      join();
    }
    return small.written;
  }

  /**
   * Brings the tail into the segment. Completes when everything is there that was in a tail so far.
   */
  synchronized CompletableFuture<Void> join() {
    if (!tail.isEmpty()) {
      List<Small> parts = tail;
      tail = new ArrayList<>();
      tailBytes = 0;
      joined =
          queue
              .append(JoinedEntry.of(parts.stream().map(small -> small.content).toList()))
              .whenComplete((position, failure) -> parts.forEach(small -> small.answered(failure)))
              .thenAccept(position -> {});
    }
    return joined;
  }

  /** Changes the queue when the tail is on its way to the segment and nothing can follow it. */
  synchronized boolean afterTail(BooleanSupplier change) {
    join();
    return change.getAsBoolean();
  }

  /** See {@link RangeJournal#expectFollower}. */
  void expectFollower(boolean expected) {
    followed = expected;
  }

  private synchronized boolean isTailFull() {
    return tailBytes >= mostTailBytes || (followed && tail.size() >= PARTS_OF_FOLLOWED_TAIL);
  }

  /** Begins to use a shared ledger, unless that is under way or has just failed. */
  private void startSharing() {
    boolean anew;
    synchronized (this) {
      if (changingRecord
          || ended
          || used != null
          || !Elapsed.atLeast(RETRY_MILLIS, triedAtMillis, clock.millis())) {
        return;
      }
      triedAtMillis = clock.millis();
      anew = named == null;
      changingRecord = anew;
    }
    if (!anew) {
      leaveIfDue();
      return;
    }
    ledgers
        .use(this)
        .thenCompose(this::nameInRecord)
        .whenComplete(
            (ledger, failure) -> {
              synchronized (this) {
                changingRecord = false;
                used = failure == null && !ended ? ledger : null;
              }
              if (failure != null) {
                log.debug("Range {}: no shared ledger yet: {}", rangeId, failure.toString());
              }
              leaveIfDue();
            });
  }

  private CompletableFuture<SharedLedger> nameInRecord(SharedLedger ledger) {
    synchronized (this) {
      named = ledger;
    }
    SharedLedgerUse use =
        SharedLedgerUse.newBuilder().setLedgerId(ledger.id()).setEpoch(record.epoch()).build();
    return record
        .change(range -> isEnded() ? range : range.toBuilder().setSharedLedger(use).build())
        .thenCompose(range -> ledger.confirm())
        .thenCompose(
            confirmed ->
                record.change(
                    range ->
                        range.getSharedLedger().equals(use)
                            ? range.toBuilder()
                                .setSharedLedger(use.toBuilder().setInUse(true))
                                .build()
                            : range))
        .thenApply(range -> ledger);
  }

  private synchronized boolean isEnded() {
    return ended;
  }

  /** Leaves the shared ledger if it is given up, or could not be used, or the journal has ended. */
  void leaveIfDue() {
    SharedLedger leaving;
    synchronized (this) {
      leaving = named;
      if (changingRecord
          || leaving == null
          || (used != null && !ended && !ledgers.isGivenUp(leaving))) {
        return;
      }
      changingRecord = true;
      used = null;
    }
    join()
        .thenCompose(done -> record.change(SmallEntryWriter::withoutLedger))
        .whenComplete(
            (told, failure) -> {
              // First, while nothing can be shared anew: it could be the same ledger.
              if (failure == null) {
                ledgers.left(leaving, this);
              } else if (isEnded()) {
                ledgers.lost(leaving, this);
              }
              synchronized (this) {
                changingRecord = false;
                named = failure != null && !ended ? leaving : null;
              }
            });
  }

  private static RangeRecord withoutLedger(RangeRecord range) {
    return range.toBuilder().clearSharedLedger().build();
  }

  /** Brings what is left into the segment; after it nothing is shared any more. */
  synchronized void end() {
    ended = true;
    used = null;
    join();
  }

  /** Takes the shared ledger out of the record of a journal that ends as it should. */
  CompletableFuture<Void> leave() {
    return record.change(SmallEntryWriter::withoutLedger).thenRun(this::leaveIfDue);
  }

  /** The journal is lost: what the record names is for the next owner to read. */
  void lost() {
    SharedLedger left;
    synchronized (this) {
      ended = true;
      used = null;
      left = named;
      named = null;
      // It fails there. Otherwise an entry that fails in the shared ledger from now on would wait
      // for ever for its second answer, and its range would never hear of the loss.
      join();
    }
    if (left != null) {
      ledgers.lost(left, this);
    }
  }
}
