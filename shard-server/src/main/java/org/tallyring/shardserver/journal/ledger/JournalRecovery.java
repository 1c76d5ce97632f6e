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
import org.tallyring.shardserver.journal.ledger.ChunkedReader.Stretch;
import org.tallyring.shardserver.journal.record.JournalLayout;

/**
 * Rebuilds a range's state from its record: the newest snapshot that can be read, then every entry
 * after it.
 *
 * <p><b>Every segment is opened with recovery</b>, not only the last. A roll names the new segment
 * in the record while entries of the one before are still on their way, so the last two may be
 * open; and of a segment that was ended already, recovery only reads the metadata, as a plain open
 * would.
 *
 * <p><b>Falling back.</b> Segments are dropped only when the <em>previous</em> snapshot makes them
 * unnecessary. So if the newest snapshot cannot be read, the one before and a longer replay give
 * the same state; and if there was only one, the whole journal is still there.
 *
 * <p><b>Following.</b> While another owner still writes, {@link #advance} goes as far as is safe
 * without disturbing it: up to what the writer has told the bookies to be confirmed, which every
 * recovery keeps, and not past a segment that is still open, whose end nobody knows. What a later
 * {@link #run} does begins where that ended.
 */
final class JournalRecovery {

  private static final Logger log = LoggerFactory.getLogger(JournalRecovery.class);

  /**
   * What a recovery found.
   *
   * @param bytes how many bytes were replayed
   * @param snapshot what the state was restored from; empty if the whole journal was replayed
   * @param lost the snapshots that can never be read again; not those that cannot at the moment
   * @param headerOnly the ledgers of segments without entries
   * @param lastEntries the index of the last entry of each segment, by its number
   */
  record Recovered(
      long bytes,
      Optional<SnapshotReference> snapshot,
      Set<SnapshotReference> lost,
      Set<Long> headerOnly,
      Map<Long, Long> lastEntries) {

    /** The record without what the recovery found to be of no use. */
    RangeRecord cleaned(RangeRecord range) {
      return JournalLayout.withoutEmptyEnd(
          JournalLayout.withoutLostSnapshots(range, lost), headerOnly);
    }
  }

  /** A segment that is open to be read, up to an entry. */
  private record Opened(JournalSegment segment, ReadHandle ledger, long last) {}

  private final Ledgers ledgers;
  private final int chunkBytes;
  private final int rangeId;
  private final JournalReplay replay;
  private final Executor executor;
  private final ConcurrencyLimiter turns;
  private final Set<Long> headerOnly = new HashSet<>();
  private final Map<Long, Long> lastEntries = new HashMap<>();
  private final Set<SnapshotReference> lost = new HashSet<>();
  private Optional<SnapshotReference> snapshot = Optional.empty();

  /**
   * The last entry that is in the state; null before a snapshot was looked for. A header does not
   * move it: another owner may drop empty segments, and write to new ones with their numbers.
   */
  private @Nullable Position reached;

  /** The record as {@link #advance} saw it last. */
  private @Nullable RangeRecord followed;

  /** The segments that {@link #runAhead} has fenced and replayed, if it has. */
  private CompletableFuture<Optional<List<JournalSegment>>> ahead =
      CompletableFuture.completedFuture(Optional.empty());

  private boolean restoreCalled;
  private long bytes;
  private long entries;

  JournalRecovery(
      Ledgers ledgers,
      int chunkBytes,
      int rangeId,
      JournalReplay replay,
      Executor executor,
      ConcurrencyLimiter turns) {
    this.ledgers = ledgers;
    this.chunkBytes = chunkBytes;
    this.rangeId = rangeId;
    this.replay = replay;
    this.executor = executor;
    this.turns = turns;
  }

  /**
   * Fences and replays the segments that were followed, before the record is claimed. If the claim
   * finds the same ones, which it mostly does, nothing is left for {@link #run}.
   *
   * @return completes when this is over; a failure is told by {@link #run}
   */
  CompletableFuture<Void> runAhead() {
    RangeRecord range = followed;
    if (range != null) {
      ahead =
          fenceAndReplay(range)
              .thenApply(replayed -> Optional.of(range.getSegmentsList()))
              .exceptionallyCompose(
                  failure ->
                      // A segment may have been deleted since. What was replayed is whole entries.
                      Errors.unwrap(failure) instanceof BKException
                          ? CompletableFuture.completedFuture(Optional.empty())
                          : CompletableFuture.failedFuture(failure));
    }
    return ahead.handle((segments, failure) -> null);
  }

  /** Fences at once; restores and replays what is left when it is its turn. */
  CompletableFuture<Recovered> run(RangeRecord range) {
    return ahead
        .thenCompose(
            done ->
                done.equals(Optional.of(range.getSegmentsList()))
                    ? CompletableFuture.<Void>completedFuture(null)
                    : fenceAndReplay(range))
        .thenApply(replayed -> new Recovered(bytes, snapshot, lost, headerOnly, lastEntries));
  }

