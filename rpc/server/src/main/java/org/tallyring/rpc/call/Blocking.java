package org.tallyring.rpc.call;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Runs the handlers of cold calls on virtual threads, and lets them wait.
 *
 * <p><b>Cancellation.</b> A task has a gRPC {@link Context} of its own, which is cancelled when its
 * call ends or the task returns. That ends its waits, the tasks that it has forked, and its calls
 * to other servers. No thread is interrupted, because an interrupt would close a shared file
 * channel.
 *
 * <p><b>Bounds.</b> Each task belongs to a call in flight, and those are limited. Virtual threads
 * are not time-sliced, so a long computation needs a pool of platform threads.
 */
public final class Blocking {

  /** The timeout of a wait that only a cancellation ends. */
  public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

  private static final ThreadFactory FACTORY = Thread.ofVirtual().name("cold-call").factory();

  /** Runs each task on a new virtual thread, without a context. */
  public static final Executor THREADS = task -> FACTORY.newThread(task).start();

  private Blocking() {}

  /** Starts a task that is cancelled with the current context, or through the returned future. */
  public static <T extends @Nullable Object> CompletableFuture<T> fork(Supplier<T> task) {
    return start(Context.current().withCancellation(), task);
  }

  /** As {@link #fork(Supplier)}, for a task without a result. */
  public static CompletableFuture<@Nullable Void> forkAction(Runnable task) {
    return Blocking.<@Nullable Void>fork(() -> {
      task.run();
      return null;
    });
  }

  /** Starts a task in a context, which it cancels when the returned future completes. */
  public static <T extends @Nullable Object> CompletableFuture<T> start(
      Context.CancellableContext context, Supplier<T> task) {
    CompletableFuture<T> result = CompletableFuture.supplyAsync(() -> in(context, task), THREADS);
    var _ = result.whenComplete((value, failure) -> context.close());
    return result;
  }

  /** Runs work on this thread that must not stop halfway, even if the caller leaves. */
  @CanIgnoreReturnValue
  public static <T extends @Nullable Object> T toCompletion(Supplier<T> work) {
    return in(Context.current().fork(), work);
  }

  /** As {@link #toCompletion(Supplier)}, for work without a result. */
  public static void runToCompletion(Runnable work) {
    Context.current().fork().run(work);
  }

  /** Runs work on this thread that goes on if the caller leaves, until the call's deadline. */
  public static <T extends @Nullable Object> T untilDeadline(
      ScheduledExecutorService timer, Supplier<T> work) {
    Deadline deadline = Context.current().getDeadline();
    Context fork = Context.current().fork();
    try (Context.CancellableContext context =
        deadline == null ? fork.withCancellation() : fork.withDeadline(deadline, timer)) {
      return in(context, work);
    }
  }

  private static <T extends @Nullable Object> T in(Context context, Supplier<T> task) {
    Context previous = context.attach();
    try {
      return task.get();
    } finally {
      context.detach(previous);
    }
  }

  /**
   * Returns the result of a future, or throws its failure. A cancelled task stops waiting, but does
   * not cancel the future, which other calls may share.
   */
  @CanIgnoreReturnValue
  public static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
    if (!future.isDone()) {
      waitFor(future, Long.MAX_VALUE);
    }
    try {
      return future.join();
    } catch (CompletionException failed) {
      switch (Errors.unwrap(failed)) {
        case RuntimeException unchecked -> throw unchecked;
        case Error error -> throw error;
        default -> throw failed;
      }
    }
  }

  /** Returns the results of some futures in their order, or throws the first failure in it. */
  @CanIgnoreReturnValue
  public static <T extends @Nullable Object> List<T> awaitAll(List<CompletableFuture<T>> futures) {
    return futures.stream().map(Blocking::await).toList();
  }

  /** Returns the result of a future, or a fallback if it fails or takes too long. */
  @CanIgnoreReturnValue
  public static <T extends @Nullable Object> T awaitOr(
      CompletableFuture<? extends T> future, Duration timeout, T fallback) {
    return isDoneWithin(future, timeout) && !future.isCompletedExceptionally()
        ? future.resultNow()
        : fallback;
  }

  /** Waits until a future completes in any way, or the time is up. */
  public static boolean isDoneWithin(CompletableFuture<?> future, Duration timeout) {
    waitFor(future, timeout.toNanos());
    return future.isDone();
  }

  /** Waits until one of some futures completes in any way. */
  public static void awaitAny(List<? extends CompletableFuture<?>> futures) {
    waitFor(CompletableFuture.anyOf(futures.toArray(CompletableFuture<?>[]::new)), Long.MAX_VALUE);
  }

  public static void sleep(Duration duration) {
    waitFor(new CompletableFuture<>(), duration.toNanos());
  }

  private static void waitFor(CompletableFuture<?> future, long nanos) {
    CountDownLatch woken = new CountDownLatch(1);
    Context context = Context.current();
    Context.CancellationListener listener = cancelled -> woken.countDown();
    var _ = future.whenComplete((value, failure) -> woken.countDown());
    context.addListener(listener, Runnable::run);
    var _ = Uninterruptibles.awaitUninterruptibly(woken, nanos, TimeUnit.NANOSECONDS);
    context.removeListener(listener);
    if (!future.isDone()) {
      checkCancelled();
    }
  }

  /** Throws if the current task has been cancelled. */
  public static void checkCancelled() {
    Context context = Context.current();
    if (context.isCancelled()) {
      throw context.getDeadline() != null && context.getDeadline().isExpired()
          ? Errors.of(
              Status.Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the call did not finish before its deadline")
          : cancellation();
    }
  }

  /** The error of work that stops because its caller has left. */
  public static StatusRuntimeException cancellation() {
    return Errors.of(
        Status.Code.CANCELLED, ErrorReason.ERROR_REASON_DEADLINE, "the caller cancelled the call");
  }
}
