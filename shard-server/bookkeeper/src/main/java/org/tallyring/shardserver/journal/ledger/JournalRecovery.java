package org.tallyring.shardserver.journal.ledger;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.journal.bookie.AcceptedLoss;
import org.tallyring.shardserver.journal.ledger.ChunkedReader.Stretch;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.memory.ConcurrencyLimiter;

/**
 * Rebuilds a range's state from its record: the newest readable snapshot, then every later entry.
 *
 * <p><b>Every segment is opened with recovery</b>, not only the last. A roll publishes the new
 * segment while appends to the previous one are in flight, so the last two may be open. For a
 * closed segment, recovery only reads the metadata, like a plain open.
 *
 * <p><b>Falling back.</b> Segments are dropped only when the <em>previous</em> snapshot covers
 * them. If the newest snapshot is unreadable, the previous one and a longer replay give the same
 * state. If there is only one snapshot, the whole journal still exists.
 *
 * <p><b>Following.</b> While another owner still writes, {@link #advance} reads without fencing. It
 * stops at the last add confirmed (LAC), which every recovery preserves, and never passes an open
 * segment, whose end is unknown. A later {@link #run} resumes from there.
 */
final class JournalRecovery {

  private static final Logger log = LoggerFactory.getLogger(JournalRecovery.class);

  /**
   * A snapshot is on the heap next to its state while it is restored. All shards of a process share
   * that heap.
   */
  private static final ConcurrencyLimiter SNAPSHOT_BYTES =
      new ConcurrencyLimiter(Runtime.getRuntime().maxMemory() / 16);

  /** Enough event ids for concurrent reads. Their lookups take several times as much heap. */
  private static final int GROUP_BYTES = 256 << 10;

  /**
   * The result of a recovery.
   *
   * @param bytes the number of bytes replayed
   * @param snapshot the restored snapshot; empty if the whole journal was replayed
   * @param lost the permanently unreadable snapshots, excluding temporarily unavailable ones
   * @param headerOnly the ledgers of segments without entries
   * @param lastEntries the index of each segment's last entry, by segment number
   * @param truncated the numbers of the segments whose ends the operator has discarded
   * @param consent completes when the new owner may serve; see {@link JournalReplay#fenced}
   */
  record Recovered(
      long bytes,
      Optional<SnapshotReference> snapshot,
      Set<SnapshotReference> lost,
      Set<Long> headerOnly,
      Map<Long, Long> lastEntries,
      Set<Long> truncated,
      CompletableFuture<Void> consent) {

    /** Returns the record without lost snapshots and trailing empty segments. */
    RangeRecord cleaned(RangeRecord range) {
      return JournalLayout.withoutEmptyEnd(
          JournalLayout.withoutLostSnapshots(range, lost), headerOnly);
    }
  }

  /** A segment opened for reading up to entry {@code last}. */
  private record Opened(JournalSegment segment, ReadHandle ledger, long last) {}

  private final Ledgers ledgers;
  private final int rangeId;
  private final JournalReplay replay;
  private final Executor executor;
  private final ConcurrencyLimiter limiter;
  private final Set<Long> headerOnly = new HashSet<>();
  private final Set<Long> truncated = new HashSet<>();
  private final Map<Long, Long> lastEntries = new HashMap<>();
  private final Set<SnapshotReference> lost = new HashSet<>();

  /** The entries after {@link #reached} that were read, and their size. */
  private final List<StoredEntry> group = new ArrayList<>();

  private int groupBytes;
  private Optional<SnapshotReference> snapshot = Optional.empty();

  /**
   * The last entry applied; null until the restore step completes. Headers do not advance it,
   * because another owner may drop empty segments and reuse their numbers.
   */
  private @Nullable Position reached;

  /** The record last passed to {@link #advance}. */
  private @Nullable RangeRecord followed;

  /** The segments that {@link #runAhead} has fenced and replayed, if it has. */
  private CompletableFuture<Optional<List<JournalSegment>>> ahead =
      CompletableFuture.completedFuture(Optional.empty());

  private boolean handedOff;
  private boolean restoreCalled;
  private long bytes;
  private long entries;

