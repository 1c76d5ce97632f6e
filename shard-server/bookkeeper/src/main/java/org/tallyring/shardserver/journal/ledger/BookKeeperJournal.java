package org.tallyring.shardserver.journal.ledger;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.net.BookieId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.SnapshotFootprint;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/**
 * A journal on BookKeeper ledgers.
 *
 * <p><b>Rolling.</b> When the segment is full, or returning bookies allow more replicas, the next
 * segment is prepared while appends continue: its ledger, its header and its entry in the record.
 * {@link AppendQueue#switchTo} then queues appends until the old segment's last ones are
 * acknowledged, which is the only delay that callers see. A failed roll is retried after more bytes
 * are appended, so a ZooKeeper outage does not stop appends. After the roll's compare-and-set, two
 * segments may be open; recovery closes both.
 *
 * <p><b>Failures.</b> BookKeeper replaces a failed bookie of the ensemble with a spare. Without a
 * spare or an ack quorum, the journal is lost (see {@link AppendQueue}). Reopening it uses the
 * quorum that the remaining bookies allow.
 */
final class BookKeeperJournal implements RangeJournal {

  private static final Logger log = LoggerFactory.getLogger(BookKeeperJournal.class);

  /** A failed roll is retried after the roll size divided by this value has been appended. */
  private static final int ROLL_RETRY_FRACTION = 8;

  private final JournalSettings settings;
  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final SegmentStarter segments;
  private final LedgerCollector garbage;
  private final OwnedRecord record;
  private final LedgerHistory history;
  private final int rangeId;
  private final ShardClock clock;
  private final LongAdder appendedBytes;
  private final Consumer<BookKeeperJournal> onEnd;
  private final AppendQueue queue;
  private final SmallEntryWriter entries;
  private final AtomicBoolean rolling = new AtomicBoolean();
  private final AtomicBoolean snapshotting = new AtomicBoolean();
  private volatile long rollAtBytes;

  /** Bytes of entries appended so far. */
  private final LongAdder bytes = new LongAdder();

  /** Added to {@link #bytes} to give {@link #bytesSinceSnapshot}; negative after a snapshot. */
  private volatile long bytesOffset;

  BookKeeperJournal(
      JournalSettings settings,
      Ledgers ledgers,
      AvailableBookies bookies,
      SegmentStarter segments,
      LedgerCollector garbage,
      OwnedRecord record,
      int rangeId,
      Segment first,
      long replayedBytes,
      SharedLedgers sharedLedgers,
      LedgerHistory history,
      ShardClock clock,
      LongAdder appendedBytes,
      Consumer<BookKeeperJournal> onEnd) {
    this.settings = settings;
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.segments = segments;
    this.garbage = garbage;
    this.record = record;
    this.history = history;
    this.rangeId = rangeId;
    this.clock = clock;
    this.appendedBytes = appendedBytes;
    this.onEnd = onEnd;
    this.queue = new AppendQueue(first, this::lost);
    this.entries =
        new SmallEntryWriter(rangeId, record, queue, sharedLedgers, settings.rollBytes(), clock);
    this.rollAtBytes = settings.rollBytes();
    this.bytesOffset = replayedBytes;
  }

  @Override
  public long epoch() {
    return record.epoch();
  }

  @Override
  public int maxEntryBytes() {
    return JournalSettings.MAX_ENTRY_BYTES;
  }

  @Override
  public CompletableFuture<Position> append(EntryBytes entry) {
    int size = entry.size();
    checkSize("entry", size);
    CompletableFuture<Position> appended = entries.append(entry, size);
    bytes.add(size);
    appendedBytes.add(size);
    if (queue.segmentBytes() >= rollAtBytes) {
      roll();
    }
    return appended;
  }

  @Override
  public CompletableFuture<Void> settle() {
    return entries.flushTail();
  }

  @Override
  public void expectFollower(boolean expected) {
    entries.expectFollower(expected);
  }

  @Override
  public void expectClose() {
    entries.end();
  }

  @Override
  public long bytesSinceSnapshot() {
    return bytesOffset + bytes.sum();
  }

  @Override
  public JournalHealth health() {
    JournalState state = queue.state();
    if (state != JournalState.OPEN && state != JournalState.SWITCHING) {
      return new JournalHealth(JournalHealth.State.LOST, 0);
    }
    Quorum quorum = queue.segment().quorum();
    return new JournalHealth(
        bookies.suffices(quorum) ? JournalHealth.State.OK : JournalHealth.State.DEGRADED,
        quorum.replicas());
  }

