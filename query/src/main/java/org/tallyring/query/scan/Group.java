package org.tallyring.query.scan;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.Sum;

/** The columns of one group in one range, and the keys that its conditions select. */
final class Group {

  private static final int KEYS_PER_CHECKPOINT = 1 << 12;

  private final ScanPlan plan;
  private final RangeKeys keys;
  private final List<GroupColumn> columns;
  private final @Nullable IntToLongFunction[] byKey;
  private final IntPredicate selected;

  /**
   * Applies the plan's conditions.
   *
   * @param matching by slot, whether a key passes the key filters; null if all do
   */
  Group(ScanPlan plan, RangeKeys keys, List<GroupColumn> columns, boolean @Nullable [] matching) {
    this.plan = plan;
    this.keys = keys;
    this.columns = columns;
    byKey = new IntToLongFunction[columns.size()];
    boolean[] passing = plan.getConditionsCount() == 0 ? matching : applyConditions(matching);
    selected = passing == null ? slot -> true : slot -> passing[slot];
  }

  private boolean[] applyConditions(boolean @Nullable [] matching) {
    boolean[] passing = matching == null ? new boolean[keys.size()] : matching.clone();
    if (matching == null) {
      Arrays.fill(passing, true);
    }
    for (Condition condition : plan.getConditionsList()) {
      IntToLongFunction counts = byKey(condition.getColumn());
      ScanColumn column = plan.getColumns(condition.getColumn());
      LongPredicate holds = CountConditions.predicate(condition.getFilter());
      for (int slot = 0; slot < passing.length; slot++) {
        if (passing[slot]) {
          long count = counts.applyAsLong(slot);
          passing[slot] = !Aggregate.isAbsent(count, column) && holds.test(count);
        }
      }
    }
    return passing;
  }

  private IntToLongFunction byKey(int column) {
    IntToLongFunction counts = byKey[column];
    if (counts == null) {
      counts = columns.get(column).byKey();
      byKey[column] = counts;
    }
    return counts;
  }

  IntPredicate selected() {
    return selected;
  }

  /** The sum of a column over the selected keys. */
  Sum sum(int column) {
    return sum(column, selected);
  }

  /** The sum of the first column before conditions. */
  Sum total() {
    return sum(0, slot -> true);
  }

  private Sum sum(int index, IntPredicate over) {
    GroupColumn column = columns.get(index);
    return column.isOfHeavyHitters() && plan.getKeysCount() == 0
        ? Aggregate.NONE
        : column.sum(over);
  }

  /** Ranks the selected keys. */
  KeyRanking rank(Scorer scorer, Runnable checkpoint) {
    int[] inputs = scorer.inputs();
    IntToLongFunction[] counts =
        Arrays.stream(inputs).mapToObj(this::byKey).toArray(IntToLongFunction[]::new);
    long[] row = new long[columns.size()];
    GroupColumn first = columns.get(0);
    int[] candidates =
        scorer.needsFirstInput() && !plan.getZeros() ? columns.get(inputs[0]).usedSlots() : null;
    int size = candidates == null ? keys.size() : candidates.length;
    RankedRows.Builder rows = new RankedRows.Builder(plan, keys, size);
    for (int index = 0; index < size; index++) {
      int slot = candidates == null ? index : candidates[index];
      if (index % KEYS_PER_CHECKPOINT == 0) {
        checkpoint.run();
      }
      if (!selected.test(slot)) {
        continue;
      }
      for (int i = 0; i < inputs.length; i++) {
        row[inputs[i]] = counts[i].applyAsLong(slot);
      }
      if (scorer.isDefined(row) && scorer.mayBeRanked(row)) {
        long value = scorer.value(row);
        if (scorer.isRanked(row, value) || (plan.getZeros() && keys.exists(slot))) {
          rows.add(slot, value, rows.timed ? first.timeMillis(slot) : 0);
        }
      }
    }
    List<IntToLongFunction> outputs =
        plan.getOutputs() == 1 && !plan.hasScoring()
            ? List.of()
            : IntStream.range(0, plan.getOutputs()).mapToObj(this::byKey).toList();
    return new KeyRanking(rows.build(), outputs);
  }
}
