package org.tallyring.shardserver.ownership.term;

import io.micrometer.core.instrument.Timer;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.SnapshotFootprint;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.topology.window.Elapsed;

/**
 * Schedules and takes a range's snapshots. A snapshot is captured on the range's loop, then
 * serialized and stored off it, one at a time and in the range's turn. Confined to the loop.
 *
 * <p>A snapshot is due when a replay would read many bytes or many entries: an idle range has small
 * entries, whose number dominates recovery time. Every four batches count as an entry too, because
 * one stored entry can have hundreds, and each request id is a batch in every range that it
 * touches. Both triggers require the journal to be as large as the last snapshot. So snapshots
 * never write more than the journal does, and recovery reads at most twice the state. The entry
 * trigger fires at most every 15 s, to leave CPU to producers and readers; recovery then replays up
 * to 15 s of additional entries, bounded by the byte trigger.
 *
 * <p>A snapshot is also due when the head has reached its limit, since a flush is part of one.
 * Otherwise a deletion triggers none: {@link ErasureSchedule} requests two for all deletions of
 * several minutes.
 *
 * <p>Finally, a snapshot is due after many duplicates of flushed event ids. They do not grow the
 * head, but a replay on another shard would read a block from a bookie for each. The same goes for
 * writes to many evicted namespaces, and for a state that has shrunk, if its replay would no longer
 * fit in the heap.
 */
final class SnapshotSchedule {

  private static final Logger log = LoggerFactory.getLogger(SnapshotSchedule.class);

  /** The retry delay after a failed snapshot. */
  private static final long RETRY_MILLIS = 10_000;

  /**
   * The minimum interval after a snapshot before entry count or a slow replay triggers the next.
   */
  private static final long MIN_INTERVAL_MILLIS = 15_000;

  /**
   * A snapshot deletes the files that the one before it replaced, and queries may still read them.
   */
  private static final long ERASURE_PAUSE_MILLIS = 30_000;

  /** A duplicate is found twice, by admission and by apply, and its replay reads 64 KiB. */
  private static final long REPLAY_BYTES_PER_RUN_HIT = 32 << 10;

  /** Smaller reads of history files by a replay do not justify a snapshot. */
  private static final long MIN_REPLAY_READ_BYTES = 4 << 20;

  /** Applying this many small batches takes about as long as reading an entry. */
  private static final int BATCHES_PER_ENTRY = 4;

  private final int rangeId;
  private final RangeSettings settings;
  private final InstantSource clock;
  private final Executor loop;
  private final SnapshotThrottle throttle;
  private final ShardMeters meters;
  private final BooleanSupplier serving;
  private final HeadGauge head;
  private final StateReservation reservation;
  private final ErasureSchedule erasure;
  private final Supplier<Optional<DiskShortage>> disks;
  private final DiskShares shares = new DiskShares();

  /** Whether a frozen head is still on the heap, because its flush has not ended or has failed. */
  private boolean unflushed;

  /** The {@link #replayWork} at the last capture. */
  private long capturedWork;

  private boolean appliedSinceCapture;
  private boolean replayIsSlow;
  private boolean rewriteIsDue;
  private boolean inProgress;
  private @Nullable Runnable queuedFlush;
  private long failedAtMillis = Elapsed.LONG_AGO;
  private long begunAtMillis = Elapsed.LONG_AGO;
  private long storedAtMillis = Elapsed.LONG_AGO;

  /** The cost of a replay since the last snapshot, in batches, and that snapshot's size. */
  private long replayCost;

  private long snapshotBytes;

  /**
   * Creates the schedule of one term.
   *
   * @param serving whether the range still serves, so that a failed snapshot matters
   */
  SnapshotSchedule(
      int rangeId,
      ShardContext shard,
      RangeExecutors executors,
      StateReservation reservation,
      BooleanSupplier serving) {
    this.rangeId = rangeId;
    this.settings = shard.settings();
    this.clock = shard.environment().clock();
    this.loop = executors.loop();
    this.throttle = executors.snapshots();
    this.head = new HeadGauge(settings.headBytes(), reservation.memory());
    this.reservation = reservation;
    this.meters = shard.meters();
    this.serving = serving;
    this.disks = shard.disks();
    this.erasure = new ErasureSchedule(disks);
  }

  DiskShares shares() {
    return shares;
  }

