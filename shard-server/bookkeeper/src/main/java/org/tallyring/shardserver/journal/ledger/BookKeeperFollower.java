package org.tallyring.shardserver.journal.ledger;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.ledger.JournalRecovery.Recovered;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/**
 * Transfers a range's journal from its previous owner to this shard, with or without following it
 * first.
 *
 * <p>A takeover has five steps; step 4 runs concurrently with steps 2 and 3:
 *
 * <ol>
 *   <li>raise the epoch in the record, so that no earlier owner can update it;
 *   <li>open every segment with recovery, so that no earlier owner can append;
 *   <li>restore the newest readable snapshot and replay the entries after it;
 *   <li>create an unpublished ledger with a header;
 *   <li>publish it in the record as the last segment, and mark this owner as serving.
 * </ol>
 *
 * <p>The order of steps 1 to 3 makes the replay complete: after step 2 no entry can be
 * acknowledged, and after step 1 none can be in a ledger that the record does not list. Between
 * steps 1 and 5, only another owner's step 1 can change the record, which makes step 5 fail.
 *
 * <p>A followed range that its owner handed off needs only one record update; see {@link
 * JournalFollower#takeHandedOff}.
 *
 * <p>Apart from the replay, a takeover costs three record operations and one new ledger, so many
 * ranges can be taken concurrently.
 */
final class BookKeeperFollower implements JournalFollower {

  /** The state that an owner holds once it has claimed the record. */
  record Claim(OwnedRecord record, LedgerCollector garbage, SegmentStarter segments) {}

  /** Creates the writable journal after a takeover. */
  interface JournalFactory {
    /**
     * Creates the journal.
     *
     * @param first the new segment, already published in the record
     * @param replayedBytes the bytes replayed since the snapshot
     */
    RangeJournal begin(Claim claim, Segment first, long replayedBytes);
  }

  private final int rangeId;
  private final String owner;
  private final Executor executor;
  private final JournalRecovery recovery;
  private final RangeStore store;
  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final SharedLedgers sharedLedgers;
  private final SharedLedgerReader sharedLedgerReader;
  private final ShardClock clock;
  private final JournalFactory journalFactory;
  private @Nullable PreparedSegment spare;
  private boolean ended;

  BookKeeperFollower(
      int rangeId,
      String owner,
      Executor executor,
      JournalRecovery recovery,
      RangeStore store,
      Ledgers ledgers,
      AvailableBookies bookies,
      SharedLedgers sharedLedgers,
      SharedLedgerReader sharedLedgerReader,
      ShardClock clock,
      JournalFactory journalFactory) {
    this.rangeId = rangeId;
    this.owner = owner;
    this.executor = executor;
    this.recovery = recovery;
    this.store = store;
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.sharedLedgers = sharedLedgers;
    this.sharedLedgerReader = sharedLedgerReader;
    this.clock = clock;
    this.journalFactory = journalFactory;
  }

  @Override
  public CompletableFuture<Long> advance() {
    return store.read(rangeId).thenCompose(stored -> recovery.advance(stored.value()));
  }

  @Override
  public CompletableFuture<Void> prepare() {
    return store
        .read(rangeId)
        .thenCompose(stored -> newSegment(stored.value().getEpoch() + 1))
        .thenAccept(this::keep);
  }

  private CompletableFuture<PreparedSegment> newSegment(long epoch) {
    return PreparedSegment.prepare(ledgers, bookies, rangeId, owner, epoch);
  }

  private synchronized void keep(PreparedSegment prepared) {
    if (ended || spare != null) {
      discard(prepared);
    } else {
      spare = prepared;
    }
  }

  private synchronized @Nullable PreparedSegment end() {
    PreparedSegment reserved = spare;
    spare = null;
    ended = true;
    return reserved;
  }

  private void discard(PreparedSegment prepared) {
    LedgerCollector.discard(ledgers, rangeId, prepared.ledger().getId());
  }

  @Override
  public void stop() {
    PreparedSegment reserved = end();
    if (reserved != null) {
      discard(reserved);
    }
  }

  @Override
  public CompletableFuture<RangeJournal> take() {
    PreparedSegment reserved = end();
    return OwnedRecord.claim(store, rangeId, owner, recovery.knownEpoch())
        .whenComplete((record, failure) -> {
          if (reserved != null && (failure != null || record.epoch() != reserved.epoch())) {
            discard(reserved);
          }
        })
        .thenCompose(record ->
            take(
                record,
                reserved != null && record.epoch() == reserved.epoch()
                    ? CompletableFuture.completedFuture(reserved)
                    : newSegment(record.epoch())));
  }

