package org.tallyring.benchmarks.rankings;

import com.google.common.util.concurrent.Futures;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

/** Runs threads that each block for one call after another, as those of an application do. */
public final class WaitingThreads {
  public static final int COUNT = 50;

  private WaitingThreads() {}

  /** Repeats each call on its own thread, and returns the calls per second. Fails if one does. */
  private static double rate(List<Callable<?>> calls, Duration length) {
    long startedAt = System.nanoTime();
    List<FutureTask<Long>> threads =
        calls.stream().map(call -> start(call, startedAt + length.toNanos())).toList();
    long total = threads.stream().mapToLong(Futures::getUnchecked).sum();
    return total * 1e9 / (System.nanoTime() - startedAt);
  }

  /** As {@link #rate}, during {@link SteadyWrites} and after a lead-in that is not measured. */
  public static double rateDuring(
      SteadyWrites.Writer writer, List<Callable<?>> calls, Duration leadIn, Duration length) {
    double[] rate = new double[1];
    SteadyWrites.during(
        writer,
        () -> {
          rate(calls, leadIn);
          rate[0] = rate(calls, length);
        });
    return rate[0];
  }

  private static FutureTask<Long> start(Callable<?> call, long endAt) {
    FutureTask<Long> thread =
        new FutureTask<>(() -> {
          long calls = 0;
          for (; System.nanoTime() - endAt < 0; calls++) {
            call.call();
          }
          return calls;
        });
    new Thread(thread, "caller").start();
    return thread;
  }
}
