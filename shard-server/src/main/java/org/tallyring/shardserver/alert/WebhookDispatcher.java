package org.tallyring.shardserver.alert;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.alert.WebhookSender.DeliveryException;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.event.NextAlert;
import org.tallyring.shardserver.ownership.term.EventSource;

/**
 * Delivers one range's events to one webhook in order: an event is sent once the previous one was
 * accepted or abandoned. Delivery is at least once. Progress is saved with a delay, so the next
 * owner may resend messages, with the same ids.
 *
 * <p>Events wait in the range, which bounds their memory. Each attempt reads its event again, so
 * the key of an erased event is not sent.
 *
 * <p>Confined to one serial executor.
 */
final class WebhookDispatcher {

  /** An older message is abandoned after its next failure. */
  static final Duration MAX_AGE = Duration.ofHours(24);

  private static final long INITIAL_BACKOFF_MILLIS = 1_000;
  private static final long MAX_BACKOFF_MILLIS = 300_000;

  /** Retry interval for reading from a range that is not serving. */
  static final long READ_RETRY_MILLIS = 1_000;

  private final WebhookTarget target;
  private final ClusterIdentity cluster;
  private final EventSource source;
  private final WebhookSender sender;
  private final ScheduledExecutorService executor;
  private final ShardClock clock;
  private final DeliveryMeters meters;
  private final Runnable save;
  private final Random random = new Random();
  private WebhookDelivery.Builder progress;
  private int backlog;

  /** Whether a read or a message is in flight. Either moves the progress, so they never overlap. */
  private boolean busy;

  private boolean backingOff;

  /** Whether the range may have events that were not read yet. */
  private boolean mayHaveUnread;

  private int attempts;
  private boolean stopped;

  /**
   * Sends nothing before {@link #read}.
   *
   * @param progress the stored progress
   * @param save schedules a write of {@link #progress}
   */
  WebhookDispatcher(
      WebhookTarget target,
      ClusterIdentity cluster,
      EventSource source,
      WebhookSender sender,
      WebhookDelivery progress,
      Runnable save,
      ScheduledExecutorService executor,
      ShardClock clock,
      DeliveryMeters meters) {
    this.target = target;
    this.cluster = cluster;
    this.source = source;
    this.sender = sender;
    this.progress = progress.toBuilder();
    this.save = save;
    this.executor = executor;
    this.clock = clock;
    this.meters = meters;
  }

  WebhookDelivery progress() {
    return progress.build();
  }

  /** The number of waiting messages at the last read. */
  int backlog() {
    return backlog;
  }

  /** Whether only a new event can give it work. */
  boolean isIdle() {
    return backlog == 0 && !busy && !backingOff && !mayHaveUnread;
  }

  /** Stops sending. One message may still be in flight. */
  void stop() {
    stopped = true;
  }

  private void abandon(long events) {
    if (events > 0) {
      progress.setGivenUp(progress.getGivenUp() + events);
      meters.abandoned(events);
      save.run();
    }
  }

  /** Reads and sends the namespace's new events. */
  void read() {
    if (busy || stopped) {
      mayHaveUnread = true;
      return;
    }
    busy = true;
    mayHaveUnread = false;
    WebhookDelivery position = progress.build();
    source
        .readAlerts(reads -> reads.nextAlert(target.namespace(), webhook(reads), position))
        .whenComplete((next, failure) -> executor.execute(() -> onRead(next)));
  }

  /** A webhook that was created while a clock was ahead would otherwise wait for that time. */
  private Webhook webhook(EngineReads reads) {
    Webhook webhook = target.webhook();
    return webhook.getSinceMillis() > clock.millis() + ShardClock.TOLERATED_MILLIS
        ? webhook.toBuilder().setSinceMillis(reads.returnedToMillis()).build()
        : webhook;
  }

