package org.tallyring.shardserver.ownership;

import com.google.common.math.LongMath;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.shardserver.engine.MinimumCheck;
import org.tallyring.shardserver.engine.MinimumCheck.Counter;

/**
 * Tracks what admitted but unapplied batches may subtract from metrics with a minimum.
 *
 * <p>Whether a row is a duplicate is decided when it is applied, so this is a bound: every
 * decrement in flight may count, and every positive delta may not. The bound can admit a batch but
 * never reject one. Not thread-safe.
 */
final class AdmittedDecrements {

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

  private final Map<Counter, InFlight> counters = new HashMap<>();
  private final IdentityHashMap<AcceptedBatch, Map<Counter, Long>> batches =
      new IdentityHashMap<>();

  /**
   * Whether an entry other than a batch may be in flight. It can change any count, as a restore
   * does.
   */
  private boolean controlInFlight;

  /** Whether all rows of a batch pass, whichever rows in flight or in the batch are duplicates. */
  boolean surelyPasses(MinimumCheck check, Map<Counter, Long> decrements) {
    return decrements.entrySet().stream()
        .filter(each -> each.getValue() < 0)
        .allMatch(
            each ->
                !controlInFlight
                    && check.covers(
                        each.getKey(),
                        LongMath.saturatedAdd(
                            each.getValue(),
                            counters.getOrDefault(each.getKey(), NOTHING).decrements())));
  }

  /** Whether something in flight may change the result of {@link MinimumCheck#violations}. */
  boolean affects(MinimumCheck check, Map<Counter, Long> decrements) {
    // Rows of any key advance a source position.
    return controlInFlight
        || check.hasPositions()
        || decrements.keySet().stream().anyMatch(counters::containsKey);
  }

  void admit(AcceptedBatch batch, Map<Counter, Long> decrements) {
    if (!decrements.isEmpty()) {
      batches.put(batch, decrements);
      decrements.forEach(
          (counter, sum) -> counters.merge(counter, new InFlight(sum, 1), InFlight::plus));
    }
  }

  void admitControl() {
    controlInFlight = true;
  }

  void applied(AcceptedBatch batch) {
    Map<Counter, Long> decrements = batches.isEmpty() ? null : batches.remove(batch);
    if (decrements != null) {
      decrements.forEach(
          (counter, sum) ->
              counters.computeIfPresent(counter, (same, inFlight) -> inFlight.minus(sum)));
    }
  }

  /** Called when nothing is in flight. */
  void quiet() {
    controlInFlight = false;
  }
}
