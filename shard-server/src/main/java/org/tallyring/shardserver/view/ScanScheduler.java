package org.tallyring.shardserver.view;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Shares a shard's scan threads between namespaces. Thread-safe.
 *
 * <p>Each namespace queues for its own limits, on frozen ranges and on threads. The pool's queue
 * thus has only a few tasks of each, and namespaces take turns. The pool has twice the threads that
 * one namespace may use, so a small query does not even wait for the end of another's task.
 */
final class ScanScheduler {

  static final int MAX_FROZEN = 64;
  static final int MAX_WAITING = 4_096;

  /** Fewer waiting tasks are no overload, however slow those in progress are. */
  static final int MIN_WAITING = 32;

  /** A scan waits several times, so with a longer wait it would exceed its time limit. */
  static final Duration MAX_WAIT = Duration.ofSeconds(1);

  /** A longer wait is reported to admission control. */
  private static final Duration BACKLOG_WAIT = Duration.ofMillis(100);

  private record Waiter(long sinceNanos, Runnable start) {}

  /** Limits the tasks of each namespace that are in progress. */
  private final class Limit {
    private final int permits;
    private final Multiset<Long> running = HashMultiset.create();
    private final Map<Long, Queue<Waiter>> waiting = new HashMap<>();

    Limit(int permits) {
      this.permits = permits;
    }

    /** Takes a permit, or returns false and gives the task to the pool when it has one. */
    synchronized boolean acquire(long uid, Runnable task) {
      if (running.count(uid) < permits) {
        return running.add(uid);
      }
      waiting
          .computeIfAbsent(uid, absent -> new ArrayDeque<>())
          .add(new Waiter(nanos.getAsLong(), task));
      return false;
    }

    synchronized void release(long uid) {
      Queue<Waiter> queue = waiting.get(uid);
      if (queue == null) {
        running.remove(uid);
        return;
      }
      if (queue.size() == 1) {
        waiting.remove(uid);
      }
      Waiter next = queue.remove();
      if (nanos.getAsLong() - next.sinceNanos > BACKLOG_WAIT.toNanos()) {
        onBacklog.run();
      }
      pool.execute(next.start);
    }

    synchronized boolean isOverloaded(long uid) {
      Queue<Waiter> queue = waiting.get(uid);
      return queue != null
          && queue.size() >= MIN_WAITING
          && (queue.size() >= MAX_WAITING
              || nanos.getAsLong() - queue.element().sinceNanos > MAX_WAIT.toNanos());
    }
  }

  private final Executor pool;
  private final LongSupplier nanos;
  private final Limit frozen = new Limit(MAX_FROZEN);
  private final Limit threads;
  private final Runnable onBacklog;

  ScanScheduler(Executor pool, int threadsPerNamespace, LongSupplier nanos, Runnable onBacklog) {
    this.onBacklog = onBacklog;
    this.pool = pool;
    this.nanos = nanos;
    threads = new Limit(threadsPerNamespace);
  }

  /** Rejects a scan that has not started if those of its namespace already wait too long. */
  void admit(NamespaceDefinition namespace) {
    if (frozen.isOverloaded(namespace.getUid()) || threads.isOverloaded(namespace.getUid())) {
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "namespace "
              + namespace.getName()
              + " has too many queries waiting. Retry later, or send fewer at once",
          MAX_WAIT);
    }
  }

  /** Runs a step that freezes a range, and holds it until the step's future completes. */
  <T extends @Nullable Object> CompletableFuture<T> freezing(
      long namespaceUid, Supplier<CompletableFuture<T>> step) {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    if (frozen.acquire(namespaceUid, () -> turn.complete(null))) {
      turn.complete(null);
    }
    // A copy, because cancelling a future skips its own action.
    return turn.thenCompose(due -> step.get())
        .whenComplete((result, failure) -> frozen.release(namespaceUid))
        .copy();
  }

  /** Runs a namespace's task on the pool. */
  void execute(long namespaceUid, Runnable task) {
    Runnable releasing =
        () -> {
          try {
            task.run();
          } finally {
            threads.release(namespaceUid);
          }
        };
    if (threads.acquire(namespaceUid, releasing)) {
      pool.execute(releasing);
    }
  }
}