  /** Resets the counts after a restore from a snapshot. */
  void restored(List<byte[]> chunks) {
    replayCost = 0;
    snapshotBytes = bytes(chunks);
  }

  void replayed(Position position, JournalEntry entry) {
    count(position, entry);
    erasure.replayed(entry);
  }

  /** Called when the range starts serving. */
  void serve(ServingResources range) {
    erasure.serve(range);
  }

  /** Parts that share one stored entry cost one read. */
  private void count(Position position, JournalEntry entry) {
    shares.count(position, entry);
    replayCost +=
        Math.max(
            position.part() == 0 ? BATCHES_PER_ENTRY : 0, entry.getBatches().getBatchesCount());
  }

  /** Counts an applied entry, and takes a snapshot if one is due. */
  void applied(ServingResources range, JournalEntry entry) {
    count(range.applied(), entry);
    appliedSinceCapture = true;
    erasure.applied(range, entry, clock.millis());
    if (entry.hasKeysDeleted()) {
      // It adds a whole namespace to the head, in a few bytes.
      head.invalidate();
    }
    head.update(range.engine(), entry.getSerializedSize(), snapshotBytes, clock.millis());
    takeIfDue(range);
  }

  /** Continues the work that must not wait for the next write. */
  void maintain(ServingResources range) {
    head.update(range.engine(), 0, snapshotBytes, clock.millis());
    erasure.advance(range, clock.millis(), inProgress);
    shares.retain(range.journal().record());
    replayIsSlow =
        appliedSinceCapture
            && replayWork(range.engine()) - capturedWork
                >= Math.max(snapshotBytes, MIN_REPLAY_READ_BYTES);
    // After an upgrade or a deletion, a full heap may admit no write that would cause a snapshot.
    rewriteIsDue =
        reservation.memory().isUnderPressure()
            && !range.applied().equals(Position.START)
            && range.engine().history().awaitsRewrite();
    if (mustQueue(range)) {
      takeIfDue(range);
    }
  }

  /** The cumulative bytes that a replay would read from history files, or evict. */
  private static long replayWork(RangeEngine engine) {
    return engine.history().eventIdRunHits() * REPLAY_BYTES_PER_RUN_HIT
        + engine.stats().evictedBytes();
  }

  /**
   * Whether a restore or a deletion of keys must wait for a flush, which this starts. It waits
   * earlier than writes do, so that it neither doubles the heads of all ranges nor causes
   * backpressure for other namespaces.
   */
  boolean holdsBulkWorkBack(ServingResources range) {
    if (head.needsFlush()) {
      takeIfDue(range);
    }
    return head.needsFlush();
  }

  /** Whether writes must wait for a flush. No entry is applied then, so this starts the flush. */
  boolean holdsWritesBack(ServingResources range) {
    if (head.isFull()) {
      takeIfDue(range);
      if (queuedFlush != null) {
        throttle.prioritize(queuedFlush);
      }
    }
    return head.isFull();
  }

  private void takeIfDue(ServingResources range) {
    if (inProgress) {
      // The queue may wait for memory that another shard of this process has freed since.
      throttle.advance();
      return;
    }
    if (!Elapsed.atLeast(RETRY_MILLIS, failedAtMillis, clock.millis())) {
      return;
    }
    if (mustQueue(range)) {
      inProgress = true;
      queuedFlush = () -> loop.execute(() -> flush(range));
      throttle.queue(queuedFlush);
    } else if (isDue(range.journal().bytesSinceSnapshot()) && throttle.take()) {
      inProgress = true;
      take(range);
    }
  }

  /** Whether the range needs a turn even if it applies no further entry. */
  private boolean mustQueue(ServingResources range) {
    return unflushed
        || head.needsFlush()
        || ((replayIsSlow || rewriteIsDue || reservation.isReplayTooLarge())
            && Elapsed.atLeast(MIN_INTERVAL_MILLIS, begunAtMillis, clock.millis()))
        || (erasure.needsSnapshot(range)
            && (Elapsed.atLeast(ERASURE_PAUSE_MILLIS, storedAtMillis, clock.millis())
                || (disks.get().isPresent() && range.journal().historyFiles().isEmpty())));
  }

  private void flush(ServingResources range) {
    queuedFlush = null;
    if (serving.getAsBoolean()) {
      take(range);
    } else {
      inProgress = false;
      throttle.pass();
    }
  }

