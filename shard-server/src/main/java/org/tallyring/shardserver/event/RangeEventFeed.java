package org.tallyring.shardserver.event;

import io.grpc.Status.Code;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EventPosition;
import org.tallyring.proto.internal.v1.WatchRangeEventsResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.EventGap;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.ownership.term.EventSource;
import org.tallyring.shardserver.peer.Calls;

/**
 * Streams the events of this shard's ranges to one watcher.
 *
 * <p><b>Flow control.</b> Events stay in their range until the call is ready, and one page is in
 * flight at a time. A stalled watcher costs one page and its cursors. The range evicts its oldest
 * events as usual, and the next page reports how many were missed.
 *
 * <p>Confined to one serial executor. Ranges are read round-robin.
 */
public final class RangeEventFeed {

  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * A position is sent without events once it has advanced this far, well within a range's
   * retention.
   */
  private static final int POSITION_UPDATE_INTERVAL = 1024;

  private final IntFunction<Optional<EventSource>> sources;
  private final EventFilter filter;
  private final ServerCallStreamObserver<WatchRangeEventsResponse> call;
  private final Executor executor;
  private final List<Cursor> cursors = new ArrayList<>();
  private final ArrayDeque<Cursor> readQueue = new ArrayDeque<>();
  private boolean reading;
  private boolean ended;

  /** Sends nothing before {@link #begin}. */
  public RangeEventFeed(
      IntFunction<Optional<EventSource>> sources,
      EventFilter filter,
      ServerCallStreamObserver<WatchRangeEventsResponse> call,
      Executor executor) {
    this.sources = sources;
    this.filter = filter;
    this.call = call;
    this.executor = executor;
  }

  /** The watcher's position in one range. */
  private final class Cursor {
    final int rangeId;
    final EventSource source;
    final Runnable listener = this::wake;
    final AtomicBoolean wakeScheduled = new AtomicBoolean();
    EventQuery next;
    boolean positionSent;
    boolean queued;
    long lastSentNumber;

    Cursor(EventPosition position, EventSource source) {
      rangeId = position.getRangeId();
      this.source = source;
      next = filter.after(position.hasNumber() ? position.getNumber() : EventQuery.NEWEST);
    }

    /** Called on the range's loop. */
    private void wake() {
      if (wakeScheduled.compareAndSet(false, true)) {
        run(() -> {
          wakeScheduled.set(false);
          enqueue(this);
          pump();
        });
      }
    }
  }

  /** Fails the feed if a step throws, so that a bug does not leave the watcher waiting forever. */
  private void run(Runnable step) {
    executor.execute(() -> {
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        fail(Calls.toStatus(e));
      }
    });
  }

  /** Starts the feed. Must be called from the gRPC method, before it returns. */
  public void begin(List<EventPosition> positions) {
    call.setOnReadyHandler(() -> run(this::pump));
    call.setOnCancelHandler(() -> run(this::end));
    run(() -> open(positions));
  }

  private void open(List<EventPosition> positions) {
    for (EventPosition position : positions) {
      Optional<EventSource> source = sources.apply(position.getRangeId());
      if (source.isEmpty()) {
        fail(notServed(position.getRangeId()));
        return;
      }
      Cursor cursor = new Cursor(position, source.get());
      cursors.add(cursor);
      enqueue(cursor);
      cursor.source.listen(cursor.listener, filter.hitRate());
    }
    pump();
  }

  private void enqueue(Cursor cursor) {
    if (!cursor.queued) {
      cursor.queued = true;
      readQueue.add(cursor);
    }
  }

  private void pump() {
    if (ended || reading || readQueue.isEmpty() || !call.isReady()) {
      return;
    }
    Cursor cursor = readQueue.remove();
    cursor.queued = false;
    reading = true;
    cursor
        .source
        .events(cursor.next)
        .whenComplete((page, failure) -> run(() -> onPage(cursor, page, failure)));
  }

  private void onPage(Cursor cursor, @Nullable EventPage page, @Nullable Throwable failure) {
    reading = false;
    if (ended) {
      return;
    }
    if (failure != null) {
      fail(Calls.toStatus(failure));
    } else if (page == null) {
      fail(notServed(cursor.rangeId));
    } else {
      send(cursor, page);
      pump();
    }
  }

  private void send(Cursor cursor, EventPage page) {
    long requested = cursor.next.afterNumber();
    if (requested != EventQuery.NEWEST && requested > page.number()) {
      fail(ResumeToken.aheadOfRange(cursor.rangeId));
      return;
    }
    cursor.next = cursor.next.after(page.number(), page.hit());
    if (page.more()) {
      enqueue(cursor);
    }
    WatchRangeEventsResponse.Builder message = WatchRangeEventsResponse.newBuilder();
    if (page.missed() > 0 || page.missedHits() > 0) {
      message.setGap(
          EventGap.newBuilder()
              .setRangeId(cursor.rangeId)
              .setMissed(page.missed())
              .setMissedHits(page.missedHits()));
    }
    message.addAllEvents(page.events());
    if (cursor.positionSent
        && !message.hasGap()
        && message.getEventsCount() == 0
        && page.number() - cursor.lastSentNumber < POSITION_UPDATE_INTERVAL) {
      return;
    }
    cursor.positionSent = true;
    cursor.lastSentNumber = page.number();
    call.onNext(
        message
            .setPosition(
                EventPosition.newBuilder().setRangeId(cursor.rangeId).setNumber(page.number()))
            .build());
  }

  private void fail(Throwable error) {
    if (!ended) {
      end();
      call.onError(error);
    }
  }

  private void end() {
    ended = true;
    cursors.forEach(cursor -> cursor.source.unlisten(cursor.listener));
  }

  private static Throwable notServed(int rangeId) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
        "range " + rangeId + " is not served by this shard. Retry at its owner",
        RETRY_DELAY);
  }
}
