package org.tallyring.query.scan;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;

/** Chooses the value of each key in one column of one group. */
final class ValueColumn {

  private final ValueRule rule;
  private final GroupColumn.Mode mode;
  private final int keys;

  /** By slot, in mode {@code DENSE}. Allocated for the first value. */
  private long[] values = {};

  private long[] times = {};
  private long[] orders = {};

  /** By slot, in the other modes. */
  private final Map<Integer, ValueChoice> sparse = new HashMap<>();

  private long latestMillis = Long.MIN_VALUE;

  ValueColumn(ValueRule rule, GroupColumn.Mode mode, int keys) {
    this.rule = rule;
    this.mode = mode;
    this.keys = keys;
  }

  void offer(int slot, long value, long timeMillis, long order) {
    if (mode == GroupColumn.Mode.DENSE) {
      offerDense(slot, value, timeMillis, order);
    } else if (mode == GroupColumn.Mode.LIST) {
      choiceOf(slot).offer(value, timeMillis, order);
    } else if (rule != ValueRule.VALUE_RULE_LAST) {
      choiceOf(0).offer(value, timeMillis, order);
    } else if (timeMillis >= latestMillis) {
      // Only the keys with the latest time can have the total, but each must be decided first.
      if (timeMillis > latestMillis) {
        sparse.clear();
        latestMillis = timeMillis;
      }
      choiceOf(slot).offer(value, timeMillis, order);
    }
  }

  private ValueChoice choiceOf(int slot) {
    return sparse.computeIfAbsent(slot, absent -> new ValueChoice(rule));
  }

  private void offerDense(int slot, long value, long timeMillis, long order) {
    if (values.length == 0) {
      values = new long[keys];
      times = new long[keys];
      orders = new long[keys];
      Arrays.fill(values, Values.ABSENT);
    }
    if (values[slot] == Values.ABSENT
        || Values.replaces(
            rule, value, timeMillis, order, values[slot], times[slot], orders[slot])) {
      values[slot] = value;
      times[slot] = timeMillis;
      orders[slot] = order;
    }
  }

  /** The value of each key, or {@link Values#ABSENT}. Not in mode {@code SUM}. */
  IntToLongFunction byKey() {
    long[] dense = values;
    return dense.length > 0
        ? slot -> dense[slot]
        : slot -> {
          ValueChoice choice = sparse.get(slot);
          return choice == null ? Values.ABSENT : choice.value();
        };
  }

  /** Visits the slots that have a value. Not in mode {@code SUM}. */
  void forEachSlot(IntConsumer visitor) {
    IntStream.range(0, values.length)
        .filter(slot -> values[slot] != Values.ABSENT)
        .forEach(visitor);
    sparse.keySet().forEach(visitor::accept);
  }

  /** The event time of the value of a key that has one. */
  long timeMillis(int slot) {
    return times.length > 0 ? times[slot] : Objects.requireNonNull(sparse.get(slot)).timeMillis();
  }

  /** The value that the rule chooses among the selected keys; in mode {@code SUM} among all. */
  Sum total(IntPredicate selected) {
    Aggregate total = new Aggregate();
    for (int slot = 0; slot < values.length; slot++) {
      if (selected.test(slot)) {
        total.offer(rule, values[slot], times[slot]);
      }
    }
    sparse.forEach((slot, choice) -> {
      if (mode == GroupColumn.Mode.SUM || selected.test(slot)) {
        total.offer(rule, choice.value(), choice.timeMillis());
      }
    });
    return total.toProto();
  }
}
