package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.Timer;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.Checkpoint;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.SnapshotFootprint;
import org.tallyring.shardserver.ownership.memory.StateMemory;
import org.tallyring.topology.window.Elapsed;

/**
 * When a range's snapshots are taken, and taking them: cut on the range's loop, written down and
 * stored beside it, one at a time and when it is the range's turn. Belongs to the loop.
 *
 * <p>A snapshot is due when a replay would read many bytes, or many entries: at rest entries are
 * small, and it is their number that a start would wait for. Either only when they are worth the
 * bytes of a snapshot: so a large state is not written over and over, and no more is ever written
 * of snapshots than of the journal, while a start reads at most twice the state. And the second not
 * again and again where entries are many and producers and readers need the cores: then a start has
 * the entries of a quarter of a minute more to go through, or the bytes that are a reason alone.
 *
 * <p>A snapshot is also due when the head has reached its limit, since a flush is part of one, and
 * after keys were deleted, since it rewrites the files that have their counts. {@link
 * ErasureSchedule} requests two more.
 */
final class SnapshotSchedule {

  private static final Logger log = LoggerFactory.getLogger(SnapshotSchedule.class);

  /** How long after one that failed the next snapshot is tried. */
  private static final long RETRY_MILLIS = 10_000;

  /** How long after a snapshot the number of entries is no reason for the next. */
  private static final long BY_NUMBER_EVERY_MILLIS = 15_000;

  /**
   * A snapshot deletes the files that the one before it replaced, and queries may still read them.
   */
  private static final long ERASURE_PAUSE_MILLIS = 30_000;

  private final int rangeId;
  private final RangeSettings settings;
  private final InstantSource clock;
  private final Executor loop;
  private final SnapshotThrottle turns;
  private final ShardMeters meters;
  private final BooleanSupplier serving;
  private final HeadGauge head;
  private final ErasureSchedule erasure = new ErasureSchedule();

  /** Whether a frozen head is still on the heap, because its flush has not ended or has failed. */
  private boolean unflushed;

  /** What {@link RangeEngine#deletions} was at the last cut. */
  private long deletions;

  private boolean underWay;
  private @Nullable Runnable queuedFlush;
  private long failedAtMillis = Elapsed.LONG_AGO;
  private long begunAtMillis = Elapsed.LONG_AGO;
  private long storedAtMillis = Elapsed.LONG_AGO;

  /** Entries that a replay would have to go through, and the bytes of the snapshot before them. */
  private long entries;

  private long snapshotBytes;

  /**
   * Nothing is stored yet.
   *
   * @param turns when it may be written, and what by
   * @param serving whether a snapshot that is not stored will be missed
   */
  SnapshotSchedule(
      int rangeId,
      RangeSettings settings,
      InstantSource clock,
      Executor loop,
      SnapshotThrottle turns,
      StateMemory memory,
      ShardMeters meters,
      BooleanSupplier serving) {
    this.rangeId = rangeId;
    this.settings = settings;
    this.clock = clock;
    this.loop = loop;
    this.turns = turns;
    this.head = new HeadGauge(settings.headBytes(), memory);
    this.meters = meters;
    this.serving = serving;
  }

  /** The range's state was restored from a snapshot. */
  void restored(List<byte[]> chunks) {
    entries = 0;
    snapshotBytes = bytes(chunks);
  }

  /** An entry was replayed. */
  void replayed(Position position, JournalEntry entry) {
    count(position);
    erasure.replayed(entry);
  }

  /** The range begins to serve. */
  void serve(ServedRange range) {
    erasure.serve(range);
  }

  /** What is joined in one entry costs a replay as much as one. */
  private void count(Position position) {
    entries += position.part() == 0 ? 1 : 0;
  }

  /** An entry was applied; takes a snapshot if one is due. */
  void applied(ServedRange range, JournalEntry entry) {
    count(range.applied());
    erasure.applied(range, entry, clock.millis());
    head.update(range.engine(), entry.getSerializedSize(), snapshotBytes, clock.millis());
    takeIfDue(range);
  }

  /** Continues the work that must not wait for the next write. */
  void maintain(ServedRange range) {
    erasure.advance(range, clock.millis());
    if (mustQueue(range)) {
      takeIfDue(range);
    }
  }

  /**
   * Whether a restore must wait for a flush, which this starts. It waits earlier than writes do, so
   * that it neither doubles the heads of all ranges nor causes backpressure for other namespaces.
   */
  boolean holdsRestoreBack(ServedRange range) {
    if (head.needsFlush()) {
      takeIfDue(range);
    }
    return head.needsFlush();
  }

