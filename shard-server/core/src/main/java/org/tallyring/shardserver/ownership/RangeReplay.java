package org.tallyring.shardserver.ownership;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.StateDifference;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.ownership.RangeVerification.Mismatch;
import org.tallyring.shardserver.ownership.term.CapturedRange;

/**
 * Replays a range's journal into a second engine, and compares it with each stored snapshot at its
 * position and finally with the live state. Also reads every history file from the bookies.
 *
 * <p>The replay starts as early as possible: at the first entry, or else after the oldest snapshot.
 * The next owner would trust the newest snapshot, so starting there would hide an error in it.
 *
 * <p>Each chunk is applied in a separate task, so that other users of the executor are not starved.
 */
final class RangeReplay {

  /** The stored journal is corrupt or cannot be applied. Not retryable. */
  static final class ReplayException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ReplayException(String message) {
      super(message);
    }

    ReplayException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private final int rangeId;
  private final StoredJournal stored;
  private final CapturedRange captured;
  private final HistoryStore history;
  private final Executor executor;
  private final List<Mismatch> mismatches = new ArrayList<>();
  private RangeEngine engine;
  private Position at = Position.START;
  private long entries;
  private int snapshots;
  private long mismatchCount;

  RangeReplay(
      int rangeId,
      StoredJournal stored,
      CapturedRange captured,
      HistoryStore history,
      Executor executor) {
    this.history = history;
    this.rangeId = rangeId;
    this.stored = stored;
    this.captured = captured;
    this.executor = executor;
    this.engine = new RangeEngine(rangeId, history, StorageFormat.INITIAL);
  }

  CompletableFuture<RangeVerification> run() {
    Position upTo = CapturedRange.reached(captured.applied(), stored);
    List<Position> oldestFirst = new ArrayList<>(stored.snapshots());
    Collections.reverse(oldestFirst);
    // A replay flushes nothing, so it would hold on the heap all that is in history files.
    boolean fromStart =
        stored.beginning().equals(Position.START)
            && (captured.historyFiles().isEmpty() || oldestFirst.isEmpty());
    if (!fromStart && oldestFirst.isEmpty()) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "range %d: neither a snapshot nor the start of the journal is available"
                  .formatted(rangeId)));
    }
    Position from = fromStart ? Position.START : oldestFirst.remove(0);
    // Serialize the live state first, so that the range need not copy on write during the replay.
    return CompletableFuture.supplyAsync(() -> captured.state().write(), executor)
        .thenCompose(live ->
            begin(from)
                .thenCompose(started -> compareSnapshots(oldestFirst, upTo))
                .thenCompose(compared -> advance(upTo))
                .thenApplyAsync(
                    arrived -> {
                      captured.historyFiles().forEach(history::check);
                      compare(Optional.empty(), live);
                      return result(from, upTo);
                    },
                    executor));
  }

  private CompletableFuture<Void> begin(Position from) {
    if (from.equals(Position.START)) {
      return CompletableFuture.completedFuture(null);
    }
    return stored
        .snapshot(from)
        .thenAcceptAsync(
            chunks -> {
              try {
                engine = RangeEngine.restore(rangeId, chunks, history);
              } catch (IllegalArgumentException e) {
                throw unreadable(from, e);
              }
              at = from;
            },
            executor);
  }

  private CompletableFuture<Void> compareSnapshots(List<Position> oldestFirst, Position upTo) {
    CompletableFuture<Void> compared = CompletableFuture.completedFuture(null);
    for (Position position : oldestFirst) {
      if (position.compareTo(upTo) <= 0) {
        compared =
            compared
                .thenCompose(before -> advance(position))
                .thenCompose(arrived -> stored.snapshot(position))
                .thenAcceptAsync(
                    chunks -> {
                      snapshots++;
                      compare(Optional.of(position), chunks);
                    },
                    executor);
      }
    }
    return compared;
  }

  private CompletableFuture<Void> advance(Position target) {
    if (at.compareTo(target) >= 0) {
      return CompletableFuture.completedFuture(null);
    }
    return stored
        .after(at, target)
        .thenAcceptAsync(read -> apply(read, target), executor)
        .thenCompose(applied -> advance(target));
  }

  private void apply(List<StoredEntry> read, Position target) {
    if (read.isEmpty()) {
      throw new ReplayException(
          "range %d: the journal ends at %s (expected: %s)".formatted(rangeId, at, target));
    }
    // The memory budget has room for a second copy of what the owner has loaded.
    engine.limitLoaded(captured.heapBytes());
    for (StoredEntry entry : read) {
      try {
        JournalEntry parsed = JournalEntry.parseFrom(entry.bytes());
        engine.apply(parsed);
        entries += parsed.hasHeader() ? 0 : 1;
      } catch (InvalidProtocolBufferException | IllegalStateException e) {
        throw new ReplayException(
            "range %d: the entry at %s cannot be applied: %s"
                .formatted(rangeId, entry.position(), e.getMessage()),
            e);
      }
      at = entry.position();
    }
  }

  private void compare(Optional<Position> snapshot, List<byte[]> chunks) {
    int room = RangeVerification.MAX_LISTED_MISMATCHES - mismatches.size();
    StateDifferences differences;
    try {
      differences = engine.snapshots().differencesOf(chunks, captured.maxChunkBytes(), room);
    } catch (IllegalArgumentException e) {
      throw unreadable(at, e);
    }
    mismatchCount += differences.count();
    for (StateDifference difference : differences.first()) {
      mismatches.add(new Mismatch(snapshot, difference));
    }
  }

  private ReplayException unreadable(Position snapshot, IllegalArgumentException cause) {
    return new ReplayException(
        "range %d: the snapshot at %s cannot be read: %s"
            .formatted(rangeId, snapshot, cause.getMessage()),
        cause);
  }

  private RangeVerification result(Position from, Position upTo) {
    return new RangeVerification(
        rangeId,
        captured.epoch(),
        from,
        upTo,
        entries,
        captured.keys(),
        snapshots,
        mismatchCount,
        List.copyOf(mismatches));
  }
}