  /** Takes a snapshot in the range's turn. */
  private void take(ServingResources range) {
    CompletableFuture<RangeCheckpoint> captured = new CompletableFuture<>();
    CompletableFuture<List<byte[]>> written =
        throttle.write(() -> {
          captured.complete(checkpoint(range));
          return captured.resultNow().cut();
        });
    store(range, captured.resultNow(), written);
  }

  private RangeCheckpoint checkpoint(ServingResources range) {
    RangeEngine engine = range.engine();
    RangeJournal journal = range.journal();
    // While flushes fail, the head must fill up, or frozen ones would pile up without a bound.
    if (!unflushed && head.isWorthFlushing()) {
      engine.history().freeze();
      head.frozen();
      unflushed = true;
    }
    RangeCheckpoint checkpoint =
        engine.history().checkpoint(journal.maxEntryBytes(), journal::createHistoryFile);
    if (erasure.needsPurge(range)) {
      checkpoint.purge();
    }
    return checkpoint;
  }

  private boolean isDue(long journalBytes) {
    long now = clock.millis();

    return journalBytes >= snapshotBytes
        && (journalBytes >= settings.snapshotBytes()
            || (Elapsed.atLeast(MIN_INTERVAL_MILLIS, begunAtMillis, now)
                && replayCost / BATCHES_PER_ENTRY >= settings.snapshotEntries()));
  }

  /** Stores the serialized snapshot while the loop keeps applying entries. */
  private void store(
      ServingResources range, RangeCheckpoint checkpoint, CompletableFuture<List<byte[]>> written) {
    Position position = range.applied();
    boolean erases = erasure.needsSnapshot(range);
    boolean erasurePending = erasure.isPendingAfterSnapshot(range);
    replayCost = 0;
    capturedWork = replayWork(range.engine());
    appliedSinceCapture = false;
    replayIsSlow = false;
    rewriteIsDue = false;
    begunAtMillis = clock.millis();
    CompletableFuture<Void> outcomes = range.journalOutcomes();
    Timer.Sample started = meters.begin();
    written
        .thenComposeAsync(
            chunks -> {
              // The files are durable, and only a later snapshot of this range can delete them.
              checkpoint.install();
              unflushed = false;
              boolean incomplete = erases && checkpoint.skippedFiles();
              if (incomplete) {
                erasure.schedule(clock.millis());
              }

              SnapshotFootprint footprint =
                  new SnapshotFootprint(
                      checkpoint.files(),
                      reservation.snapshotted(range.engine(), clock.millis()),
                      erasurePending || incomplete,
                      range.engine().history().filterRegions());
              return throttle
                  .store(
                      chunks,
                      all ->
                          outcomes.thenCompose(
                              durable -> storeIfItFits(range, position, all, footprint)))
                  .thenApply(stored -> bytes(chunks));
            },
            loop)
        .whenComplete((bytes, failure) -> throttle.finish())
        // A task of the loop, because the future would swallow a failure of the next snapshot.
        .whenComplete((bytes, failure) ->
            loop.execute(() -> {
              inProgress = false;
              meters.snapshotted(started, failure == null);
              if (failure == null) {
                snapshotBytes = bytes;
                storedAtMillis = clock.millis();
                erasure.snapshotStored(erases);
                if (mustQueue(range)) {
                  takeIfDue(range);
                }
              }
              // A failure after a release or loss does not matter.
              if (failure != null && serving.getAsBoolean()) {
                failedAtMillis = clock.millis();
                range.journal().discardPending(range.engine().history().files());
                log.warn("range {}: cannot store the snapshot; retrying later", rangeId, failure);
              }
            }));
  }

  private CompletableFuture<Void> storeIfItFits(
      ServingResources range, Position position, List<byte[]> chunks, SnapshotFootprint footprint) {
    DiskShortage shortage = disks.get().orElse(null);
    if (shortage == null) {
      return range.journal().snapshot(position, chunks, footprint);
    }
    long bytes = bytes(chunks);
    if (!shortage.room().claim(rangeId, bytes, footprint.erasurePending(), shortage.space())) {
      throw shortage.error();
    }
    return CompletableFuture.completedFuture(range.journal())
        .thenCompose(journal -> journal.snapshot(position, chunks, footprint))
        .whenComplete((stored, failure) -> shortage.room().release(bytes));
  }

  private static long bytes(List<byte[]> chunks) {
    return chunks.stream().mapToLong(chunk -> chunk.length).sum();
  }
}
