package org.tallyring.shardserver.journal.ledger;

import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.ledger.JournalRecovery.Recovered;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/**
 * The way of a range's journal from its last owner to this one, whether it begins with following or
 * with taking.
 *
 * <p>Taking a range is five steps, of which the fourth runs beside the second and third:
 *
 * <ol>
 *   <li>raise the epoch in the record, so that no earlier owner can change it any more;
 *   <li>open every segment with recovery, so that no earlier owner can append any more;
 *   <li>restore the newest readable snapshot and replay what follows it;
 *   <li>make a ledger with a header, which nobody knows of yet;
 *   <li>name it in the record as the last segment, and this owner as serving.
 * </ol>
 *
 * <p>The order of 1, 2 and 3 is what makes the replay complete: after 2 no entry can be
 * acknowledged to anybody, and after 1 none can be in a ledger that the record does not name.
 * Between 1 and 5 the record changes only by another owner's step 1, which makes 5 fail.
 *
 * <p>A range that its owner has handed off and whose journal was followed is taken in one change of
 * the record, see {@link JournalFollower#takeHandedOff}.
 *
 * <p>Costs, beside the replay: three operations on the record and one new ledger, so that many
 * ranges can be taken at once.
 */
final class BookKeeperFollower implements JournalFollower {

  /**
   * What an owner has from the moment that the record names it.
   *
   * @param segments begins the journal's segments
   */
  record Claim(OwnedRecord record, LedgerCollector garbage, SegmentStarter segments) {}

  /** Begins to write the journal of a range that was taken. */
  interface Beginning {
    /**
     * Begins.
     *
     * @param first the new segment, which the record names already
     * @param replayedBytes how much was replayed since the snapshot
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
  private final SharedLedgerReader leftEntries;
  private final InstantSource clock;
  private final Beginning beginning;
  private @Nullable PreparedSegment spare;
  private boolean ended;

  /** Nothing is read, fenced or made yet. */
  BookKeeperFollower(
      int rangeId,
      String owner,
      Executor executor,
      JournalRecovery recovery,
      RangeStore store,
      Ledgers ledgers,
      AvailableBookies bookies,
      SharedLedgers sharedLedgers,
      SharedLedgerReader leftEntries,
      InstantSource clock,
      Beginning beginning) {
    this.rangeId = rangeId;
    this.owner = owner;
    this.executor = executor;
    this.recovery = recovery;
    this.store = store;
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.sharedLedgers = sharedLedgers;
    this.leftEntries = leftEntries;
    this.clock = clock;
    this.beginning = beginning;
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
    PreparedSegment kept = spare;
    spare = null;
    ended = true;
    return kept;
  }

  private void discard(PreparedSegment prepared) {
    LedgerCollector.discard(ledgers, rangeId, prepared.ledger().getId());
  }

  @Override
  public void stop() {
    PreparedSegment kept = end();
    if (kept != null) {
      discard(kept);
    }
  }

  @Override
  public CompletableFuture<RangeJournal> take() {
    PreparedSegment kept = end();
    return OwnedRecord.claim(store, rangeId, owner)
        .whenComplete(
            (record, failure) -> {
              if (kept != null && (failure != null || record.epoch() != kept.epoch())) {
                discard(kept);
              }
            })
        .thenCompose(
            record ->
                take(
                    record,
                    kept != null && record.epoch() == kept.epoch()
                        ? CompletableFuture.completedFuture(kept)
                        : newSegment(record.epoch())));
  }

  private CompletableFuture<RangeJournal> take(
      OwnedRecord record, CompletableFuture<PreparedSegment> prepared) {
    Claim claim = claim(record);
    RangeRecord before = record.value();
    CompletableFuture<List<SharedEntry>> shared = leftEntries.begin(rangeId, before, executor);
    CompletableFuture<Recovered> recovered = recovery.run(before);
    return CompletableFuture.allOf(prepared, recovered, shared)
        .thenCompose(
            all -> withSharedTail(prepared.join(), before, recovered.join(), shared.join()))
        .whenComplete(
            (whole, failure) -> {
              leftEntries.end(before);
              if (failure != null) {
                prepared.thenAccept(this::discard);
              }
            })
        .thenCompose(
            whole ->
                claim
                    .segments()
                    .publish(
                        whole.segment(),
                        range ->
                            JournalLayout.withoutSharedTail(recovered.join().cleaned(range))
                                .toBuilder()
                                .setServing(true)
                                .build())
                    .thenApply(segment -> beginning.begin(claim, segment, whole.replayedBytes())));
  }