  /** Whether writes must wait for a flush. No entry is applied then, so this starts the flush. */
  boolean holdsWritesBack(ServedRange range) {
    if (head.isFull()) {
      takeIfDue(range);
      if (queuedFlush != null) {
        turns.prioritize(queuedFlush);
      }
    }
    return head.isFull();
  }

  private void takeIfDue(ServedRange range) {
    if (underWay) {
      // The queue may wait for memory that another shard of this process has freed since.
      turns.advance();
      return;
    }
    if (!Elapsed.atLeast(RETRY_MILLIS, failedAtMillis, clock.millis())) {
      return;
    }
    if (mustQueue(range)) {
      underWay = true;
      queuedFlush = () -> loop.execute(() -> flush(range));
      turns.queue(queuedFlush);
    } else if ((isDue(range.journal().bytesSinceSnapshot()) || followsDeletion(range))
        && turns.take()) {
      underWay = true;
      take(range);
    }
  }

  /** Whether the range needs a turn even if it applies no further entry. */
  private boolean mustQueue(ServedRange range) {
    return unflushed
        || head.needsFlush()
        || (erasure.needsSnapshot(range)
            && Elapsed.atLeast(ERASURE_PAUSE_MILLIS, storedAtMillis, clock.millis()));
  }

  private void flush(ServedRange range) {
    queuedFlush = null;
    if (serving.getAsBoolean()) {
      take(range);
    } else {
      underWay = false;
      turns.pass();
    }
  }

  /** Takes a snapshot in the range's turn. */
  private void take(ServedRange range) {
    CompletableFuture<Checkpoint> cut = new CompletableFuture<>();
    CompletableFuture<List<byte[]>> written =
        turns.write(
            () -> {
              cut.complete(checkpoint(range));
              return cut.join().cut();
            });
    store(range, cut.join(), written);
  }

  private Checkpoint checkpoint(ServedRange range) {
    RangeEngine engine = range.engine();
    RangeJournal journal = range.journal();
    // While flushes fail, the head must fill up, or frozen ones would pile up without a bound.
    if (!unflushed && head.isWorthFlushing()) {
      engine.history().freeze();
      head.frozen();
      unflushed = true;
    }
    Checkpoint checkpoint =
        engine.history().checkpoint(journal.maxEntryBytes(), journal::createHistoryFile);
    if (erasure.needsSnapshot(range)) {
      checkpoint.purge();
    }
    return checkpoint;
  }

  private boolean followsDeletion(ServedRange range) {
    return range.engine().deletions() != deletions
        && Elapsed.atLeast(BY_NUMBER_EVERY_MILLIS, begunAtMillis, clock.millis());
  }

  private boolean isDue(long journalBytes) {
    long now = clock.millis();

    return journalBytes >= snapshotBytes
        && (journalBytes >= settings.snapshotBytes()
            || (Elapsed.atLeast(BY_NUMBER_EVERY_MILLIS, begunAtMillis, now)
                && entries >= settings.snapshotEntries()));
  }

  /** Stores what is written beside the loop, which goes on with the next entries meanwhile. */
  private void store(
      ServedRange range, Checkpoint checkpoint, CompletableFuture<List<byte[]>> written) {
    Position position = range.applied();
    boolean erases = erasure.needsSnapshot(range);
    boolean erasurePending = erasure.isPendingAfterSnapshot(range);
    entries = 0;
    deletions = range.engine().deletions();
    begunAtMillis = clock.millis();
    Timer.Sample begun = meters.begin();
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
                      range.engine().size().bytes(),
                      erasurePending || incomplete);
              return turns
                  .store(chunks, all -> range.journal().snapshot(position, all, footprint))
                  .thenApply(stored -> bytes(chunks));
            },
            loop)
        .whenCompleteAsync(
            (bytes, failure) -> {
              underWay = false;
              meters.snapshotted(begun, failure == null);
              if (failure == null) {
                snapshotBytes = bytes;
                storedAtMillis = clock.millis();
                if (erases) {
                  erasure.snapshotStored();
                }
                if (mustQueue(range)) {
                  takeIfDue(range);
                }
              }
              // One that a release or a loss overtakes is not missed.
              if (failure != null && serving.getAsBoolean()) {
                failedAtMillis = clock.millis();
                range.journal().discardPending(range.engine().history().files());
                log.warn("range {}: cannot store the snapshot; retrying later", rangeId, failure);
              }
            },
            loop);
  }

  private static long bytes(List<byte[]> chunks) {
    return chunks.stream().mapToLong(chunk -> chunk.length).sum();
  }
}