  JournalRecovery(
      Ledgers ledgers,
      int rangeId,
      JournalReplay replay,
      Executor executor,
      ConcurrencyLimiter limiter) {
    this.ledgers = ledgers;
    this.rangeId = rangeId;
    this.replay = replay;
    this.executor = executor;
    this.limiter = limiter;
  }

  /** See {@link JournalReplay#knownEpoch}. */
  long knownEpoch() {
    return replay.knownEpoch();
  }

  /**
   * Fences and replays the followed segments before the record is claimed. If the claim finds the
   * same segments, as it usually does, {@link #run} has nothing left to do.
   *
   * @return always completes normally; {@link #run} reports any failure
   */
  CompletableFuture<Void> runAhead() {
    handedOff = true;
    RangeRecord range = followed;
    if (range != null) {
      ahead =
          fenceAndReplay(range, () -> {})
              .thenApply(replayed -> Optional.of(range.getSegmentsList()))
              .exceptionallyCompose(failure ->
                  // A segment may have been deleted since. Only whole entries were replayed.
                  Errors.unwrap(failure) instanceof BKException
                      ? CompletableFuture.completedFuture(Optional.empty())
                      : CompletableFuture.failedFuture(failure));
    }
    return ahead.handle((segments, failure) -> null);
  }

  /**
   * Fences immediately, then restores and replays the remainder, subject to the limiter. Reports
   * the takeover to the {@link JournalReplay}.
   *
   * @param range a record that this shard has claimed
   * @param sharedLedgerFenced completes when the record's shared ledger, if any, is fenced
   */
  CompletableFuture<Recovered> run(RangeRecord range, CompletableFuture<?> sharedLedgerFenced) {
    replay.claimed(range.getEpoch());
    CompletableFuture<Void> segmentsFenced = new CompletableFuture<>();
    CompletableFuture<Void> consent =
        CompletableFuture.allOf(segmentsFenced, sharedLedgerFenced)
            .thenCompose(fenced -> replay.fenced(range.getEpoch()));
    return ahead
        .thenCompose(done ->
            done.equals(Optional.of(range.getSegmentsList()))
                ? CompletableFuture.<Void>completedFuture(null)
                : fenceAndReplay(range, () -> segmentsFenced.complete(null)))
        .thenApply(replayed -> {
          segmentsFenced.complete(null);
          return new Recovered(bytes, snapshot, lost, headerOnly, lastEntries, truncated, consent);
        });
  }

  private CompletableFuture<Void> fenceAndReplay(RangeRecord range, Runnable onFenced) {
    List<CompletableFuture<Opened>> fenced = new ArrayList<>();
    for (JournalSegment segment : range.getSegmentsList()) {
      fenced.add(
          ledgers
              .recover(segment.getLedgerId())
              .thenApply(ledger -> new Opened(segment, ledger, ledger.getLastAddConfirmed())));
    }
    Supplier<CompletableFuture<Void>> rebuild =
        () -> restoreOnce(range).thenCompose(restored -> replay(checked(fenced)));
    // After a hand-off, little is left and producers are waiting. A standby can be far behind.
    boolean bypassLimiter = handedOff && reached != null;
    return CompletableFuture.allOf(fenced.toArray(CompletableFuture[]::new))
        .thenRun(onFenced)
        .thenCompose(all -> bypassLimiter ? rebuild.get() : limiter.run(rebuild))
        .whenComplete((done, failure) ->
            fenced.forEach(each -> each.thenAccept(opened -> opened.ledger().closeAsync())));
  }

  /**
   * Restores and replays confirmed entries without fencing, subject to the limiter.
   *
   * @return the number of entries replayed
   */
  CompletableFuture<Long> advance(RangeRecord range) {
    followed = range;
    List<Opened> opened = new ArrayList<>();
    return limiter.run(() ->
        restoreOnce(range)
            .thenCompose(restored -> follow(range, 0, opened))
            .thenCompose(all -> {
              long before = entries;
              return replay(opened).thenApply(replayed -> entries - before);
            })
            .whenComplete(
                (done, failure) -> opened.forEach(segment -> segment.ledger().closeAsync())));
  }

