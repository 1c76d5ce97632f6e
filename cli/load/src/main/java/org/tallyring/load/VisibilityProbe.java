package org.tallyring.load;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Measures how soon an acknowledged increment appears in a ranking. Each probe records an
 * increment, waits for its acknowledgement, and polls the ranking. Probes use their own metric with
 * few keys, so that a change of 1 is visible and the load's counts are unaffected.
 */
public final class VisibilityProbe implements Worker {

  /** The metric of the probe increments. */
  public static final String METRIC = "bench-visibility";

  /** Enough keys to involve many ranges. */
  private static final int KEYS = 64;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /**
   * Probes pause for a random time up to the aggregator's collection interval. Otherwise each would
   * start just after a collection and measure the worst case.
   */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final Destination destination;
  private final Outcomes outcomes;
  private final Random random = new Random(1);

  VisibilityProbe(Destination destination, Outcomes outcomes) {
    this.destination = destination;
    this.outcomes = outcomes;
  }

  @Override
  public void work(Window window, Clock clock) {
    try (TallyringClient client = destination.client().deadline(DEADLINE).build()) {
      for (int probe = 0; !window.isOver(clock.nanoTime()) && !isInterrupted(); probe++) {
        try {
          probe(client, "probe-" + probe % KEYS, window, clock);
        } catch (TallyringException failure) {
          outcomes.failed("visibility: " + FailureReasons.of(failure));
        }
        pause(clock);
      }
    }
  }

  private void probe(TallyringClient client, String key, Window window, Clock clock) {
    long expected = client.count(METRIC, key) + 1;
    try {
      client.recordAsync(Increment.of(METRIC, key)).join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof TallyringException cause) {
        throw cause;
      }
      throw failed;
    }
    long acknowledged = clock.nanoTime();
    long deadlineAt = acknowledged + DEADLINE.toNanos();
    while (rankedCount(client, key) < expected) {
      if (clock.nanoTime() - deadlineAt > 0 || isInterrupted()) {
        outcomes.failed("visibility: NOT_SEEN");
        return;
      }
      clock.parkUntil(clock.nanoTime() + POLL_NANOS);
    }
    outcomes.visibilities().record(acknowledged, clock.nanoTime());
  }

  private static long rankedCount(TallyringClient client, String key) {
    TopK top = client.topK(METRIC, WindowSelection.current(WindowLevel.ALL), KEYS);
    return top.items().stream()
        .filter(item -> item.key().equals(key))
        .mapToLong(TopK.Item::count)
        .findFirst()
        .orElse(0);
  }

  private void pause(Clock clock) {
    long until = clock.nanoTime() + (long) (random.nextDouble() * MAX_PAUSE_NANOS);
    while (clock.nanoTime() - until < 0 && !isInterrupted()) {
      clock.parkUntil(until);
    }
  }

  private static boolean isInterrupted() {
    return Thread.currentThread().isInterrupted();
  }
}
