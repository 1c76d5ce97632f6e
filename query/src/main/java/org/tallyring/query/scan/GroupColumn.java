package org.tallyring.query.scan;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.hll.HllUnion;
import org.apache.datasketches.hll.TgtHllType;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;

/** Collects the cells of one column in one group, in the form that the scan needs. */
final class GroupColumn {

  /** How cells are held. */
  enum Mode {
    /** Only their sum. */
    SUM,
    /** By slot. */
    DENSE,
    /** In a list, for when many groups are filled at once or few keys have cells. */
    LIST
  }

  /** Receives keys whose count is above 0. */
  interface ActiveKeys {
    void accept(int slot, long count);
  }

  /** Unites a key's sketches as they arrive, so that a scan does not retain what it reads. */
  private record UnitedUsers(HllUnion union) implements Users {

    static Users of(Users earlier, Users next) {
      HllSketch sketch = next.sketch();
      if (earlier instanceof UnitedUsers united) {
        united.union.update(sketch);
        return united;
      }
      HllUnion union = new HllUnion(sketch.getLgConfigK());
      union.update(earlier.sketch());
      union.update(sketch);
      return new UnitedUsers(union);
    }

    /** The default estimator depends on the order of the parts, which a restore changes. */
    @Override
    public long users() {
      return Math.round(union.getCompositeEstimate());
    }

    @Override
    public HllSketch sketch() {
      return union.getResult(TgtHllType.HLL_8);
    }
  }

  private static final int INITIAL_CAPACITY = 16;
  private static final long[] NO_COUNTS = {};
  private static final int[] NO_SLOTS = {};

  private final Mode mode;
  private final int keys;
  private final Aggregate sum = new Aggregate();
  private final Map<Integer, Users> users = new HashMap<>();

  private @Nullable SlotSums bySlot;

  /** In mode {@link Mode#LIST}, next to {@link #slots}. */
  private long[] counts = NO_COUNTS;

  private int[] slots = NO_SLOTS;
  private int size;
  private boolean empty = true;

  /** Replaces the cells of heavy hitters. */
  private @Nullable IntToLongFunction lookup;

  /** Replaces the cells if the metric keeps values. */
  private final @Nullable ValueColumn values;

  GroupColumn(Mode mode, int keys, ValueRule rule) {
    values = rule == ValueRule.VALUE_RULE_NONE ? null : new ValueColumn(rule, mode, keys);
    this.mode = mode;
    this.keys = keys;
  }

  static GroupColumn ofHeavyHitters(IntToLongFunction lookup, int keys) {
    GroupColumn column = new GroupColumn(Mode.DENSE, keys, ValueRule.VALUE_RULE_NONE);
    column.lookup = lookup;
    column.empty = false;
    return column;
  }

  void add(int slot, long count) {
    empty = false;
    if (mode == Mode.DENSE) {
      if (bySlot == null) {
        bySlot = new SlotSums(keys);
      }
      bySlot.add(slot, count);
    } else if (mode == Mode.SUM) {
      sum.add(count);
    } else {
      if (size == slots.length) {
        slots = Arrays.copyOf(slots, Math.max(INITIAL_CAPACITY, 2 * size));
        counts = Arrays.copyOf(counts, slots.length);
      }
      slots[size] = slot;
      counts[size++] = count;
    }
  }

  void add(int slot, Users ofSlot) {
    empty = false;
    if (mode == Mode.SUM) {
      sum.add(ofSlot.sketch());
    } else {
      users.merge(slot, ofSlot, UnitedUsers::of);
    }
  }

  void offer(int slot, long value, long timeMillis, long order) {
    empty = false;
    Objects.requireNonNull(values).offer(slot, value, timeMillis, order);
  }

  /** The event time of the value of a key that has one. */
  long timeMillis(int slot) {
    return Objects.requireNonNull(values).timeMillis(slot);
  }