  /** Opens the remaining segments in order, up to and including the first unclosed one. */
  private CompletableFuture<Void> follow(RangeRecord range, int index, List<Opened> opened) {
    if (index == range.getSegmentsCount()) {
      return CompletableFuture.completedFuture(null);
    }
    JournalSegment segment = range.getSegments(index);
    if (segment.getNumber() < from().segment()) {
      return follow(range, index + 1, opened);
    }
    return ledgers
        .follow(segment.getLedgerId())
        .thenCompose(ledger -> {
          // Opening has read the LAC. The ledger may have been closed at a later entry since.
          LedgerMetadata metadata = ledger.getLedgerMetadata();
          long last = ledger.getLastAddConfirmed();
          opened.add(new Opened(segment, ledger, last));
          return metadata.isClosed() && metadata.getLastEntryId() == last
              ? follow(range, index + 1, opened)
              : CompletableFuture.completedFuture(null);
        });
  }

  private CompletableFuture<Void> restoreOnce(RangeRecord range) {
    if (reached != null) {
      return CompletableFuture.completedFuture(null);
    }
    List<SnapshotReference> candidates = JournalLayout.snapshots(range);
    return SNAPSHOT_BYTES
        .run(range.getSnapshot().getByteSize(), () -> restore(range, candidates, 0))
        .thenAccept(restored -> {
          snapshot = restored;
          reached = restored.map(JournalLayout::position).orElse(Position.START);
        });
  }

  private Position from() {
    return reached == null ? Position.START : reached;
  }

  private CompletableFuture<Optional<SnapshotReference>> restore(
      RangeRecord range, List<SnapshotReference> candidates, int index) {
    if (index == candidates.size()) {
      return fromTheBeginning(range, !candidates.isEmpty());
    }
    SnapshotReference candidate = candidates.get(index);
    return ledgers
        .recover(candidate.getLedgerId())
        .thenCompose(ledger ->
            SnapshotLedger.read(ledger, candidate, executor)
                .whenComplete((read, failure) -> ledger.closeAsync()))
        .thenAcceptAsync(
            chunks -> {
              restoreCalled = true;
              replay.restore(chunks);
            },
            executor)
        .thenApply(restored -> Optional.of(candidate))
        .exceptionallyCompose(failure -> {
          String fallback =
              index + 1 < candidates.size() ? "the previous snapshot" : "the whole journal";
          if (SnapshotLedger.isLost(failure)) {
            lost.add(candidate);
            log.error(
                "Range {}: the snapshot in ledger {} is lost; falling back to {}."
                    + " The ledger is retained. Check the bookies' disks",
                rangeId,
                candidate.getLedgerId(),
                fallback,
                failure);
          } else {
            log.warn(
                "Range {}: the snapshot in ledger {} is temporarily"
                    + " unreadable and is retained; falling back to {}: {}",
                rangeId,
                candidate.getLedgerId(),
                fallback,
                failure.toString());
          }
          return restore(range, candidates, index + 1);
        });
  }

