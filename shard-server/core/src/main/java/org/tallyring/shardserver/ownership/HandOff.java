package org.tallyring.shardserver.ownership;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.HandOffRequests;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.transport.call.Tasks;

/**
 * Moves one range from its current owner to this shard.
 *
 * <p>This shard follows the journal until it has nearly caught up, then requests the range. The
 * owner stops admitting writes, finishes those in flight and closes the journal. Only the tail
 * remains to replay, so producers pause briefly.
 *
 * <p><b>Safety does not depend on the owner's response.</b> Every takeover uses the next epoch and
 * fencing, which recovers all acknowledged writes. If the owner dies or does not respond, the
 * takeover continues from the replayed state. Until the request is sent, this shard can stop
 * without affecting the range.
 *
 * <p>Confined to the range's loop, except where noted.
 */
final class HandOff {

  private static final Logger log = LoggerFactory.getLogger(HandOff.class);

  /** This many entries replay in about the time of one append. */
  private static final long NEARLY_CAUGHT_UP_ENTRIES = 32;

  private static final long RETRY_MILLIS = 100;

  /** After this many requests without a response, the range is taken without a hand-off. */
  private static final int MAX_FAILED_REQUESTS = 3;

  private final RangeHandle range;
  private final HandOffRequests requests;
  private final Executor loop;
  private final ScheduledExecutorService scheduler;
  private final ShardMeters meters;
  private final BiFunction<HandOff, Optional<HandOffResult>, CompletableFuture<Void>> taking;

  private String owner;
  private long epoch;
  private CompletableFuture<Void> prepared = CompletableFuture.completedFuture(null);
  private boolean replaying;
  private boolean ownerGone;
  private int failedRequests;

  /**
   * Creates a hand-off that is idle until {@link #begin}.
   *
   * @param range follows the journal
   * @param owner the shard that serves the range
   * @param epoch the owner's epoch
   * @param taking takes over the range, on the loop; completes when it is served or no longer
   *     wanted
   */
  HandOff(
      RangeHandle range,
      String owner,
      long epoch,
      HandOffRequests requests,
      Executor loop,
      ScheduledExecutorService scheduler,
      ShardMeters meters,
      BiFunction<HandOff, Optional<HandOffResult>, CompletableFuture<Void>> taking) {
    this.range = range;
    this.owner = owner;
    this.epoch = epoch;
    this.requests = requests;
    this.loop = loop;
    this.scheduler = scheduler;
    this.meters = meters;
    this.taking = taking;
  }

  RangeHandle range() {
    return range;
  }

  /** Starts the hand-off. Call once, from any thread. */
  void begin() {
    loop.execute(() -> {
      requests.expect(owner);
      prepared = range.term().prepare();
      advance();
    });
  }

  /** Updates the range's current owner. Callable from any thread. */
  void ownerIs(String currentOwner, long currentEpoch) {
    loop.execute(() -> {
      owner = currentOwner;
      epoch = currentEpoch;
    });
  }

  /**
   * Takes over without a request, because the range has no serving owner. Callable from any thread.
   */
  void ownerIsGone() {
    loop.execute(() -> {
      ownerGone = true;
      if (!isOver() && !replaying) {
        log.info("range {}: {} left the cluster before the hand-off", range.rangeId(), owner);
        take(Optional.empty());
      }
    });
  }

  private boolean isOver() {
    return range.state() != RangeState.FOLLOWING;
  }

  private void advance() {
    if (isOver() || replaying) {
      return;
    }
    replaying = true;
    range
        .term()
        .advance()
        .whenCompleteAsync(
            Tasks.guarded(
                (entries, failure) -> {
                  replaying = false;
                  if (isOver()) {
                    return;
                  }
                  if (failure != null) {
                    range.term().lost(failure);
                  } else if (ownerGone) {
                    take(Optional.empty());
                  } else if (entries > NEARLY_CAUGHT_UP_ENTRIES) {
                    advance();
                  } else {
                    whenPrepared(this::requestHandOff);
                  }
                },
                range.term()::lost),
            loop);
  }

  private void whenPrepared(Runnable next) {
    prepared.whenCompleteAsync(
        Tasks.guarded(
            (done, failure) -> {
              if (isOver()) {
                return;
              }
              if (failure != null) {
                range.term().lost(failure);
              } else {
                next.run();
              }
            },
            range.term()::lost),
        loop);
  }

  private void requestHandOff() {
    long requestedEpoch = epoch;
    requests
        .handOff(owner, range.rangeId(), requestedEpoch)
        .whenCompleteAsync(
            Tasks.guarded(
                (handedOff, failure) -> {
                  if (isOver()) {
                    return;
                  }
                  if (failure == null) {
                    take(handedOff);
                  } else if (ownerGone) {
                    take(Optional.empty());
                  } else if (Errors.unwrap(failure) instanceof HandOffRefusedException refused) {
                    log.debug("range {}: {}", range.rangeId(), refused.getMessage());
                    retryLater();
                  } else if (++failedRequests < MAX_FAILED_REQUESTS) {
                    retryLater();
                  } else {
                    log.warn(
                        "range {}: {} did not respond; taking over without a hand-off: {}",
                        range.rangeId(),
                        owner,
                        Errors.unwrap(failure).toString());
                    take(Optional.empty());
                  }
                },
                range.term()::lost),
            loop);
  }

  private void retryLater() {
    scheduler.schedule(() -> loop.execute(this::advance), RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void take(Optional<HandOffResult> handedOff) {
    String from = owner;
    long respondedNanos = meters.nanos();
    taking
        .apply(this, handedOff)
        .thenRun(() -> {
          if (range.state() == RangeState.SERVING && handedOff.isPresent()) {
            log.info(
                "range {}: handed off by {}, unavailable for {} ms",
                range.rangeId(),
                from,
                meters.handedOff(handedOff.get().stoppedMillis(), respondedNanos));
          }
        });
  }
}
