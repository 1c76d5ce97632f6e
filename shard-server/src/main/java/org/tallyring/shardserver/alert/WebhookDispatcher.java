package org.tallyring.shardserver.alert;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.shardserver.alert.WebhookSender.DeliveryException;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.ownership.EventSource;

/**
 * Delivers one range's events to one webhook in order: an event is sent once the previous one was
 * accepted or abandoned. Delivery is at least once. Progress is saved with a delay, so the next
 * owner may resend messages, with the same ids.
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

  private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

  private static final int PAGE_SIZE = 64;

  /** As many events as a range retains. Further events stay in the range. */
  private static final int MAX_QUEUED = 1_024;

  static final Set<EventKind> KINDS = EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);

  private final WebhookTarget target;
  private final String cluster;
  private final EventSource source;
  private final WebhookSender sender;
  private final ScheduledExecutorService executor;
  private final InstantSource clock;
  private final DeliveryMeters meters;
  private final Runnable save;
  private final Random random = new Random();
  private final ArrayDeque<Event> queue = new ArrayDeque<>();
  private final WebhookDelivery.Builder progress;

  /**
   * The number of the last event read. Events up to it that are not queued need no more attempts.
   */
  private long readUpTo;

  private boolean reading;

  /** Whether a message is in flight, or waits for its retry. */
  private boolean sending;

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
      String cluster,
      EventSource source,
      WebhookSender sender,
      WebhookDelivery progress,
      Runnable save,
      ScheduledExecutorService executor,
      InstantSource clock,
      DeliveryMeters meters) {
    this.target = target;
    this.cluster = cluster;
    this.source = source;
    this.sender = sender;
    this.progress = progress.toBuilder();
    this.readUpTo = progress.getNumber();
    this.save = save;
    this.executor = executor;
    this.clock = clock;
    this.meters = meters;
  }

  WebhookDelivery progress() {
    return progress.build();
  }

  /** The number of queued messages. Reading pauses at {@value #MAX_QUEUED}. */
  int backlog() {
    return queue.size();
  }

  /** Whether only a new event can give it work. */
  boolean isIdle() {
    return queue.isEmpty() && !reading && !mayHaveUnread;
  }

  /** Stops sending. One message may still be in flight. */
  void stop() {
    stopped = true;
  }

  /**
   * Skips other namespaces' events, so that their eviction is not reported as a loss. Has no effect
   * while its own events are unread.
   *
   * @param missed how many of the skipped events were evicted unseen
   */
  void skipTo(long number, long missed) {
    if (reading || mayHaveUnread) {
      mayHaveUnread = true;
    } else if (number > readUpTo) {
      abandon(Math.min(missed, number - readUpTo));
      readUpTo = number;
    }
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
    if (reading || stopped || queue.size() >= MAX_QUEUED) {
      mayHaveUnread = true;
      return;
    }
    reading = true;
    mayHaveUnread = false;
    source
        .events(
            new EventQuery(readUpTo, EventQuery.NEWEST, target.namespace(), KINDS, 0, PAGE_SIZE))
        .whenComplete((page, failure) -> executor.execute(() -> onPage(page)));
  }

  private void onPage(@Nullable EventPage page) {
    reading = false;
    if (stopped) {
      return;
    }
    if (page == null) {
      mayHaveUnread = true;
      executor.schedule(this::read, READ_RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    abandon(readUpTo > 0 ? page.missed() : 0);
    page.events().stream().filter(target::wants).forEach(queue::add);
    readUpTo = page.number();
    send();
    if (page.more() || mayHaveUnread) {
      read();
    }
  }

  private void send() {
    Event event = queue.peek();
    if (event == null || sending || stopped || isGone()) {
      return;
    }
    sending = true;
    sender
        .send(target, WebhookMessage.of(cluster, target.webhook(), event))
        .whenComplete(
            (accepted, failure) -> executor.execute(() -> onSendComplete(event, failure)));
  }

  /** Whether the receiver has returned 410, and the webhook has not been set again since. */
  private boolean isGone() {
    return progress.hasGoneRevision()
        && progress.getGoneRevision() == target.webhook().getRevision();
  }

  private void onSendComplete(Event event, @Nullable Throwable failure) {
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
    if (now - event.getJournalTimeMillis() > MAX_AGE.toMillis()) {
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
              backoff, Math.min(rejection.retryAfter().toMillis(), MAX_RETRY_AFTER.toMillis()));
      if (rejection.isGone()) {
        progress.setGoneRevision(target.webhook().getRevision());
        save.run();
      }
    }
    String reason = String.valueOf(cause.getMessage());
    if (!reason.equals(progress.getFailure())) {
      if (progress.getFailingSinceMillis() == 0) {
        progress.setFailingSinceMillis(now);
      }
      progress.setFailure(reason);
      save.run();
    }
    executor.schedule(this::retry, backoff, TimeUnit.MILLISECONDS);
  }

  private void retry() {
    sending = false;
    send();
  }

  private void advance(Event event) {
    queue.remove();
    sending = false;
    attempts = 0;
    progress
        .setNumber(event.getNumber())
        .clearFailure()
        .clearFailingSinceMillis()
        .clearGoneRevision();
    save.run();
    send();
    if (mayHaveUnread) {
      read();
    }
  }

  /** Exponential backoff with up to 50% jitter, so that ranges do not retry in lockstep. */
  private long backoffMillis() {
    long backoff = Math.min(MAX_BACKOFF_MILLIS, INITIAL_BACKOFF_MILLIS << Math.min(attempts++, 10));
    return backoff / 2 + random.nextLong(backoff / 2 + 1);
  }
}
