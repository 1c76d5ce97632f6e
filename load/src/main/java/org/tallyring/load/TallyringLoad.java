package org.tallyring.load;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;

/**
 * A load into a cluster.
 *
 * @param plan how much
 * @param destination where
 * @param reading what is read meanwhile
 * @param visibility whether to measure how soon the ranking shows what is acknowledged; needs the
 *     metric {@value VisibilityProbe#METRIC}
 * @param verify whether to compare every count with what was sent
 */
public record TallyringLoad(
    LoadPlan plan, Destination destination, ReadPlan reading, boolean visibility, boolean verify) {

  /**
   * Runs it.
   *
   * @param accounts what the servers have used
   * @throws org.tallyring.client.TallyringException if counts cannot be read
   * @throws InterruptedException if interrupted
   */
  public LoadReport run(Supplier<ServerFigures> accounts, LoadWatcher watcher)
      throws InterruptedException {
    Outcomes outcomes = new Outcomes();
    LoadPlan plan = this.plan;
    if (plan.fill() && destination.style() != CallStyle.PIPELINED) {
      // By single calls a million keys would take minutes, of which nothing is measured.
      try (Target streams =
          TallyringTarget.open(destination.overOneStream(), plan.keys(), outcomes, accounts)) {
        new LoadRun(plan, streams, outcomes, Clock.SYSTEM, watcher).fill();
      }
      plan = plan.alreadyFilled();
    }
    try (Target target = TallyringTarget.open(destination, plan.keys(), outcomes, accounts)) {
      LoadRun run = new LoadRun(plan, target, outcomes, Clock.SYSTEM, watcher);
      for (int i = 0; i < reading.readers(); i++) {
        run.beside(new TopKReader(destination, reading, i, outcomes));
      }
      if (reading.watchers() > 0) {
        run.beside(new TopKWatchers(destination, reading, outcomes));
      }
      if (visibility) {
        run.beside(new VisibilityProbe(destination, outcomes));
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
