package org.tallyring.shardserver.admission;

import com.google.common.math.LongMath;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.engine.dryrun.MinimumSimulation;
import org.tallyring.shardserver.engine.dryrun.MinimumSimulation.Counter;
import org.tallyring.shardserver.engine.time.JournalTime;

/**
 * Rejects rows that would take a count below its metric's minimum.
 *
 * <p>Whether a row is a duplicate is decided when it is applied, so the decrements in flight give
 * only a bound: each may count, and each positive delta may not. The bound can admit a batch but
 * never reject one. Any other batch is checked row by row against the applied state, after waiting
 * if something in flight affects it.
 */
final class MinimumCheck implements Check {

  /** The saturated sum of a counter's decrements, and the number of batches that change it. */
  private record InFlight(long decrements, int batches) {

    InFlight plus(InFlight other) {
      return new InFlight(
          LongMath.saturatedAdd(decrements, other.decrements), batches + other.batches);
    }

    @Nullable InFlight minus(long applied) {
      // A saturated sum has lost its value, so it stays saturated.
      return batches == 1
          ? null
          : new InFlight(
              decrements == Long.MIN_VALUE ? decrements : decrements - applied, batches - 1);
    }
  }

  private static final InFlight NOTHING = new InFlight(0, 0);

  private final DryRun dryRun;
  private final WritePipeline pipeline;
  private final Map<Counter, InFlight> counters = new HashMap<>();
  private final IdentityHashMap<Candidate, Map<Counter, Long>> batches = new IdentityHashMap<>();

  /**
   * Whether an entry other than a batch may be in flight. It can change any count, as a restore
   * does.
   */
  private boolean controlInFlight;

  MinimumCheck(DryRun dryRun, WritePipeline pipeline) {
    this.dryRun = dryRun;
    this.pipeline = pipeline;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    MinimumSimulation simulation = dryRun.minimums(batch.inEffect, batch.columns);
    if (simulation == null) {
      return null;
    }
    Map<Counter, Long> decrements = simulation.decrements();
    if (!surelyPasses(simulation, decrements)) {
      if (!pipeline.isIdle() && isAffected(simulation, decrements)) {
        return new Verdict.AwaitIdle();
      }
      List<RowViolation> below =
          simulation.violations(
              JournalTime.confirmedMillisOf(batch.accepted()), batch.prefetch.lookup());
      if (!below.isEmpty()) {
        return batch.reject(BatchViolation.of(below));
      }
    }
    batches.put(batch, decrements);
    decrements.forEach(
        (counter, sum) -> counters.merge(counter, new InFlight(sum, 1), InFlight::plus));
    return null;
  }

  /** Whether all rows of a batch pass, whichever rows in flight or in the batch are duplicates. */
  private boolean surelyPasses(MinimumSimulation simulation, Map<Counter, Long> decrements) {
    return decrements.entrySet().stream()
        .filter(each -> each.getValue() < 0)
        .allMatch(each ->
            !controlInFlight
                && simulation.covers(
                    each.getKey(),
                    LongMath.saturatedAdd(
                        each.getValue(),
                        counters.getOrDefault(each.getKey(), NOTHING).decrements())));
  }

  /** Whether something in flight may change the result of {@link MinimumSimulation#violations}. */
  private boolean isAffected(MinimumSimulation simulation, Map<Counter, Long> decrements) {
    // Rows of any key advance a source position.
    return controlInFlight
        || simulation.hasPositions()
        || decrements.keySet().stream().anyMatch(counters::containsKey);
  }

  void controlQueued() {
    controlInFlight = true;
  }

  @Override
  public void withdrawn(Candidate batch) {
    release(batch);
  }

  @Override
  public void applied(Candidate batch) {
    release(batch);
  }

  private void release(Candidate batch) {
    Map<Counter, Long> decrements = batches.isEmpty() ? null : batches.remove(batch);
    if (decrements != null) {
      decrements.forEach((counter, sum) ->
          counters.computeIfPresent(counter, (same, inFlight) -> inFlight.minus(sum)));
    }
  }

  @Override
  public void idle() {
    controlInFlight = false;
  }
}