  /** Marks the journal as lost if appends have stalled for the given number of checks. */
  void loseIfStalled(int intervals) {
    queue.loseIfStalled(intervals);
  }

  /** Rolls if the current segment's quorum no longer fits the available bookies. */
  void bookiesChanged() {
    if (bookies.outdates(queue.segment().quorum())) {
      roll();
    }
  }

  /**
   * Moves the journal off a failed bookie now, because ZooKeeper may be unreachable when the
   * segment is next written. Flushing the tail changes the ensemble without delaying appends. A
   * journal without a tail rolls.
   */
  void evacuate(Predicate<WriteHandle> affected) {
    if (affected.test(queue.segment().ledger())) {
      var _ =
          entries
              .flushTail()
              .thenRun(() -> {
                if (affected.test(queue.segment().ledger())) {
                  roll();
                }
              });
    }
  }

  /** Rolls if an ensemble of the current segment matches. */
  void rollIf(Predicate<List<BookieId>> unwanted) {
    if (queue.segment().ledger().getLedgerMetadata().getAllEnsembles().values().stream()
        .anyMatch(unwanted)) {
      roll();
    }
  }

  @Override
  public void rollAfter(Position position) {
    if (queue.segment().number() <= position.segment()) {
      roll();
    }
  }

  private void roll() {
    if (queue.state() != JournalState.OPEN || !rolling.compareAndSet(false, true)) {
      return;
    }
    segments
        .prepare()
        .thenCompose(next -> segments.publish(next, UnaryOperator.identity()))
        .whenComplete((next, failure) -> {
          if (failure != null) {
            rollFailed(Errors.unwrap(failure));
          } else {
            switchTo(next);
          }
        });
  }

  private void switchTo(Segment next) {
    Segment old = queue.segment();
    boolean started =
        entries.afterTail(() ->
            queue.switchTo(
                next,
                () -> {
                  rollAtBytes = settings.rollBytes();
                  rolling.set(false);
                  end(old);
                }));
    if (!started) {
      end(next);
    }
  }

  private void rollFailed(Throwable failure) {
    if (failure instanceof JournalLostException) {
      queue.lose(failure);
      return;
    }
    rollAtBytes = queue.segmentBytes() + settings.rollBytes() / ROLL_RETRY_FRACTION;
    rolling.set(false);
    log.warn(
        "Range {}: cannot start a new segment; the journal continues in the current one: {}",
        rangeId,
        failure.toString());
  }

  /** Closes a segment. If that fails, the next owner's recovery closes it. */
  private void end(Segment segment) {
    segment
        .ledger()
        .closeAsync()
        .whenComplete((done, failure) -> {
          if (failure != null) {
            log.debug("Range {}: cannot close segment {}", rangeId, segment.number(), failure);
          }
        });
  }

