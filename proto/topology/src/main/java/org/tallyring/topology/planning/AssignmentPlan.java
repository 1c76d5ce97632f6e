package org.tallyring.topology.planning;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.tallyring.topology.assignment.Assignment;

/**
 * The moves that the controller intends, as a value that can be printed and inspected before it is
 * executed. Immutable.
 *
 * @param target the assignment after all moves
 * @param moves the differences from the current assignment, in ascending range order
 */
public record AssignmentPlan(Assignment target, List<Move> moves) {

  /** Copies the moves. */
  public AssignmentPlan {
    moves = List.copyOf(moves);
  }

  /** Summarizes the plan in one sentence, for logs and operators. */
  public String sentence() {
    Map<Reason, Integer> counts = new TreeMap<>();
    for (Move move : moves) {
      counts.merge(move.reason(), 1, Integer::sum);
    }
    return counts.entrySet().stream()
        .map(count ->
            "%s of %s ranges %s"
                .formatted(count.getValue(), target.rangeCount(), count.getKey().effect()))
        .collect(Collectors.joining("; "));
  }

  /**
   * Returns the part of this plan to execute now, under a limit on concurrent moves. All ranges
   * without a live owner move immediately; among the others, drained ranges go first. Planning
   * again on the step's target yields the rest, so the controller need not store a plan.
   *
   * @param moving the ranges that are already moving; they are not moved again until they arrive,
   *     unless their owner dies
   * @param maxConcurrent the maximum number of moves in progress
   */
  public AssignmentPlan step(Set<Integer> moving, int maxConcurrent) {
    Set<Move> next =
        moves.stream()
            .filter(move -> move.reason().canWait() && !moving.contains(move.rangeId()))
            .sorted(Comparator.comparing(Move::reason))
            .limit(Math.max(0, maxConcurrent - moving.size()))
            .collect(Collectors.toSet());
    List<Move> now = new ArrayList<>();
    List<String> owners = new ArrayList<>(target.toList());
    for (Move move : moves) {
      if (next.contains(move) || !move.reason().canWait()) {
        now.add(move);
      } else {
        owners.set(move.rangeId(), move.from());
      }
    }
    return new AssignmentPlan(Assignment.of(owners), now);
  }
}
