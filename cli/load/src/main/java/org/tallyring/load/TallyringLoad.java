package org.tallyring.load;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;

/**
 * A load against a cluster.
 *
 * @param plan the write load
 * @param destination the cluster and how it is called
 * @param reading the concurrent read load
 * @param visibility whether to measure how soon a ranking shows an acknowledged increment; needs
 *     the metric {@value VisibilityProbe#METRIC}
 * @param verify whether to compare every count with the sent increments
 */
public record TallyringLoad(
    LoadPlan plan, Destination destination, ReadPlan reading, boolean visibility, boolean verify) {

  /**
   * Runs the load.
   *
   * @param usage supplies the servers' resource usage
   * @throws org.tallyring.client.TallyringException if counts cannot be read
   * @throws InterruptedException if interrupted
   */
  public LoadReport run(Supplier<ServerFigures> usage, LoadWatcher watcher)
      throws InterruptedException {
    Outcomes outcomes = new Outcomes();
    LoadPlan plan = this.plan;
    if (plan.fill() && destination.style() != CallStyle.PIPELINED) {
      // The fill is not measured, and a million keys would take minutes with individual calls.
      try (Target streams =
          new StreamProducer(destination.withOnePipelinedClient(), outcomes, usage)) {
        new LoadRun(plan, streams, outcomes, Clock.SYSTEM, watcher).fill();
      }
      plan = plan.alreadyFilled();
    }
    try (Target target =
        destination.style() == CallStyle.UNARY
            ? UnaryProducer.open(destination, plan.keys(), outcomes, usage)
            : new StreamProducer(destination, outcomes, usage)) {
      LoadRun run = new LoadRun(plan, target, outcomes, Clock.SYSTEM, watcher);
      for (int i = 0; i < reading.readers(); i++) {
        run.addWorker(new TopKReader(destination, reading, i, outcomes));
      }
      if (reading.watchers() > 0) {
        run.addWorker(new TopKWatchers(destination, reading, outcomes));
      }
      if (visibility) {
        run.addWorker(new VisibilityProbe(destination, outcomes));
      }
      if (!verify) {
        return run.run();
      }
      try (TallyringClient client = destination.client().build()) {
        return run.verifyingWith((metric, keys) -> counts(client, metric, keys)).run();
      }
    }
  }

  private Map<String, Long> counts(TallyringClient client, int metric, List<String> keys) {
    return client.count(destination.metrics().get(metric), keys, WindowSelection.allTime()).byKey();
  }
}
