package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.record.GarbagePins;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/**
 * Deletes a range's obsolete ledgers. Thread-safe.
 *
 * <p>A ledger is listed as garbage in the record, then deleted, then removed from the list. Each
 * step is idempotent, so the next owner or snapshot finishes the work after a crash. None of these
 * ledgers has a writer: recovery closed them when the journal was opened.
 *
 * <p>A ledger whose record update failed is deleted only when it is certain that no record
 * references it. Leaking a ledger costs a few bytes; deleting a live one loses the range.
 */
final class LedgerCollector {

  private static final Logger log = LoggerFactory.getLogger(LedgerCollector.class);

  private final Ledgers ledgers;
  private final RangeStore store;
  private final int rangeId;
  private final OwnedRecord record;
  private final SharedLedgers sharedLedgers;
  private final GarbagePins pins = new GarbagePins();

  LedgerCollector(
      Ledgers ledgers,
      RangeStore store,
      int rangeId,
      OwnedRecord record,
      SharedLedgers sharedLedgers) {
    this.ledgers = ledgers;
    this.store = store;
    this.rangeId = rangeId;
    this.record = record;
    this.sharedLedgers = sharedLedgers;
  }

  /** See {@link RangeJournal#pin}. */
  RangeJournal.Pin pin() {
    return pins.pin(record.value());
  }

  /**
   * Deletes the unpinned garbage. Never fails: undeleted ledgers stay listed.
   *
   * @return the range's own ledgers that it has tried to delete
   */
  CompletableFuture<Set<Long>> collect() {
    return collectShared()
        .thenApply(done -> Set.copyOf(pins.deletable(record.value())))
        .thenCompose(named -> collectOwn(named).thenApply(done -> named));
  }

  /** Deletes the shared ledgers that this range has left, unless another range references them. */
  private CompletableFuture<Void> collectShared() {
    List<Long> left = record.value().getLeftSharedLedgerIdsList();
    if (left.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    ConcurrentLinkedQueue<Long> deleted = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> deletions = new ArrayList<>();
    for (Long ledgerId : left) {
      deletions.add(
          sharedLedgers
              .deleteUnlessNamed(ledgerId)
              .thenAccept(gone -> {
                if (gone) {
                  deleted.add(ledgerId);
                }
              }));
    }
    return CompletableFuture.allOf(deletions.toArray(CompletableFuture[]::new))
        .handle((done, failure) -> report("cannot delete some shared ledgers", failure))
        .thenCompose(
            done -> record.change(range -> JournalLayout.withoutLeftShared(range, deleted)))
        .handle((done, failure) ->
            report("the range record still lists a deleted shared ledger", failure));
  }

  private CompletableFuture<Void> collectOwn(Set<Long> named) {
    if (named.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    ConcurrentLinkedQueue<Long> deleted = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> deletions = new ArrayList<>();
    for (Long ledgerId : named) {
      deletions.add(ledgers.delete(ledgerId).thenAccept(done -> deleted.add(ledgerId)));
    }
    return CompletableFuture.allOf(deletions.toArray(CompletableFuture[]::new))
        .handle((done, failure) -> report("cannot delete some obsolete ledgers", failure))
        .thenCompose(done -> record.change(range -> JournalLayout.withoutGarbage(range, deleted)))
        .handle((done, failure) -> report("the range record still lists deleted ledgers", failure));
  }

  private Void report(String what, Throwable failure) {
    // Losing the range is not an error: the new owner collects the garbage.
    if (failure != null && !(Errors.unwrap(failure) instanceof JournalLostException)) {
      // Log the failure as a string, to omit the stack trace of a harmless error.
      log.info("Range {}: {}; retrying later: {}", rangeId, what, failure.toString());
    }
    return null;
  }

  /** Deletes a ledger that the record does not need. */
  void discard(long ledgerId) {
    discard(ledgers, rangeId, ledgerId);
  }

  /** Deletes a ledger of a range that this shard does not own, or not yet. */
  static void discard(Ledgers ledgers, int rangeId, long ledgerId) {
    ledgers
        .delete(ledgerId)
        .whenComplete((done, failure) -> {
          if (failure != null) {
            warnOrphaned(rangeId, ledgerId, failure);
          }
        });
  }

  /**
   * Deletes a ledger whose record update is in doubt, if the update did not take effect. That is
   * certain once the record has another epoch, because this owner's updates can no longer succeed.
   */
  void discardIfUnnamed(long ledgerId, Throwable cause) {
    discardIfUnnamed(
        ledgers, store, rangeId, ledgerId, stored -> stored.getEpoch() != record.epoch(), cause);
  }

  /**
   * Deletes a ledger if the record does not and never will reference it.
   *
   * @param settled tests whether a stored record is final
   */
  static void discardIfUnnamed(
      Ledgers ledgers,
      RangeStore store,
      int rangeId,
      long ledgerId,
      Predicate<RangeRecord> settled,
      Throwable cause) {
    store
        .read(rangeId)
        .whenComplete((stored, failure) -> {
          boolean certain = failure == null && settled.test(stored.value());
          if (!certain) {
            warnOrphaned(rangeId, ledgerId, cause);
          } else if (!JournalLayout.refersTo(stored.value(), ledgerId)) {
            discard(ledgers, rangeId, ledgerId);
          }
        });
  }

  private static void warnOrphaned(int rangeId, long ledgerId, Throwable cause) {
    log.warn(
        "Range {}: ledger {} may be orphaned; it can be"
            + " deleted once no range record lists it: {}",
        rangeId,
        ledgerId,
        cause.toString());
  }
}
