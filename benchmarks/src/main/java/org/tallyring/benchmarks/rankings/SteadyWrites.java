package org.tallyring.benchmarks.rankings;

import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sends 1,000 writes/s from its own thread, in bursts that keep the load generator cheap. */
public final class SteadyWrites {

  /** Sends a number of writes. */
  public interface Writer {
    void send(int count) throws IOException;
  }

  static final int RATE = 1_000;

  private static final int BURST = 50;

  private SteadyWrites() {}

  /** Writes until the measurement returns, and fails if the writer did. */
  public static void during(Writer writer, Runnable measurement) {
    AtomicBoolean done = new AtomicBoolean();
    FutureTask<Boolean> writing =
        new FutureTask<>(
            () -> {
              for (long due = System.nanoTime();
                  !done.get();
                  due += TimeUnit.SECONDS.toNanos(BURST) / RATE) {
                TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
                writer.send(BURST);
              }
              return true;
            });
    new Thread(writing, "steady-writes").start();
    try {
      measurement.run();
    } finally {
      done.set(true);
    }
    Futures.getUnchecked(writing);
  }
}