  private Claim claim(OwnedRecord record) {
    LedgerCollector garbage = new LedgerCollector(ledgers, store, rangeId, record, sharedLedgers);
    return new Claim(
        record, garbage, new SegmentStarter(ledgers, bookies, rangeId, record, garbage, clock));
  }

  /** A segment that has everything that the ones before it lack. */
  private record Whole(PreparedSegment segment, long replayedBytes) {}

  /**
   * Writes what the last owner had not brought to its segment yet to the new one, before that is
   * named in the record: from then on nobody needs the shared ledger for this range.
   */
  private CompletableFuture<Whole> withSharedTail(
      PreparedSegment prepared, RangeRecord before, Recovered recovered, List<SharedEntry> all) {
    List<List<byte[]>> tail = SharedTail.missing(all, recovered.lastEntries());
    if (tail.isEmpty()) {
      return CompletableFuture.completedFuture(new Whole(prepared, recovered.bytes()));
    }
    long number = JournalLayout.nextSegmentNumber(recovered.cleaned(before));
    return prepared
        .with(tail)
        .thenCombine(
            recovery.replay(number, tail),
            (segment, bytes) -> new Whole(segment, recovered.bytes() + bytes));
  }

  /**
   * {@inheritDoc}
   *
   * <p>That the record names the new segment before the others are fenced does no harm: nothing is
   * written to it before they are and have been replayed, and whoever takes the range meanwhile
   * ends and replays all of them. What is of no use in the record stays there until the next owner.
   *
   * <p>Producers wait meanwhile, so the segments are fenced and replayed beside the claim. That is
   * complete if the claimed record names no others, and otherwise it is done for those afterwards.
   */
  @Override
  public CompletableFuture<RangeJournal> takeHandedOff() {
    PreparedSegment kept = end();
    if (kept == null) {
      return take();
    }
    long ledgerId = kept.ledger().getId();
    return OwnedRecord.claim(
            store,
            rangeId,
            owner,
            range -> range.getEpoch() == kept.epoch() ? handedOff(range, ledgerId) : range)
        .whenComplete(
            (record, failure) -> {
              if (failure != null) {
                discardIfUnnamed(kept, failure);
              }
            })
        .thenCombine(recovery.runAhead(), (record, over) -> record)
        .thenCompose(
            record -> {
              if (record.epoch() != kept.epoch()) {
                discard(kept);
                return take(record, newSegment(record.epoch()));
              }
              if (!JournalLayout.refersTo(record.value(), ledgerId)) {
                return take(record, CompletableFuture.completedFuture(kept));
              }
              Claim claim = claim(record);
              return recovery
                  .run(JournalLayout.withoutSegment(record.value(), ledgerId))
                  .thenApply(
                      recovered ->
                          beginning.begin(
                              claim,
                              kept.segment(JournalLayout.segmentNumber(record.value(), ledgerId)),
                              recovered.bytes()));
            });
  }

  /** An owner that has left a shared ledger behind has not handed off in order. */
  private RangeRecord handedOff(RangeRecord range, long ledgerId) {
    RangeRecord named =
        JournalLayout.hasSharedTail(range)
            ? range
            : JournalLayout.withSegment(
                JournalLayout.withoutSharedTail(range), ledgerId, clock.millis());
    return named.toBuilder().setServing(true).build();
  }

  /** The claim may have been made although its answer says otherwise. */
  private void discardIfUnnamed(PreparedSegment prepared, Throwable cause) {
    LedgerCollector.discardIfUnnamed(
        ledgers,
        store,
        rangeId,
        prepared.ledger().getId(),
        stored -> stored.getEpoch() >= prepared.epoch(),
        cause);
  }
}