  private void onRead(@Nullable NextAlert next) {
    busy = false;
    if (stopped) {
      return;
    }
    if (next == null) {
      mayHaveUnread = true;
      executor.schedule(this::read, READ_RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    if (next.progress().getOrdinal() != progress.getOrdinal()
        || next.progress().getFirstNumber() != progress.getFirstNumber()) {
      save.run();
    }
    progress = next.progress().toBuilder();
    backlog = next.backlog();
    abandon(next.lost());
    Event event = next.event();
    if (event == null && !progress.getFailure().isEmpty() && !isGone()) {
      // The failed message is no longer retained. A suspended webhook may have counted it earlier.
      abandon(next.lost() == 0 && !progress.hasGoneRevision() ? 1 : 0);
      clearFailure();
    }
    Duration pause = sender.pauseOf(target);
    if (event != null && !backingOff && !isGone() && !pause.isZero()) {
      if (progress.getFailure().isEmpty()) {
        progress.setFailure("paused by Retry-After").setFailingSinceMillis(clock.millis());
        save.run();
      }
      // The jitter lets the first range find out whether the receiver still limits the rate.
      backingOff = true;
      long delay = pause.toMillis() + 1 + random.nextLong(INITIAL_BACKOFF_MILLIS);
      var _ = executor.schedule(this::retry, delay, TimeUnit.MILLISECONDS);
    }
    if (event != null && !backingOff && !isGone()) {
      send(event);
    } else if (mayHaveUnread) {
      read();
    }
  }

  private void send(Event event) {
    busy = true;
    // In a future, so that an exception is a failed attempt like any other.
    CompletableFuture.completedFuture(event)
        .thenCompose(
            same -> sender.send(target, WebhookMessage.of(cluster, target.webhook(), event)))
        .whenComplete(
            (accepted, failure) -> executor.execute(() -> onSendComplete(event, failure)));
  }

  /** Whether the receiver has returned 410, and the webhook has not been set again since. */
  private boolean isGone() {
    return progress.hasGoneRevision()
        && progress.getGoneRevision() == target.webhook().getRevision();
  }

  private void onSendComplete(Event event, @Nullable Throwable failure) {
    busy = false;
    if (stopped) {
      return;
    }
    if (failure == null) {
      progress.setDelivered(progress.getDelivered() + 1);
      meters.delivered();
      advance(event);
      return;
    }
    long now = clock.millis();
    if (clock.confirmed().toEpochMilli() - event.getJournalTimeMillis() > MAX_AGE.toMillis()) {
      abandon(1);
      advance(event);
      return;
    }
    meters.failed();
    Throwable cause = Errors.unwrap(failure);
    long backoff = backoffMillis();
    if (cause instanceof DeliveryException rejection) {
      backoff =
          Math.max(
              backoff,
              Math.min(rejection.retryAfter().toMillis(), WebhookSender.MAX_PAUSE.toMillis()));
      if (rejection.isGone()) {
        progress.setGoneRevision(target.webhook().getRevision());
        save.run();
      }
    }
    String reason = DeliveryException.reasonOf(cause);
    if (!reason.equals(progress.getFailure())) {
      if (progress.getFailingSinceMillis() == 0) {
        progress.setFailingSinceMillis(now);
      }
      progress.setFailure(reason);
      save.run();
    }
    backingOff = true;
    executor.schedule(this::retry, backoff, TimeUnit.MILLISECONDS);
    if (mayHaveUnread) {
      read();
    }
  }

  private void retry() {
    backingOff = false;
    read();
  }

  private void advance(Event event) {
    progress.setNumber(event.getNumber()).setOrdinal(progress.getOrdinal() + 1);
    clearFailure();
    read();
  }

  private void clearFailure() {
    attempts = 0;
    progress.clearFailure().clearFailingSinceMillis().clearGoneRevision();
    save.run();
  }

  /** Exponential backoff with up to 50% jitter, so that ranges do not retry in lockstep. */
  private long backoffMillis() {
    long backoff = Math.min(MAX_BACKOFF_MILLIS, INITIAL_BACKOFF_MILLIS << Math.min(attempts++, 10));
    return backoff / 2 + random.nextLong(backoff / 2 + 1);
  }
}