  /** Adds the estimated users of another column in the same mode. */
  void addEstimates(GroupColumn other) {
    if (mode == Mode.SUM && !other.empty) {
      add(0, Aggregate.valueOf(other.sum.toProto()).orElse(0));
    }
    other.users.forEach((slot, ofKey) -> add(slot, ofKey.users()));
  }

  Mode mode() {
    return mode;
  }

  boolean isEmpty() {
    return empty;
  }

  boolean isOfHeavyHitters() {
    return lookup != null;
  }

  boolean isAdditive() {
    return lookup == null && users.isEmpty();
  }

  /** The count of each key. Users are estimated on each call. Not in mode {@link Mode#SUM}. */
  IntToLongFunction byKey() {
    if (values != null) {
      return values.byKey();
    }
    if (lookup != null) {
      return lookup;
    }
    return users.isEmpty() ? sums()::get : slot -> estimate(users.get(slot));
  }

  /** Ascending slots, among which are all that have a count. Null if any slot may have one. */
  int @Nullable [] usedSlots() {
    return values == null && isAdditive() ? sums().slots() : null;
  }

  /** Visits slots among which are all that have a cell. Not for heavy hitters. */
  void forEachSlot(IntConsumer visitor) {
    if (values != null) {
      values.forEachSlot(visitor);
    }
    users.keySet().forEach(visitor::accept);
    Arrays.stream(sums().slots()).forEach(visitor);
  }

  /** Returns a function from some slots to their column, in which their indexes are their slots. */
  Function<int[], GroupColumn> selector(ValueRule rule) {
    IntToLongFunction bySlots = values == null ? sums()::get : values.byKey();
    return selected -> {
      GroupColumn part = new GroupColumn(Mode.DENSE, selected.length, rule);
      for (int index = 0; index < selected.length; index++) {
        long count = bySlots.applyAsLong(selected[index]);
        Users ofKey = users.isEmpty() ? null : users.get(selected[index]);
        if (values != null && count != Values.ABSENT) {
          part.offer(index, count, timeMillis(selected[index]), 0);
        } else if (ofKey != null) {
          part.add(index, ofKey);
        } else if (values == null && count != 0) {
          part.add(index, count);
        }
      }
      return part;
    };
  }

  private SlotSums sums() {
    if (bySlot != null) {
      return bySlot;
    }
    SlotSums sums = new SlotSums(keys);
    for (int i = 0; i < size; i++) {
      sums.add(slots[i], counts[i]);
    }
    return sums;
  }

  private static long estimate(@Nullable Users ofKey) {
    return ofKey == null ? 0 : ofKey.users();
  }

  /**
   * Visits the slots whose count is above 0. Any number of users is a count of 1. Only in mode
   * {@link Mode#LIST}.
   *
   * @param scratch one element per key, all 0 before and after
   */
  void forEachActive(long[] scratch, ActiveKeys consumer) {
    users.keySet().forEach(slot -> consumer.accept(slot, 1));
    for (int i = 0; i < size; i++) {
      scratch[slots[i]] += counts[i];
    }
    for (int i = 0; i < size; i++) {
      if (scratch[slots[i]] > 0) {
        consumer.accept(slots[i], scratch[slots[i]]);
      }
      scratch[slots[i]] = 0;
    }
  }

  /** The sum over selected keys. In mode {@link Mode#SUM} it is over all keys. */
  Sum sum(IntPredicate selected) {
    if (values != null) {
      return values.total(selected);
    }
    if (mode == Mode.SUM) {
      return sum.toProto();
    }
    Aggregate total = new Aggregate();
    if (bySlot != null) {
      for (int slot : bySlot.slots()) {
        total.add(selected.test(slot) ? bySlot.get(slot) : 0);
      }
    }
    int cells = lookup != null ? keys : size;
    for (int i = 0; i < cells; i++) {
      if (selected.test(mode == Mode.DENSE ? i : slots[i])) {
        total.add(lookup == null ? counts[i] : lookup.applyAsLong(i));
      }
    }
    users.forEach((slot, ofKey) -> {
      if (selected.test(slot)) {
        total.add(ofKey.sketch());
      }
    });
    return total.toProto();
  }
}
