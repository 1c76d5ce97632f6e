package org.tallyring.benchmarks.rankings;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.tallyring.benchmarks.process.FixedRate;

/** Sends 1,000 writes/s from its own thread, in bursts that keep the load generator cheap. */
public final class SteadyWrites {

  /** Sends a number of writes. */
  public interface Writer {
    void send(int count) throws IOException;
  }

  static final int RATE = 1_000;

  private static final int BURST = 50;

  private SteadyWrites() {}

  /** Writes until the measurement returns, and fails if the writer did, or missed the rate. */
  public static void during(Writer writer, Runnable measurement) {
    AtomicBoolean done = new AtomicBoolean();
    FutureTask<Double> writing =
        new FutureTask<>(() -> {
          long startedAt = System.nanoTime();
          long sent = 0;
          do {
            writer.send(BURST);
            sent += BURST;
            long due = startedAt + TimeUnit.SECONDS.toNanos(sent) / RATE;
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
          } while (!done.get());
          return sent * 1e9 / (System.nanoTime() - startedAt);
        });
    new Thread(writing, "steady-writes").start();
    try {
      measurement.run();
    } finally {
      done.set(true);
    }
    FixedRate.require("steady writes", requireNonNull(Futures.getUnchecked(writing)), RATE);
  }
}