  @Override
  public CompletableFuture<Void> snapshot(
      Position upTo, List<byte[]> chunks, SnapshotFootprint footprint) {
    chunks.forEach(chunk -> checkSize("chunk", chunk.length));
    if (upTo.compareTo(JournalLayout.snapshotPosition(record.value())) < 0) {
      throw new IllegalArgumentException(
          "upTo: %s (expected: not before the position of the newest snapshot)".formatted(upTo));
    }
    if (queue.state().isFinal()) {
      return CompletableFuture.failedFuture(
          new JournalLostException("Range %d: cannot snapshot a lost journal".formatted(rangeId)));
    }
    Quorum quorum = bookies.quorum().orElse(queue.segment().quorum());
    if (!snapshotting.compareAndSet(false, true)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("another snapshot is already in progress"));
    }
    long bytesBefore = bytes.sum();
    return ledgers
        .create(Ledgers.Kind.SNAPSHOT, rangeId, record.epoch(), quorum)
        .thenCompose(this::recordAsPending)
        .thenCompose(ledger -> SnapshotLedger.write(ledger, upTo, chunks))
        // The snapshot position must be in a segment, because replay starts there.
        .thenCombine(entries.flushTail(), (written, joined) -> footprint.addTo(written))
        .thenCompose(written ->
            record.change(
                range -> JournalLayout.withSnapshot(range, written, retainedFromMillis())))
        .thenRun(() -> bytesOffset = -bytesBefore)
        .thenCompose(published -> collectGarbage())
        .whenComplete((done, failure) -> {
          snapshotting.set(false);
          if (failure != null && Errors.unwrap(failure) instanceof JournalLostException lost) {
            queue.lose(lost);
          }
        });
  }

  private long retainedFromMillis() {
    return settings.retention().isZero()
        ? JournalLayout.NO_RETENTION
        : clock.confirmed().toEpochMilli() - settings.retention().toMillis();
  }

  private CompletableFuture<Void> collectGarbage() {
    // Until a file is deleted, a reader can open and cache it again, so the eviction comes last.
    return garbage.collect().thenAccept(history::evict);
  }

  @Override
  public void discardPending(Set<Long> needed) {
    collectAfter(range -> JournalLayout.withoutPendingLedgers(range, needed));
  }

  @Override
  public CompletableFuture<RangeRecord> hold(String archive, JournalHold hold) {
    return record.change(range -> JournalHolds.with(range, archive, hold));
  }

  @Override
  public Pin pin() {
    return garbage.pin();
  }

  @Override
  public void cleanUp() {
    entries.leaveIfDue();
    collectAfter(range ->
        JournalLayout.withoutExpiredSegments(
            JournalHolds.expire(range, clock.confirmed().toEpochMilli()), retainedFromMillis()));
  }

  @Override
  public void rewind(long millis) {
    var _ = record.change(range -> JournalLayout.begunBy(range, millis));
  }

  /** Ignores a failure: the record still lists the ledgers, so a later call deletes them. */
  private void collectAfter(UnaryOperator<RangeRecord> change) {
    var _ = record.change(change).thenCompose(changed -> collectGarbage());
  }

  @Override
  public RangeRecord record() {
    return record.value();
  }

  @Override
  public int allowedFormat() {
    return history.allowedFormat();
  }

  @Override
  public HistoryStore history() {
    return history;
  }

  @Override
  public Set<Long> historyFiles() {
    return JournalLayout.historyFiles(record.value());
  }

  @Override
  public HistoryFileWriter createHistoryFile() {
    Quorum quorum = bookies.quorum().orElse(queue.segment().quorum());
    try {
      return history.writer(
          BlockingLedger.await(
              ledgers
                  .create(Ledgers.Kind.HISTORY, rangeId, record.epoch(), quorum)
                  .thenCompose(this::recordAsPending)));
    } catch (CompletionException e) {
      throw new HistoryException(
          "range " + rangeId + " cannot create a history file", Errors.unwrap(e));
    }
  }

  private CompletableFuture<WriteHandle> recordAsPending(WriteHandle ledger) {
    return record
        .change(range -> JournalLayout.withPendingLedger(range, ledger.getId()))
        .whenComplete((named, failure) -> {
          // No snapshot will need the ledger, so delete it even if the record lists it.
          if (failure != null) {
            garbage.discard(ledger.getId());
          }
        })
        .thenApply(named -> ledger);
  }

  @Override
  public CompletableFuture<Void> close() {
    entries.end();
    return queue
        .drain()
        .thenCompose(drained ->
            queue.state() == JournalState.CLOSING
                ? CompletableFuture.allOf(queue.segment().ledger().closeAsync(), entries.leave())
                    .thenRun(queue::closed)
                : CompletableFuture.completedFuture(null))
        .whenComplete((closed, failure) -> onEnd.accept(this));
  }

  /** Logs one line in place of BookKeeper's stack traces for a fenced writer. */
  private void lost(Throwable cause) {
    entries.lost();
    if (Ledgers.isFenced(cause)) {
      log.info(
          "Range {}: epoch {} has ended: its segment was fenced"
              + " by another owner or by re-replication",
          rangeId,
          epoch());
    } else if (cause instanceof JournalLostException) {
      log.info("Range {}: epoch {} has ended: {}", rangeId, epoch(), cause.getMessage());
    } else if (Ledgers.code(cause) == BKException.Code.NotEnoughBookiesException) {
      log.warn(
          "Range {}: journal lost at epoch {}: no spare bookie can replace a failed one ({})",
          rangeId,
          epoch(),
          bookies.describe());
    } else {
      log.warn("Range {}: journal lost at epoch {}: {}", rangeId, epoch(), cause.toString());
    }
  }

  private void checkSize(String name, int bytes) {
    if (bytes > maxEntryBytes()) {
      throw new IllegalArgumentException(
          "%s: %d bytes (expected: at most %d)".formatted(name, bytes, maxEntryBytes()));
    }
  }
}