  private CompletableFuture<Void> fenceAndReplay(RangeRecord range) {
    List<CompletableFuture<Opened>> fenced = new ArrayList<>();
    for (JournalSegment segment : range.getSegmentsList()) {
      fenced.add(
          ledgers
              .recover(segment.getLedgerId())
              .thenApply(ledger -> new Opened(segment, ledger, ledger.getLastAddConfirmed())));
    }
    Supplier<CompletableFuture<Void>> rebuild =
        () -> restoreOnce(range).thenCompose(restored -> replay(checked(fenced)));
    // Little is left of a journal that was followed, and producers are waiting for it.
    boolean atOnce = reached != null;
    return CompletableFuture.allOf(fenced.toArray(CompletableFuture[]::new))
        .thenCompose(all -> atOnce ? rebuild.get() : turns.run(rebuild))
        .whenComplete(
            (done, failure) ->
                fenced.forEach(each -> each.thenAccept(opened -> opened.ledger().closeAsync())));
  }

  /**
   * Restores and replays what is durable for certain, when it is its turn; disturbs nobody.
   *
   * @return how many entries were replayed
   */
  CompletableFuture<Long> advance(RangeRecord range) {
    followed = range;
    List<Opened> opened = new ArrayList<>();
    return turns.run(
        () ->
            restoreOnce(range)
                .thenCompose(restored -> follow(range, 0, opened))
                .thenCompose(
                    all -> {
                      long before = entries;
                      return replay(opened).thenApply(replayed -> entries - before);
                    })
                .whenComplete(
                    (done, failure) -> opened.forEach(segment -> segment.ledger().closeAsync())));
  }

  /** Opens the segments with what comes next, in order, up to the first that is still written. */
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
        .thenCompose(
            ledger -> {
              // Asked before the last entry is: what was ended then has no later one.
              boolean ended = ledger.isClosed();
              return ledger
                  .readLastAddConfirmedAsync()
                  .whenComplete(
                      (last, failure) -> {
                        if (failure != null) {
                          ledger.closeAsync();
                        }
                      })
                  .thenCompose(
                      last -> {
                        opened.add(new Opened(segment, ledger, last));
                        return ended
                            ? follow(range, index + 1, opened)
                            : CompletableFuture.completedFuture(null);
                      });
            });
  }

  private CompletableFuture<Void> restoreOnce(RangeRecord range) {
    if (reached != null) {
      return CompletableFuture.completedFuture(null);
    }
    List<SnapshotReference> candidates = JournalLayout.snapshots(range);
    return restore(range, candidates, 0)
        .thenAccept(
            restored -> {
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
        .thenCompose(
            ledger ->
                SnapshotLedger.read(ledger, candidate, chunkBytes, executor)
                    .whenComplete((read, failure) -> ledger.closeAsync()))
        .thenAcceptAsync(
            chunks -> {
              restoreCalled = true;
              replay.restore(chunks);
            },
            executor)
        .thenApply(restored -> Optional.of(candidate))
        .exceptionallyCompose(
            failure -> {
              String instead =
                  index + 1 < candidates.size() ? "the previous snapshot" : "the whole journal";
              if (SnapshotLedger.isLost(failure)) {
                lost.add(candidate);
                log.error(
                    "Range {}: the snapshot in ledger {} is lost; falling back to {}."
                        + " The ledger is retained. Check the bookies' disks",
                    rangeId,
                    candidate.getLedgerId(),
                    instead,
                    failure);
              } else {
                log.warn(
                    "Range {}: the snapshot in ledger {} is temporarily"
                        + " unreadable and is retained; falling back to {}",
                    rangeId,
                    candidate.getLedgerId(),
                    instead,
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

  /** All segments of a journal that nobody writes any more. */
  private List<Opened> checked(List<CompletableFuture<Opened>> fenced) {
    List<Opened> segments = fenced.stream().map(CompletableFuture::join).toList();
    for (Opened opened : segments) {
      if (opened.last() < 0) {
        throw damaged("segment %d has lost its header".formatted(opened.segment().getNumber()));
      }
      if (opened.last() == 0) {
        headerOnly.add(opened.segment().getLedgerId());
      }
      lastEntries.put(opened.segment().getNumber(), opened.last());
    }
    return segments;
  }

  /**
   * Replays what follows the last entry in the state; entry 0 of a segment is its header. What was
   * reached is read again, as it may be a part of its entry that others follow.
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
    return ChunkedReader.read(stretches, chunkBytes, executor, this::replay);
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
      Position place = new Position(position.segment(), position.entry(), part++);
      if (place.compareTo(from()) > 0) {
        bytes += each.length;
        replay.replay(place, each);
        entries++;
        reached = place;
      }
    }
  }

  /**
   * Replays what a shared ledger had and no segment, after {@link #run}.
   *
   * @param segment the number of the segment that has it now
   * @param joined its first entries
   * @return how many bytes that were
   */
  CompletableFuture<Long> replay(long segment, List<List<byte[]>> joined) {
    return CompletableFuture.supplyAsync(
        () -> {
          long replayed = 0;
          for (int entry = 0; entry < joined.size(); entry++) {
            List<byte[]> parts = joined.get(entry);
            for (int part = 0; part < parts.size(); part++) {
              replay.replay(new Position(segment, entry + 1L, part), parts.get(part));
              replayed += parts.get(part).length;
            }
          }
          return replayed;
        },
        executor);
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
