package org.tallyring.shardserver.journal.ledger;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournals;

/**
 * Orders a journal's appends across segments, and stops at the first failure.
 *
 * <p><b>Within a segment</b>, BookKeeper completes appends in order, and fails all later ones after
 * a failure.
 *
 * <p><b>Across segments</b>, only one segment has appends in flight. {@link #switchTo} queues new
 * entries until the old segment is fully acknowledged. Otherwise an entry could become durable
 * although an earlier one did not. The next owner would replay a sequence with a gap, treat the
 * producer's retry of the lost batch as a duplicate, and lose increments.
 *
 * <p><b>Failed appends are never retried.</b> A failed entry is in doubt, because some bookies may
 * have it. Only ledger recovery in the next {@link RangeJournals#open} resolves that consistently.
 * Continuing in a new ledger would order later entries after ones that may not exist. The first
 * failure therefore ends the journal, whatever its cause.
 *
 * <p><b>A stall is also a failure.</b> BookKeeper's client can lose a response when one bookie
 * fails, and then completes no later append to that ledger. {@link #loseIfStalled} ends the journal
 * so that callers do not wait forever.
 *
 * <p><b>Threads.</b> One thread appends, BookKeeper's threads acknowledge, and any thread may
 * switch, close or fail the journal. The lock guards the fields and is never held while calling
 * BookKeeper or completing a caller's future. Sends stay ordered because, while entries are queued,
 * only the draining thread sends and new appends queue behind them.
 */
final class AppendQueue {

  /** A pending append. The size is saved because BookKeeper owns the buffer once it is sent. */
  private record Waiting(ByteBuf entry, int size, CompletableFuture<Position> done) {

    Waiting(ByteBuf entry) {
      this(entry, entry.readableBytes(), new CompletableFuture<>());
    }
  }

  private final Object lock = new Object();
  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private final Consumer<Throwable> onLost;
  private final CompletableFuture<Void> drained = new CompletableFuture<>();
  private JournalState state = JournalState.OPEN;
  private Segment segment;
  private @Nullable Segment nextSegment;
  private @Nullable Runnable onSwitched;
  private @Nullable JournalLostException loss;
  private boolean closeRequested;
  private boolean busy;

  /** Entries in flight. */
  private final List<Waiting> sent = new ArrayList<>();

  private final StallDetector stallDetector = new StallDetector();

  private long nextEntry;
  private long segmentBytes;

  /**
   * An empty queue in front of a segment.
   *
   * @param onLost called once, with the cause, when the journal is lost
   */
  AppendQueue(Segment segment, Consumer<Throwable> onLost) {
    this.segment = segment;
    this.nextEntry = segment.next();
    this.onLost = onLost;
  }

  /** The segment that entries go to. */
  Segment segment() {
    synchronized (lock) {
      return segment;
    }
  }

  JournalState state() {
    synchronized (lock) {
      return state;
    }
  }

  /** Bytes acknowledged in the current segment. */
  long segmentBytes() {
    synchronized (lock) {
      return segmentBytes;
    }
  }

  /** The position of the next entry; null unless the journal is open and not switching. */
  @Nullable Position next() {
    synchronized (lock) {
      return state == JournalState.OPEN && !closeRequested
          ? new Position(segment.number(), nextEntry)
          : null;
    }
  }

  /** Appends an entry and takes ownership of its buffer. */
  CompletableFuture<Position> append(ByteBuf entry) {
    Waiting append = new Waiting(entry);
    Segment target;
    synchronized (lock) {
      if (closeRequested) {
        entry.release();
        return CompletableFuture.failedFuture(rejection());
      }
      if (state == JournalState.OPEN) {
        noteSent(append);
        target = segment;
      } else {
        waiting.add(append);
        target = null;
      }
    }
    if (target != null) {
      send(append, target);
    } else {
      advance();
    }
    return append.done();
  }

  /**
   * Switches to another segment once the current one is fully acknowledged.
   *
   * @param then called after the switch; never called if the journal ends first
   * @return false if the journal is not open, in which case the new segment stays unused
   */
  boolean switchTo(Segment next, Runnable then) {
    synchronized (lock) {
      if (state != JournalState.OPEN || closeRequested) {
        return false;
      }
      transitionTo(JournalState.SWITCHING);
      nextSegment = next;
      onSwitched = then;
    }
    advance();
    return true;
  }

  /** Rejects further entries; completes when all accepted ones have completed. */
  CompletableFuture<Void> drain() {
    synchronized (lock) {
      closeRequested = true;
    }
    advance();
    return drained;
  }

  /** Records that the segment was closed after {@link #drain}. */
  void closed() {
    synchronized (lock) {
      if (state.mayBecome(JournalState.CLOSED)) {
        transitionTo(JournalState.CLOSED);
      }
    }
  }

