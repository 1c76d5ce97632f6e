package org.tallyring.shardserver.alert;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.shardserver.alert.WebhookSender.NotTakenException;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.ownership.EventSource;

/**
 * Brings the events of one range to one webhook, one after the other: the next is sent when the one
 * before was taken or given up. What was taken is stored before long, not at once, so that the next
 * owner may send some again; they have the same id.
 *
 * <p>Everything runs on one executor that does one thing at a time.
 */
final class WebhookDispatcher {

  /** A message of this age is given up after its next failure. */
  static final Duration MAX_AGE = Duration.ofHours(24);

  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 300_000;

  /** How often it looks whether a range that did not serve does again. */
  private static final long RANGE_PAUSE_MILLIS = 1_000;

  private static final Duration LONGEST_RETRY_AFTER = Duration.ofHours(1);

  private static final int EVENTS_AT_ONCE = 64;

  /** As many as a range retains. Further events wait there. */
  private static final int MOST_WAITING = 1_024;

  private static final Set<EventKind> KINDS = EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);

  private final WebhookTarget target;
  private final String cluster;
  private final EventSource source;
  private final WebhookSender sender;
  private final ScheduledExecutorService executor;
  private final InstantSource clock;
  private final DeliveryMeters meters;
  private final Runnable save;
  private final Random random = new Random();
  private final Runnable listener = this::wake;
  private final AtomicBoolean waking = new AtomicBoolean();
  private final ArrayDeque<Event> waiting = new ArrayDeque<>();
  private final WebhookDelivery.Builder progress;

  /** Up to where the range was read; all before it that is not waiting is settled. */
  private long readUpTo;

  private boolean reading;

  /** Whether a message is in flight, or waits for its retry. */
  private boolean sending;

  /** Whether the range may have events that were not read yet. */
  private boolean news;

  private int attempts;
  private boolean ended;

  /**
   * A dispatcher that has not begun.
   *
   * @param progress how far the webhook is, as stored
   * @param save stores what {@link #progress} says, soon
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

  /** Whom it serves. */
  WebhookTarget target() {
    return target;
  }

  /** How far the webhook is. */
  WebhookDelivery progress() {
    return progress.build();
  }

  /** How many messages wait, up to {@value #MOST_WAITING}. */
  int backlog() {
    return waiting.size();
  }

  void begin() {
    source.listen(listener, 0);
    read();
  }

  /** Sends nothing more; a message may be on its way. */
  void end() {
    ended = true;
    source.unlisten(listener);
  }

  /** Called on the range's loop. */
  private void wake() {
    if (waking.compareAndSet(false, true)) {
      executor.execute(
          () -> {
            waking.set(false);
            read();
          });
    }
  }

  private void read() {
    if (reading || ended || waiting.size() >= MOST_WAITING) {
      news = true;
      return;
    }
    reading = true;
    news = false;
    source
        .events(
            new EventQuery(
                readUpTo, EventQuery.NEWEST, target.namespace(), KINDS, 0, EVENTS_AT_ONCE))
        .whenComplete((page, failure) -> executor.execute(() -> took(page)));
  }

  private void took(@Nullable EventPage page) {
    reading = false;
    if (ended) {
      return;
    }
    if (page == null) {
      executor.schedule(this::read, RANGE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    if (page.missed() > 0 && readUpTo > 0) {
      progress.setGivenUp(progress.getGivenUp() + page.missed());
      meters.givenUp(page.missed());
      save.run();
    }
    page.events().stream().filter(target::wants).forEach(waiting::add);
    readUpTo = page.number();
    send();
    if (page.more() || news) {
      read();
    }
  }

  private void send() {
    Event event = waiting.peek();
    if (event == null || sending || ended || isGone()) {
      return;
    }
    sending = true;
    sender
        .send(target, WebhookMessage.of(cluster, target.webhook(), event))
        .whenComplete((taken, failure) -> executor.execute(() -> settled(event, failure)));
  }

  /** Whether the receiver has answered 410, and the webhook was not set again since. */
  private boolean isGone() {
    return progress.hasGoneRevision()
        && progress.getGoneRevision() == target.webhook().getRevision();
  }

  private void settled(Event event, @Nullable Throwable failure) {
    if (ended) {
      return;
    }
    if (failure == null) {
      progress.setDelivered(progress.getDelivered() + 1);
      meters.delivered();
      goOn(event);
      return;
    }
    long now = clock.millis();
    if (now - event.getJournalTimeMillis() > MAX_AGE.toMillis()) {
      progress.setGivenUp(progress.getGivenUp() + 1);
      meters.givenUp(1);
      goOn(event);
      return;
    }
    meters.failed();
    Throwable cause = Errors.unwrap(failure);
    long pause = pauseMillis();
    if (cause instanceof NotTakenException rejection) {
      pause =
          Math.max(
              pause, Math.min(rejection.retryAfter().toMillis(), LONGEST_RETRY_AFTER.toMillis()));
      if (rejection.isGone()) {
        progress.setGoneRevision(target.webhook().getRevision());
        save.run();
      }
    }
    String why = String.valueOf(cause.getMessage());
    if (!why.equals(progress.getFailure())) {
      if (progress.getFailingSinceMillis() == 0) {
        progress.setFailingSinceMillis(now);
      }
      progress.setFailure(why);
      save.run();
    }
    executor.schedule(this::retry, pause, TimeUnit.MILLISECONDS);
  }

  private void retry() {
    sending = false;
    send();
  }

  private void goOn(Event event) {
    waiting.remove();
    sending = false;
    attempts = 0;
    progress
        .setNumber(event.getNumber())
        .clearFailure()
        .clearFailingSinceMillis()
        .clearGoneRevision();
    save.run();
    send();
    if (news) {
      read();
    }
  }

  /** Doubles with each attempt; half of it by chance, so that ranges do not all come at once. */
  private long pauseMillis() {
    long pause = Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(attempts++, 10));
    return pause / 2 + random.nextLong(pause / 2 + 1);
  }
}
