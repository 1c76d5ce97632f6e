package org.tallyring.shardserver.ownership.term;

import com.google.common.collect.Streams;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.intake.PendingOutcomes;
import org.tallyring.shardserver.ownership.intake.ReadLease;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.shardserver.ownership.term.RecoveryTimes.Milestone;
import org.tallyring.shardserver.ownership.term.RecoveryTimes.Work;

/**
 * Opens a range's journal and rebuilds its engine off the loop, which keeps serving other ranges.
 * The engine is not shared until {@link Opened} publishes it.
 */
final class RangeOpening {

  /**
   * A range that can be served.
   *
   * @param applied the last entry whose effect is in the engine
   */
  record Opened(
      RangeEngine engine, RangeJournal journal, Position applied, PendingOutcomes outcomes) {}

  private static final Logger log = LoggerFactory.getLogger(RangeOpening.class);

  /** A faster takeover logs its phases only at debug level. */
  private static final long SLOW_MILLIS = 1_000;

  /** BookKeeper's client can lose a response. The range is then opened without its standby. */
  private static final Duration LAST_READ_TIMEOUT = Duration.ofSeconds(5);

  private final int rangeId;
  private final String shardId;
  private final Environment environment;
  private final Executor replayer;
  private final StateReservation reservation;
  private final SnapshotSchedule snapshots;
  private final ReadLeases leases;

  /** The epoch whose lease no other shard can hold. No shard has owned a range at epoch 0. */
  private volatile long surrenderedEpoch;

  /** The lease under which this shard serves the previous term's state meanwhile. */
  private volatile @Nullable ReadLease ownLease;

  private volatile long knownEpoch = Long.MAX_VALUE;
  private @Nullable JournalFollower follower;

  /** The last read of the followed journal. A takeover can arrive during a standby's read. */
  private CompletableFuture<?> lastRead = CompletableFuture.completedFuture(null);

  private volatile RecoveryTimes times;
  private final AtomicLong replayedBytes = new AtomicLong();
  private RangeEngine engine;
  private Position applied = Position.START;
  private PendingOutcomes outcomes = new PendingOutcomes();

  /**
   * Creates an opening that has read nothing yet.
   *
   * @param replayer rebuilds the engine
   * @param reservation tracks the state's memory
   * @param snapshots tracks the length of the replay
   */
  RangeOpening(
      int rangeId,
      ShardContext shard,
      Executor replayer,
      StateReservation reservation,
      SnapshotSchedule snapshots) {
    this.rangeId = rangeId;
    this.shardId = shard.id();
    this.environment = shard.environment();
    this.replayer = replayer;
    this.reservation = reservation;
    this.snapshots = snapshots;
    this.leases = shard.leases();
    this.surrenderedEpoch = leases.endedEpoch(rangeId);
    this.engine = new RangeEngine(rangeId, HistoryFiles.NONE, StorageFormat.INITIAL);
    this.times = new RecoveryTimes(environment::nanos);
  }

  /** See {@link JournalReplay#knownEpoch}. */
  void setKnownEpoch(long epoch) {
    knownEpoch = epoch;
  }

  /** Opens the journal, fencing any current owner. */
  CompletableFuture<Opened> open(RangeJournals journals, List<JournalEntry> discards) {
    return opened(
        withInitialRanking(
            journals.open(rangeId, shardId, new Rebuild(journals.history(), discards), replayer)));
  }

  /** Starts reading the journal while its owner still writes. An alternative to {@link #open}. */
  void follow(RangeJournals journals) {
    follower =
        journals.follow(rangeId, shardId, new Rebuild(journals.history(), List.of()), replayer);
  }

  /** Replays the owner's new entries, and completes with their number. */
  CompletableFuture<Long> advance() {
    return afterLastRead(() -> withInitialRanking(followed().advance()));
  }

  /** Like {@link #advance}, but completes with the size of the new entries. */
  CompletableFuture<Long> poll() {
    long before = replayedBytes.get();
    return advance().thenApply(entries -> replayedBytes.get() - before);
  }

  /** See {@link RecoveryTimes#historyMillis}. A takeover resets it. */
  long historyMillis() {
    return times.historyMillis();
  }

  /** Loads the event id filters after an advance. Completes with the mapped ones, by file. */
  CompletableFuture<Map<Long, ByteBuffer>> loadFilters() {
    return afterLastRead(
        () -> CompletableFuture.supplyAsync(() -> engine.history().loadFilters(), replayer));
  }

  /** Fails if the last read fails or does not end in time, because the state is then unknown. */
  private synchronized <T> CompletableFuture<T> afterLastRead(Supplier<CompletableFuture<T>> read) {
    CompletableFuture<T> result =
        environment.orTimeout(lastRead.copy(), LAST_READ_TIMEOUT).thenCompose(done -> read.get());
    lastRead = result;
    return result;
  }

  /** Does the slow part of the takeover in advance. */
  CompletableFuture<Void> prepare() {
    return followed().prepare();
  }

  /** Takes over the followed journal, as {@link #open} does. */
  CompletableFuture<Opened> take() {
    return takeAfterLastRead(followed()::take);
  }