  private CompletableFuture<RangeJournal> take(
      OwnedRecord record, CompletableFuture<PreparedSegment> prepared) {
    Claim claim = claim(record);
    RangeRecord before = record.value();
    SharedLedgerReader.Tail tail = sharedLedgerReader.begin(rangeId, before, executor);
    CompletableFuture<List<SharedEntry>> shared = tail.entries();
    CompletableFuture<Recovered> recovered = recovery.run(before, tail.fenced());
    return CompletableFuture.allOf(prepared, recovered, shared)
        .thenCompose(
            all -> withSharedTail(prepared.join(), before, recovered.join(), shared.join()))
        // The copy overlaps the wait for the previous owner's read lease.
        .thenCompose(result -> recovered.join().consent().thenApply(consented -> result))
        .whenComplete((result, failure) -> {
          sharedLedgerReader.end(before);
          if (failure != null) {
            prepared.thenAccept(this::discard);
          }
        })
        .thenCompose(result ->
            claim
                .segments()
                .publish(
                    result.segment(),
                    range ->
                        JournalLayout.withoutSharedTail(recovered.join().cleaned(range)).toBuilder()
                            .setServing(true)
                            .build())
                .thenApply(
                    segment -> journalFactory.begin(claim, segment, result.replayedBytes())));
  }

  private Claim claim(OwnedRecord record) {
    LedgerCollector garbage = new LedgerCollector(ledgers, store, rangeId, record, sharedLedgers);
    return new Claim(
        record, garbage, new SegmentStarter(ledgers, bookies, rangeId, record, garbage, clock));
  }

  /** A prepared segment that includes the entries recovered from the shared ledger. */
  private record RecoveredSegment(PreparedSegment segment, long replayedBytes) {}

  /**
   * Copies the previous owner's shared tail into the new segment before it is published. After
   * that, this range no longer needs the shared ledger.
   */
  private CompletableFuture<RecoveredSegment> withSharedTail(
      PreparedSegment prepared, RangeRecord before, Recovered recovered, List<SharedEntry> all) {
    List<List<byte[]>> tail =
        SharedTail.missing(SharedTail.withoutDiscarded(all, recovered), recovered.lastEntries());
    if (tail.isEmpty()) {
      return CompletableFuture.completedFuture(new RecoveredSegment(prepared, recovered.bytes()));
    }
    long number = JournalLayout.nextSegmentNumber(recovered.cleaned(before));
    return prepared
        .with(tail)
        .thenCombine(
            recovery.replay(number, tail),
            (segment, bytes) -> new RecoveredSegment(segment, recovered.bytes() + bytes));
  }

  /**
   * {@inheritDoc}
   *
   * <p>Publishing the new segment before the others are fenced is safe: nothing is appended to it
   * until they are fenced and replayed, and a competing owner closes and replays all of them.
   * Obsolete items stay in the record until the next takeover.
   *
   * <p>Because producers are waiting, the segments are fenced and replayed concurrently with the
   * claim. If the claimed record lists further segments, those are processed afterwards.
   */
  @Override
  public CompletableFuture<RangeJournal> takeHandedOff() {
    PreparedSegment reserved = end();
    if (reserved == null) {
      return take();
    }
    long ledgerId = reserved.ledger().getId();
    return OwnedRecord.claim(
            store,
            rangeId,
            owner,
            recovery.knownEpoch(),
            range -> range.getEpoch() == reserved.epoch() ? handedOff(range, ledgerId) : range)
        .whenComplete((record, failure) -> {
          if (failure != null) {
            discardIfUnnamed(reserved, failure);
          }
        })
        .thenCombine(recovery.runAhead(), (record, over) -> record)
        .thenCompose(record -> {
          if (record.epoch() != reserved.epoch()) {
            discard(reserved);
            return take(record, newSegment(record.epoch()));
          }
          if (!JournalLayout.refersTo(record.value(), ledgerId)) {
            return take(record, CompletableFuture.completedFuture(reserved));
          }
          Claim claim = claim(record);
          return recovery
              .run(
                  JournalLayout.withoutSegment(record.value(), ledgerId),
                  CompletableFuture.completedFuture(null))
              .thenCompose(recovered -> recovered.consent().thenApply(consented -> recovered))
              .thenApply(recovered ->
                  journalFactory.begin(
                      claim,
                      reserved.segment(JournalLayout.segmentNumber(record.value(), ledgerId)),
                      recovered.bytes()));
        });
  }

  /** Skips publishing if a shared tail remains, which means that the hand-off was not clean. */
  private RangeRecord handedOff(RangeRecord range, long ledgerId) {
    RangeRecord named =
        JournalLayout.hasSharedTail(range)
            ? range
            : JournalLayout.withSegment(
                JournalLayout.withoutSharedTail(range), ledgerId, clock.millis());
    return named.toBuilder().setServing(true).build();
  }

  /** The claim may have been applied even though it reported a failure. */
  private void discardIfUnnamed(PreparedSegment prepared, Throwable cause) {
    LedgerCollector.discardIfUnnamed(
        ledgers,
        store,
        rangeId,
        prepared.ledger().getId(),
        stored -> stored.getEpoch() >= prepared.epoch() || JournalLostException.isFenced(cause),
        cause);
  }
}
