package org.tallyring.shardserver.ownership;

import com.google.common.collect.Comparators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.ownership.RangeReplay.ReplayException;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.ownership.term.CapturedNamespace;
import org.tallyring.shardserver.ownership.term.CapturedRange;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/**
 * Verifies and inspects the journals of this shard's ranges while they serve. Verifies one range at
 * a time, because the second engine takes as much memory as the range. Thread-safe.
 */
public final class RangeAudit {

  private static final Logger log = LoggerFactory.getLogger(RangeAudit.class);

  /** Verification is retried because it fails briefly after the journal rolls. */
  private static final int ATTEMPTS = 5;

  private static final long RETRY_MILLIS = 200;

  private final RangeJournals journals;
  private final Executor executor;
  private final ScheduledExecutorService scheduler;
  private final ShardMeters meters;
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

  /**
   * Creates an idle auditor.
   *
   * @param executor applies entries and compares states; must not be a range's loop
   * @param scheduler runs retries
   */
  public RangeAudit(
      RangeJournals journals,
      Executor executor,
      ScheduledExecutorService scheduler,
      ShardMeters meters) {
    this.journals = journals;
    this.executor = executor;
    this.scheduler = scheduler;
    this.meters = meters;
  }

  /**
   * Compares a range's live state and stored snapshots with a replay of its journal, after earlier
   * verifications have finished. Null if the range is not serving. Fails if stored data cannot be
   * read.
   */
  public synchronized CompletableFuture<@Nullable RangeVerification> verify(RangeHandle range) {
    CompletableFuture<@Nullable RangeVerification> verified =
        last.handle((before, failure) -> range)
            .thenCompose(turn -> attempt(turn, 1))
            .whenComplete((result, failure) -> {
              if (result != null && result.mismatchCount() > 0) {
                meters.mismatches(result.mismatchCount());
                log.error(
                    "range {}: {} mismatches between its state and its journal",
                    range.rangeId(),
                    result.mismatchCount());
              }
            });
    last = verified;
    return verified;
  }

  private CompletableFuture<@Nullable RangeVerification> attempt(RangeHandle range, int number) {
    return replay(range)
        .exceptionallyCompose(failure -> {
          boolean retryable = !(Errors.unwrap(failure) instanceof ReplayException);
          if (!retryable || number == ATTEMPTS || range.state() != RangeState.SERVING) {
            return CompletableFuture.failedFuture(Errors.unwrap(failure));
          }
          log.info("range {}: retrying the verification: {}", range.rangeId(), failure.toString());
          CompletableFuture<Void> pause = new CompletableFuture<>();
          Runnable resume = () -> pause.complete(null);
          scheduler.schedule(resume, RETRY_MILLIS, TimeUnit.MILLISECONDS);
          return pause.thenCompose(waited -> attempt(range, number + 1));
        });
  }

  private CompletableFuture<@Nullable RangeVerification> replay(RangeHandle range) {
    RangeJournal.Pin pin = range.pin();
    if (pin == null) {
      return CompletableFuture.completedFuture(null);
    }
    // Open the journal first: a state with no applied entries is positioned at its newest snapshot.
    return journals
        .stored(range.rangeId())
        .thenCompose(stored ->
            range
                .capture()
                .thenCompose(captured -> replay(range, stored, captured))
                .whenComplete((done, failure) -> stored.close()))
        .whenComplete((done, failure) -> pin.close());
  }

  private CompletableFuture<@Nullable RangeVerification> replay(
      RangeHandle range, StoredJournal stored, @Nullable CapturedRange captured) {
    return captured == null
        ? CompletableFuture.completedFuture(null)
        : new RangeReplay(range.rangeId(), stored, captured, journals.history(), executor)
            .run()
            .thenApply(done -> done);
  }

  /** The journal of a range up to its last applied entry; null if the range is not serving. */
  public CompletableFuture<@Nullable AppliedJournal> journal(RangeHandle range) {
    // Read the position first, so that the range's record includes its segment.
    return range
        .applied()
        .thenCompose(applied ->
            applied == null
                ? CompletableFuture.completedFuture(null)
                : journals.stored(range.rangeId()).thenApply(stored -> upTo(applied, stored)));
  }

  /**
   * The last entry that a captured namespace includes, or the first header of an empty journal.
   * Null if the capture must be retried.
   */
  public CompletableFuture<@Nullable Position> reached(
      RangeHandle range, CapturedNamespace captured) {
    if (!captured.upTo().equals(Position.START)) {
      return CompletableFuture.completedFuture(captured.upTo());
    }
    // The state was that of the newest snapshot, which only a later entry can replace.
    return journals
        .stored(range.rangeId())
        .thenCompose(stored -> {
          try (stored) {
            Position newest =
                Comparators.max(CapturedRange.reached(Position.START, stored), new Position(1, 0));
            return range.applied().thenApply(end -> ifStillIdle(end, captured.epoch(), newest));
          }
        });
  }

  private static @Nullable Position ifStillIdle(
      AppliedJournal.@Nullable End end, long epoch, Position position) {
    return end != null && end.epoch() == epoch && end.applied().equals(Position.START)
        ? position
        : null;
  }

  private static @Nullable AppliedJournal upTo(AppliedJournal.End applied, StoredJournal stored) {
    return new AppliedJournal(stored, applied);
  }
}