  /** Takes the followed journal again, while this shard serves reads under the given lease. */
  CompletableFuture<Opened> retake(ReadLease lease) {
    ownLease = lease;
    return takeHandedOff(lease.epoch());
  }

  /** Takes over the followed journal after the owner of an epoch has stopped serving it. */
  CompletableFuture<Opened> takeHandedOff(long epoch) {
    surrenderedEpoch = epoch;
    return takeAfterLastRead(followed()::takeHandedOff);
  }

  private CompletableFuture<Opened> takeAfterLastRead(
      Supplier<CompletableFuture<RangeJournal>> take) {
    times = new RecoveryTimes(environment::nanos);
    return opened(afterLastRead(take));
  }

  /** Stops following, and discards what was prepared. */
  void stop() {
    followed().stop();
  }

  private JournalFollower followed() {
    return Objects.requireNonNull(follower, "follower");
  }

  private CompletableFuture<Opened> opened(CompletableFuture<RangeJournal> journal) {
    return journal.thenApply(open -> {
      if (!open.historyFiles().containsAll(engine.history().files())) {
        // The next attempt starts from the newest snapshot, and recovers an unclosed journal.
        var _ = open.close();
        throw new IllegalStateException(
            "range "
                + rangeId
                + ": the owner deleted history files while this shard was catching up");
      }
      long millis = times.elapsedMillis();
      log.atLevel(millis >= SLOW_MILLIS && open.epoch() > 1 ? Level.INFO : Level.DEBUG)
          .log("range {}: recovered in {} ms: {}", rangeId, millis, times);
      return new Opened(engine, open, applied, outcomes);
    });
  }

  /** Computes the first ranking off the loop, so that it does not delay other ranges. */
  private <T> CompletableFuture<T> withInitialRanking(CompletableFuture<T> rebuilt) {
    return rebuilt.thenApplyAsync(
        result -> {
          RangeQueries.prepare(engine, environment.clock());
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
      engine = new RangeEngine(rangeId, files, StorageFormat.INITIAL);
    }

    @Override
    public long knownEpoch() {
      return knownEpoch;
    }

    @Override
    public void claimed(long epoch) {
      times.reach(Milestone.CLAIMED);
      ReadLease lease = ownLease;
      if (lease != null) {
        lease.claimed(epoch);
      }
    }

    @Override
    public CompletableFuture<Void> fenced(long epoch) {
      times.reach(Milestone.FENCED);
      return epoch == surrenderedEpoch + 1
          ? CompletableFuture.completedFuture(null)
          : leases.awaitExpiry();
    }

    @Override
    public void restore(List<byte[]> chunks) {
      engine = RangeEngine.restore(rangeId, chunks, files);
      discards.forEach(engine::apply);
      outcomes = new PendingOutcomes();
      snapshots.restored(chunks);
      reservation.measure(engine, environment.clock().millis());
      times.reach(Milestone.RESTORED);
      if (follower != null) {
        // Otherwise the first writes after a hand-off would wait for them.
        prefetch(Work.FILTERS, engine.history()::loadFilters);
      }
    }

    @Override
    public void replay(Position position, byte[] entry) {
      replay(List.of(new StoredEntry(position, entry)));
    }

    @Override
    public void replay(List<StoredEntry> entries) {
      List<JournalEntry> parsed = entries.stream().map(this::parse).toList();
      int start = 0;
      for (int end = 1; end <= parsed.size(); end++) {
        if (end == parsed.size() || !parsed.get(end - 1).hasBatches()) {
          replay(entries.subList(start, end), parsed.subList(start, end));
          start = end;
        }
      }
      times.replayed(entries.size());
    }

    private void replay(List<StoredEntry> stored, List<JournalEntry> parsed) {
      List<EventIdLookup> lookups = engine.history().lookAhead(parsed);
      if (!lookups.isEmpty()
          && prefetch(Work.FILTERS, () -> lookups.forEach(EventIdLookup::loadFilters))) {
        prefetch(Work.LOOKUPS, () -> EventIdLookup.runAll(lookups));
      }
      times.time(
          Work.APPLY, () -> Streams.forEachPair(stored.stream(), parsed.stream(), this::apply));
    }

    /** Returns false if a file is unreadable. Apply may not need it, and reports it if it does. */
    private boolean prefetch(Work work, Runnable reads) {
      try {
        times.time(work, reads);
        return true;
      } catch (HistoryException e) {
        log.debug("range {}: cannot read event ids ahead of the replay", rangeId, e);
        engine.history().discardLookups();
        return false;
      }
    }

    private void apply(StoredEntry stored, JournalEntry entry) {
      engine.apply(entry);
      applied = stored.position();
      outcomes.applied(applied, entry, engine);
      replayedBytes.addAndGet(stored.bytes().length);
      snapshots.replayed(applied, entry);
      reservation.replayed(engine, entry, environment.clock().millis());
    }

    private JournalEntry parse(StoredEntry entry) {
      try {
        return JournalEntry.parseFrom(entry.bytes());
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(
            "journal of range " + rangeId + " at " + entry.position() + ": malformed entry", e);
      }
    }
  }
}