  /** Marks the journal as lost, failing all unacknowledged and future entries. */
  void lose(Throwable cause) {
    synchronized (lock) {
      if (state.isFinal()) {
        return;
      }
      transitionTo(JournalState.LOST);
      loss =
          cause instanceof JournalLostException lost
              ? lost
              : lossBecauseOf(
                  "The journal no longer accepts entries on this shard: " + cause.getMessage(),
                  cause);
    }
    onLost.accept(cause);
    advance();
  }

  private static JournalLostException lossBecauseOf(String message, Throwable cause) {
    return Ledgers.isFenced(cause)
        ? JournalLostException.fenced(message, cause)
        : new JournalLostException(message, cause);
  }

  private void noteSent(Waiting append) {
    if (sent.isEmpty()) {
      stallDetector.end();
    }
    sent.add(append);
    nextEntry++;
  }

  /**
   * Marks the journal as lost if in-flight appends have stalled. Call at a fixed interval.
   *
   * @param intervals the number of checks without progress that counts as a stall; must exceed the
   *     time needed to replace failed bookies
   */
  void loseIfStalled(int intervals) {
    List<Waiting> stalled;
    Segment target;
    synchronized (lock) {
      if (stallDetector.check(!sent.isEmpty()) < intervals) {
        return;
      }
      stalled = List.copyOf(sent);
      target = segment;
    }
    JournalLostException stallError = new JournalLostException("the bookies stopped responding");
    stalled.forEach(append -> onAppendComplete(append, target, null, stallError));
  }

  private void send(Waiting append, Segment target) {
    target
        .ledger()
        .appendAsync(append.entry())
        .whenComplete((entry, failure) -> onAppendComplete(append, target, entry, failure));
  }

  private void onAppendComplete(
      Waiting append, Segment target, @Nullable Long entry, @Nullable Throwable failure) {
    if (failure != null) {
      lose(failure);
    }
    JournalLostException lost;
    synchronized (lock) {
      lost = loss;
      stallDetector.end();
      if (lost == null) {
        segmentBytes += append.size();
      }
    }
    if (lost != null || entry == null) {
      append.done().completeExceptionally(lost != null ? lost : rejection());
    } else {
      append.done().complete(new Position(target.number(), entry));
    }
    // Remove it last, so that after a switch no later entry can complete before this one.
    synchronized (lock) {
      sent.removeIf(each -> each == append);
    }
    advance();
  }

  /**
   * Runs pending state transitions while nothing is in flight. If another thread is already doing
   * so, returns immediately.
   */
  private void advance() {
    while (true) {
      Runnable step;
      synchronized (lock) {
        step = busy || !sent.isEmpty() ? null : nextStep();
        if (step == null) {
          return;
        }
        busy = true;
      }
      try {
        step.run();
      } finally {
        synchronized (lock) {
          busy = false;
        }
      }
    }
  }

  private @Nullable Runnable nextStep() {
    switch (state) {
      case OPEN -> {
        if (closeRequested) {
          transitionTo(JournalState.CLOSING);
          return () -> drained.complete(null);
        }
        return null;
      }
      case SWITCHING -> {
        if (nextSegment != null) {
          segment = nextSegment;
          nextSegment = null;
          nextEntry = segment.next();
          segmentBytes = 0;
          return onSwitched;
        }
        return this::sendWaiting;
      }
      case LOST -> {
        if (!waiting.isEmpty()) {
          return this::failWaiting;
        }
        return closeRequested && !drained.isDone() ? () -> drained.complete(null) : null;
      }
      default -> {
        return null;
      }
    }
  }

  /** Sends the entries queued during a switch, and ends the switch when the queue is empty. */
  private void sendWaiting() {
    while (true) {
      Waiting append;
      Segment target;
      synchronized (lock) {
        if (state != JournalState.SWITCHING) {
          return;
        }
        append = waiting.poll();
        if (append == null) {
          transitionTo(JournalState.OPEN);
          return;
        }
        noteSent(append);
        target = segment;
      }
      send(append, target);
    }
  }

  private void failWaiting() {
    while (true) {
      Waiting append;
      synchronized (lock) {
        append = waiting.poll();
      }
      if (append == null) {
        return;
      }
      append.entry().release();
      append.done().completeExceptionally(rejection());
    }
  }

  private void transitionTo(JournalState next) {
    if (!state.mayBecome(next)) {
      throw new IllegalStateException(
          "illegal journal state transition from %s to %s".formatted(state, next));
    }
    state = next;
  }

  private JournalLostException rejection() {
    synchronized (lock) {
      return loss != null ? loss : new JournalLostException("The journal is closed");
    }
  }
}
