package org.tallyring.topology.planning;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.assignment.PlannedShard;
import org.tallyring.topology.ring.RangeShares;

/**
 * Spreads hot ranges greedily. Each round takes the shards with the highest and the lowest load per
 * weight, and applies the move or exchange that lowers the higher load the most. Not thread-safe;
 * used for one plan.
 *
 * <p>A range moves alone only if both shards stay within their quotas; otherwise it is exchanged
 * for a lighter one. So the guarantees of {@link AssignmentPlanner#plan} still hold, and its next
 * plan undoes nothing.
 *
 * <p>Two thresholds prevent oscillation: a round starts only if a shard exceeds the average by the
 * tolerance, and is applied only if it lowers the higher load by 5% of the average. A single range
 * that is heavier than a shard's share stays where it is.
 */
final class Spreading {

  /** The minimum gain of an exchange, in percent of the average load. */
  private static final long MIN_GAIN_PERCENT = 5;

  private static final int NONE = -1;

  /** Fixed-point factor, so that the integer load per weight is precise enough to compare. */
  private static final long SCALE = 1_000;

  /** The ranges that two shards give up; {@code light} is {@link #NONE} for a one-way move. */
  private record Exchange(int heavy, int light, long higherLoad) {}

  private final List<PlannedShard> shards;
  private final RangeLoads loads;
  private final Assignment current;
  private final List<List<Integer>> rangesOf = new ArrayList<>();
  private final RangeShares[] quotas;
  private final long[] costs;
  private final long average;
  private final Set<Integer> moved = new HashSet<>();
  private final List<String> owners;

  Spreading(Collection<PlannedShard> eligible, Assignment current, RangeLoads loads) {
    this.shards = eligible.stream().sorted(Comparator.comparing(PlannedShard::id)).toList();
    this.loads = loads;
    this.current = current;
    this.owners = new ArrayList<>(current.toList());
    long totalWeight = shards.stream().mapToLong(PlannedShard::weight).sum();
    quotas = new RangeShares[shards.size()];
    costs = new long[shards.size()];
    long total = 0;
    for (int i = 0; i < shards.size(); i++) {
      quotas[i] = new RangeShares(current.rangeCount(), shards.get(i).weight(), totalWeight);
      rangesOf.add(new ArrayList<>(current.rangesOf(shards.get(i).id())));
      costs[i] = rangesOf.get(i).stream().mapToLong(loads::costOf).sum();
      total += costs[i];
    }
    average = totalWeight == 0 ? 0 : total * SCALE / totalWeight;
  }

  /**
   * Returns the plan, with its moves in ascending range order.
   *
   * @param tolerancePercent how far a shard's load may exceed the average
   */
  AssignmentPlan plan(int tolerancePercent, int maxMoves) {
    while (moved.size() < maxMoves) {
      int hottest = extreme(1);
      int coldest = extreme(-1);
      if (hottest == coldest || load(hottest) * 100 <= average * (100 + tolerancePercent)) {
        break;
      }
      Exchange best = best(hottest, coldest, maxMoves - moved.size() >= 2);
      if (best == null || (load(hottest) - best.higherLoad()) * 100 < average * MIN_GAIN_PERCENT) {
        break;
      }
      move(best.heavy(), hottest, coldest);
      if (best.light() != NONE) {
        move(best.light(), coldest, hottest);
      }
    }
    return new AssignmentPlan(
        Assignment.of(owners),
        moved.stream()
            .sorted()
            .map(range ->
                new Move(range, current.toList().get(range), owners.get(range), Reason.HEAVY))
            .toList());
  }

  /** Returns the first shard with the highest load (sign 1) or the lowest load (sign -1). */
  private int extreme(int sign) {
    int extreme = 0;
    for (int shard = 1; shard < shards.size(); shard++) {
      if (sign * load(shard) > sign * load(extreme)) {
        extreme = shard;
      }
    }
    return extreme;
  }

  private @Nullable Exchange best(int hottest, int coldest, boolean mayExchange) {
    Exchange best = null;
    boolean mayMoveAlone =
        rangesOf.get(hottest).size() > quotas[hottest].least()
            && rangesOf.get(coldest).size() < quotas[coldest].most();
    if (mayMoveAlone) {
      for (int heavy : rangesOf.get(hottest)) {
        best = better(best, exchange(hottest, coldest, heavy, NONE));
      }
    }
    if (mayExchange) {
      for (int heavy : rangesOf.get(hottest)) {
        for (int light : rangesOf.get(coldest)) {
          best = better(best, exchange(hottest, coldest, heavy, light));
        }
      }
    }
    return best;
  }

  private static @Nullable Exchange better(@Nullable Exchange best, @Nullable Exchange other) {
    boolean isBetter = other != null && (best == null || other.higherLoad() < best.higherLoad());
    return isBetter ? other : best;
  }

  private @Nullable Exchange exchange(int hottest, int coldest, int heavy, int light) {
    if (moved.contains(heavy) || moved.contains(light)) {
      return null;
    }
    long difference = loads.costOf(heavy) - (light == NONE ? 0 : loads.costOf(light));
    long higher =
        Math.max(
            load(hottest, costs[hottest] - difference), load(coldest, costs[coldest] + difference));
    return new Exchange(heavy, light, higher);
  }

  private void move(int range, int from, int to) {
    rangesOf.get(from).remove((Integer) range);
    rangesOf.get(to).add(range);
    costs[from] -= loads.costOf(range);
    costs[to] += loads.costOf(range);
    owners.set(range, shards.get(to).id());
    moved.add(range);
  }

  private long load(int shard) {
    return load(shard, costs[shard]);
  }

  private long load(int shard, long cost) {
    return cost * SCALE / shards.get(shard).weight();
  }
}
