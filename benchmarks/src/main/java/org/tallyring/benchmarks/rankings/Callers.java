package org.tallyring.benchmarks.rankings;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.math.Quantiles;
import com.google.common.util.concurrent.AsyncCallable;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.tallyring.client.loop.EventLoop;

/**
 * One timed run of callers, each of which waits for its response before it calls again.
 * Thread-safe.
 */
final class Callers {

  /** Starts its calls on the loop. A blocking call needs a loop of its own. */
  record Caller(EventLoop loop, AsyncCallable<?> call) {}

  /** A ranking is cached for 1 s, so after this pause every call refreshes it. */
  static final Duration REFRESH_PAUSE = Duration.ofMillis(1_050);

  private final long startedAt = System.nanoTime();
  private final Duration length;
  private final Duration pause;
  private final CountDownLatch running;
  private final List<Double> millis = new ArrayList<>();
  private final Multiset<String> errors = TreeMultiset.create();
  private long endedAt;

  /** Starts the callers. They stop after the length, but not before their minimum of calls. */
  Callers(List<Caller> callers, Duration pause, Duration length, int minCalls) {
    this.length = length;
    this.pause = pause;
    running = new CountDownLatch(callers.size());
    for (int i = 0; i < callers.size(); i++) {
      next(callers.get(i), pause.multipliedBy(i).dividedBy(callers.size()), minCalls);
    }
  }

  /** The offset is the part of the pause before the call. It spreads the callers evenly. */
  private synchronized void next(Caller caller, Duration offset, int minCalls) {
    endedAt = System.nanoTime();
    if (minCalls <= 0 && endedAt - startedAt >= length.toNanos()) {
      running.countDown();
      return;
    }
    Runnable again = () -> next(caller, offset, minCalls - 1);
    after(caller, offset, () -> call(caller, () -> after(caller, pause.minus(offset), again)));
  }

  private static void after(Caller caller, Duration delay, Runnable task) {
    if (delay.isZero()) {
      caller.loop().execute(task);
    } else {
      caller.loop().schedule(task, delay);
    }
  }

  private void call(Caller caller, Runnable then) {
    long sentAt = System.nanoTime();
    ListenableFuture<?> response = Futures.submitAsync(caller.call(), Runnable::run);
    response.addListener(
        () -> {
          record(response, System.nanoTime() - sentAt);
          then.run();
        },
        Runnable::run);
  }

  private synchronized void record(ListenableFuture<?> response, long nanos) {
    try {
      Futures.getDone(response);
      millis.add(nanos / 1e6);
    } catch (ExecutionException failure) {
      if (errors.add(Status.fromThrowable(failure).getCode().name(), 1) == 0) {
        System.err.println("a call failed: " + failure.getCause());
      }
    }
  }

  /** Waits until all callers have stopped. */
  Callers await() {
    Uninterruptibles.awaitUninterruptibly(running);
    return this;
  }

  /** The rate of successful calls. */
  synchronized double perSecond() {
    return millis.size() * 1e9 / (endedAt - startedAt);
  }

  /** The latency of the first successful call, or NaN. */
  synchronized double firstMillis() {
    return millis.isEmpty() ? Double.NaN : millis.get(0);
  }

  /** A latency percentile of the successful calls, or NaN. */
  synchronized double millis(int percentile) {
    return millis.isEmpty()
        ? Double.NaN
        : Quantiles.percentiles().index(percentile).compute(millis);
  }

  /** The status codes of the failed calls. */
  synchronized Multiset<String> errors() {
    return TreeMultiset.create(errors);
  }
}