  private CompletableFuture<Optional<SnapshotReference>> fromTheBeginning(
      RangeRecord range, boolean snapshotsFailed) {
    boolean whole = range.getSegmentsCount() == 0 || range.getSegments(0).getNumber() == 1;
    if (snapshotsFailed && (!whole || restoreCalled)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "Range %d: no snapshot can be read and the start of the journal is truncated"
                      .formatted(rangeId)
                  + ". "
                  + (lost.containsAll(JournalLayout.snapshots(range))
                      ? "Restore the bookies' ledgers"
                      : "Check that all bookies are running")));
    }
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /** Checks that each fenced segment has a header, and records its last entry. */
  private List<Opened> checked(List<CompletableFuture<Opened>> fenced) {
    List<Opened> segments = fenced.stream().map(CompletableFuture::join).toList();
    for (Opened opened : segments) {
      if (AcceptedLoss.isMarked(opened.ledger().getLedgerMetadata())) {
        // It stays in the record even if it is empty, because a snapshot may end within it.
        truncated.add(opened.segment().getNumber());
      } else if (opened.last() < 0) {
        throw damaged("segment %d has lost its header".formatted(opened.segment().getNumber()));
      } else if (opened.last() == 0) {
        headerOnly.add(opened.segment().getLedgerId());
      }
      lastEntries.put(opened.segment().getNumber(), opened.last());
    }
    return segments;
  }

  /**
   * Replays everything after the last applied position. Rereads the entry at that position, because
   * it may be a joined entry with further parts. Entry 0 of a segment is its header.
   */
  private CompletableFuture<Void> replay(List<Opened> segments) {
    Position from = from();
    List<Stretch> stretches = new ArrayList<>();
    long expected = segments.isEmpty() ? 0 : segments.get(0).segment().getNumber();
    if (expected > from.segmentToRead()) {
      String missing = "segment %d is missing".formatted(from.segmentToRead());
      throw followed == null
          ? damaged(missing)
          : new IllegalStateException(
              "Range %d: %s; the owner deleted it before this shard read it"
                  .formatted(rangeId, missing));
    }
    for (Opened opened : segments) {
      long number = opened.segment().getNumber();
      if (number != expected) {
        throw damaged("segment %d follows %d".formatted(number, expected - 1));
      }
      expected++;
      if (number >= from.segment()) {
        long first = number == from.segment() ? Math.max(0, from.entry()) : 0;
        stretches.add(new Stretch(number, opened.ledger(), first, opened.last()));
      }
    }
    // A failed read may have left some.
    takeGroup();
    return ChunkedReader.read(stretches, executor, this::replay)
        .thenRunAsync(this::replayGroup, executor);
  }

  private void replay(Position position, byte[] entry) {
    if (position.entry() == 0) {
      if (position.compareTo(from()) > 0) {
        bytes += entry.length;
        checkHeader(position, entry);
      }
      return;
    }
    int part = 0;
    for (byte[] each : JoinedEntry.parts(entry)) {
      Position partPosition = new Position(position.segment(), position.entry(), part++);
      if (partPosition.compareTo(from()) > 0) {
        group.add(new StoredEntry(partPosition, each));
        groupBytes += each.length;
      }
    }
    if (groupBytes >= GROUP_BYTES) {
      replayGroup();
    }
  }

  /**
   * Replays entries that were only in a shared ledger. Called after {@link #run}.
   *
   * @param segment the segment that they were copied to
   * @param joined that segment's first entries
   * @return the number of bytes replayed
   */
  CompletableFuture<Long> replay(long segment, List<List<byte[]>> joined) {
    return CompletableFuture.supplyAsync(
        () -> {
          List<StoredEntry> tail = new ArrayList<>();
          for (int entry = 0; entry < joined.size(); entry++) {
            List<byte[]> parts = joined.get(entry);
            for (int part = 0; part < parts.size(); part++) {
              tail.add(new StoredEntry(new Position(segment, entry + 1L, part), parts.get(part)));
            }
          }
          replay.replay(tail);
          return tail.stream().mapToLong(each -> each.bytes().length).sum();
        },
        executor);
  }

  private void replayGroup() {
    bytes += groupBytes;
    List<StoredEntry> taken = takeGroup();
    if (!taken.isEmpty()) {
      replay.replay(taken);
      entries += taken.size();
      reached = taken.get(taken.size() - 1).position();
    }
  }

  private List<StoredEntry> takeGroup() {
    List<StoredEntry> taken = List.copyOf(group);
    group.clear();
    groupBytes = 0;
    return taken;
  }

  private void checkHeader(Position position, byte[] entry) {
    try {
      JournalEntry header = JournalEntry.parseFrom(entry);
      if (!header.hasHeader() || header.getHeader().getRangeId() != rangeId) {
        throw damaged("segment %d has no header of this range".formatted(position.segment()));
      }
    } catch (InvalidProtocolBufferException e) {
      throw new CompletionException(
          damaged("segment %d has an unreadable header".formatted(position.segment()))
              .initCause(e));
    }
  }

  private IllegalStateException damaged(String what) {
    return new IllegalStateException("Range %d: damaged journal: %s".formatted(rangeId, what));
  }
}
