package org.tallyring.shardserver.ownership;

import com.google.protobuf.InvalidProtocolBufferException;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.memory.StateReservation;

/**
 * How a range gets its state and its journal: the engine is rebuilt beside the loop, on which other
 * ranges are served meanwhile. Nobody reaches it before {@link Opened} hands it over.
 */
final class RangeOpening {

  /**
   * A range that can be served.
   *
   * @param applied the last entry whose effect is in the engine
   */
  record Opened(RangeEngine engine, RangeJournal journal, Position applied) {}

  private final int rangeId;
  private final String shardId;
  private final InstantSource clock;
  private final Executor replayer;
  private final StateReservation held;
  private final SnapshotSchedule snapshots;
  private @Nullable JournalFollower follower;
  private RangeEngine engine;
  private Position applied = Position.START;

  /**
   * Nothing is read yet.
   *
   * @param replayer where the engine is rebuilt
   * @param held is told what the state takes
   * @param snapshots is told what a replay has to go through
   */
  RangeOpening(
      int rangeId,
      String shardId,
      InstantSource clock,
      Executor replayer,
      StateReservation held,
      SnapshotSchedule snapshots) {
    this.rangeId = rangeId;
    this.shardId = shardId;
    this.clock = clock;
    this.replayer = replayer;
    this.held = held;
    this.snapshots = snapshots;
    this.engine = new RangeEngine(rangeId);
  }

  /** Takes the journal, whoever has it. */
  CompletableFuture<Opened> open(RangeJournals journals, List<JournalEntry> discards) {
    return opened(
        rankedBeforehand(
            journals.open(rangeId, shardId, new Rebuild(journals.history(), discards), replayer)));
  }

  /** Begins to read the journal while its owner still writes it; in place of {@link #open}. */
  void follow(RangeJournals journals) {
    follower =
        journals.follow(rangeId, shardId, new Rebuild(journals.history(), List.of()), replayer);
  }

  /** Replays what the owner has appended since; completes with how many entries that were. */
  CompletableFuture<Long> advance() {
    return rankedBeforehand(followed().advance());
  }

  /** Makes beforehand what taking the journal would have to wait for. */
  CompletableFuture<Void> prepare() {
    return followed().prepare();
  }

  /** Takes the journal that was followed, as {@link #open} does. */
  CompletableFuture<Opened> take() {
    return opened(followed().take());
  }

  /** Takes the journal that was followed from an owner that has closed it. */
  CompletableFuture<Opened> takeHandedOff() {
    return opened(followed().takeHandedOff());
  }

  /** Follows no more, and gives up what was prepared. */
  void stop() {
    followed().stop();
  }

  private JournalFollower followed() {
    return Objects.requireNonNull(follower, "follower");
  }

  private CompletableFuture<Opened> opened(CompletableFuture<RangeJournal> journal) {
    return journal.thenApply(open -> new Opened(engine, open, applied));
  }

  /** The loop, on which others wait, is spared the first ranking. */
  private <T> CompletableFuture<T> rankedBeforehand(CompletableFuture<T> rebuilt) {
    return rebuilt.thenApplyAsync(
        result -> {
          RangeQueries.prepare(engine, clock);
          return result;
        },
        replayer);
  }

  private final class Rebuild implements JournalReplay {

    private final HistoryFiles files;
    private final List<JournalEntry> discards;

    Rebuild(HistoryFiles files, List<JournalEntry> discards) {
      this.files = files;
      this.discards = discards;
      engine = new RangeEngine(rangeId, files);
    }

    @Override
    public void restore(List<byte[]> chunks) {
      engine = RangeEngine.restore(rangeId, chunks, files);
      discards.forEach(engine::apply);
      snapshots.restored(chunks);
      held.look(engine, clock.millis());
    }

    @Override
    public void replay(Position position, byte[] entry) {
      try {
        JournalEntry parsed = JournalEntry.parseFrom(entry);
        engine.apply(parsed);
        applied = position;
        snapshots.replayed(position, parsed);
        held.replayed(engine, clock.millis());
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(
            "journal of range " + rangeId + " at " + position + ": malformed entry", e);
      }
    }
  }
}
