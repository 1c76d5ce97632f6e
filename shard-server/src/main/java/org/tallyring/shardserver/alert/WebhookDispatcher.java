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

  /** After so long an event is nobody's news any more. */
  static final Duration PATIENCE = Duration.ofHours(24);

  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 300_000;

  /** How often it looks whether a range that did not serve does again. */
  private static final long RANGE_PAUSE_MILLIS = 1_000;

  private static final int EVENTS_AT_ONCE = 64;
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

  private boolean busy;

  /** The range has told of something while this was busy. */
  private boolean news;

  private int attempts;
  private boolean ended;

  /**
   * A courier that has not begun.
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
    if (busy || ended) {
      news = busy;
      return;
    }
    busy = true;
    news = false;
    source
        .events(
            new EventQuery(
                readUpTo, EventQuery.NEWEST, target.namespace(), KINDS, 0, EVENTS_AT_ONCE))
        .whenComplete((page, failure) -> executor.execute(() -> took(page)));
  }

  private void took(@Nullable EventPage page) {
    busy = false;
    if (ended) {
      return;
    }
    if (page == null) {
      executor.schedule(this::read, RANGE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    if (page.missed() > 0 && progress.getNumber() > 0) {
      progress.setGivenUp(progress.getGivenUp() + page.missed());
      meters.givenUp(page.missed());
      save.run();
    }
    page.events().stream().filter(target::wants).forEach(waiting::add);
    readUpTo = page.number();
    if (waiting.isEmpty() && (page.more() || news)) {
      read();
    } else {
      send();
    }
  }

  private void send() {
    Event event = waiting.peek();
    if (event == null || busy || ended) {
      return;
    }
    busy = true;
    sender
        .send(target.webhook(), target.secret(), WebhookMessage.of(cluster, event))
        .whenComplete((taken, failure) -> executor.execute(() -> settled(event, failure)));
  }

  private void settled(Event event, @Nullable Throwable failure) {
    busy = false;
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
    if (now - event.getJournalTimeMillis() > PATIENCE.toMillis()) {
      progress.setGivenUp(progress.getGivenUp() + 1);
      meters.givenUp(1);
      goOn(event);
      return;
    }
    meters.failed();
    String why = String.valueOf(Errors.unwrap(failure).getMessage());
    if (!why.equals(progress.getFailure())) {
      if (progress.getFailingSinceMillis() == 0) {
        progress.setFailingSinceMillis(now);
      }
      progress.setFailure(why);
      save.run();
    }
    executor.schedule(this::send, pauseMillis(), TimeUnit.MILLISECONDS);
  }

  private void goOn(Event event) {
    waiting.remove();
    attempts = 0;
    progress.setNumber(event.getNumber()).clearFailure().clearFailingSinceMillis();
    save.run();
    if (waiting.isEmpty()) {
      read();
    } else {
      send();
    }
  }

  /** Doubles with each attempt; half of it by chance, so that ranges do not all come at once. */
  private long pauseMillis() {
    long pause = Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(attempts++, 10));
    return pause / 2 + random.nextLong(pause / 2 + 1);
  }
}
