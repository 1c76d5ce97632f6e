package org.tallyring.shardserver.write;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.transport.call.DeadlineQueue;

/**
 * Starts the small unary writes of a shard in <em>groups</em>. A group shares one message to each
 * owner and one journal write there, which cost far more than a write does. So a write leaves at
 * once if no group is in flight, and otherwise when that group has ended. Groups grow with the
 * load, and a lone caller never waits. Thread-safe.
 *
 * <p>The caller's thread only queues a write, because a standalone's append can block on a stalled
 * disk.
 */
public final class WriteQueue {

  /** A larger request pays for its own messages, and would hold up the others. */
  private static final int MAX_SMALL_INCREMENTS = 20;

  /** The longest that a slow range, or a distant owner, delays the next group. */
  static final Duration MAX_WAIT = Duration.ofMillis(20);

  private record Write(
      RecordRequest request, Sender sender, CompletableFuture<RecordResponse> response) {}

  private final BiFunction<RecordRequest, Sender, CompletableFuture<RecordResponse>> recorder;
  private final Executor executor;
  private final Executor serial;
  private final DeadlineQueue timeouts;

  /** A write stays queued after its caller has left, so the limit on calls does not bound it. */
  private final int maxWaiting;

  @GuardedBy("this")
  private List<Write> waiting = new ArrayList<>();

  /** The group that the waiting writes wait for; null if there is none. */
  @GuardedBy("this")
  private @Nullable Group current;

  public WriteQueue(
      BiFunction<RecordRequest, Sender, CompletableFuture<RecordResponse>> recorder,
      int maxWaiting,
      Executor executor,
      DeadlineQueue timeouts) {
    this.recorder = recorder;
    this.maxWaiting = maxWaiting;
    this.executor = executor;
    this.timeouts = timeouts;
    serial = MoreExecutors.newSequentialExecutor(executor);
  }

  /** Records a request. After the shard has stopped, it fails as its executor does. */
  public CompletableFuture<RecordResponse> record(RecordRequest request, Sender sender) {
    if (request.getIncrementsCount() > MAX_SMALL_INCREMENTS) {
      return CompletableFuture.completedFuture(request)
          .thenComposeAsync(large -> recorder.apply(large, sender), executor);
    }
    Write write = new Write(request, sender, new CompletableFuture<>());
    synchronized (this) {
      if (waiting.size() >= maxWaiting) {
        throw Errors.fromProto(BatchResponses.overloaded().getError());
      }
      waiting.add(write);
    }
    startGroupIfIdle();
    return write.response;
  }

  private void startGroupIfIdle() {
    Group next;
    synchronized (this) {
      if (current != null || waiting.isEmpty()) {
        return;
      }
      next = new Group();
      current = next;
    }
    try {
      serial.execute(next::start);
    } catch (RejectedExecutionException stopped) {
      takeWaiting().forEach(write -> write.response.completeExceptionally(stopped));
      onEnd(next);
    }
  }

  private synchronized List<Write> takeWaiting() {
    List<Write> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private void onEnd(Group group) {
    synchronized (this) {
      if (current == group) {
        current = null;
      }
    }
    startGroupIfIdle();
  }

  private final class Group {
    private final AtomicInteger open = new AtomicInteger();

    /** Takes its writes only now, so that those that arrive while the thread wakes up join it. */
    void start() {
      List<Write> writes = takeWaiting();
      open.set(writes.size());
      DeadlineQueue.Timeout overdue = timeouts.add(MAX_WAIT.toNanos(), () -> onEnd(this));
      int bytes = 0;
      for (Write write : writes) {
        bytes += write.request.getSerializedSize();
      }
      Loop.together(bytes, () -> writes.forEach(write -> start(write, overdue)));
    }

    private void start(Write write, DeadlineQueue.Timeout overdue) {
      var _ =
          CompletableFuture.completedFuture(write.request)
              .thenCompose(request -> recorder.apply(request, write.sender))
              .whenComplete((response, failure) -> {
                if (open.decrementAndGet() == 0) {
                  overdue.cancel();
                  onEnd(this);
                }
                // The responses of one turn wake their event loop once.
                Loop.atEndOfTurn(() -> {
                  if (failure == null) {
                    write.response.complete(response);
                  } else {
                    write.response.completeExceptionally(failure);
                  }
                });
              });
    }
  }
}
