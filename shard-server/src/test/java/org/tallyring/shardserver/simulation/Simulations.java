package org.tallyring.shardserver.simulation;

import java.util.Locale;
import java.util.function.Consumer;
import org.tallyring.testkit.Tier;

/** Runs a scenario, and adds to its failure how to replay it. */
final class Simulations {
  private Simulations() {}

  /**
   * Returns the trace of a successful run.
   *
   * @param test the test that runs this scenario with the seed in {@code tally.seed}
   */
  static Trace run(long seed, String test, Consumer<Timeline> scenario) {
    Timeline timeline = new Timeline(seed);
    LogCapture log = new LogCapture(timeline.trace);
    try (log) {
      scenario.accept(timeline);
      return timeline.trace;
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(
          String.format(
              Locale.ROOT,
              "seed %d at %.4f s: %s%nReplay: mvn test -pl shard-server -am -Dtest='%s' -Dtally.seed=%d -Dtally.trace=true%s",
              seed,
              timeline.nanos() / 1e9,
              failure.getMessage(),
              test,
              seed,
              Tier.isSoak() ? " -Psoak" : ""),
          failure);
    }
  }
}
