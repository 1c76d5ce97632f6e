package org.tallyring.query.scan;

import com.google.protobuf.UnsafeByteOperations;
import java.util.OptionalLong;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.hll.HllUnion;
import org.apache.datasketches.hll.TgtHllType;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;

/**
 * A sum of counts that may exceed 64 bits, plus a union of users; or a chosen value. Not
 * thread-safe.
 */
public final class Aggregate {

  /** The sum of a column that has none. */
  static final Sum NONE = Sum.newBuilder().setNone(true).build();

  private long count;
  private long wraps;
  private @Nullable HllUnion users;
  private boolean none;
  private @Nullable ValueChoice choice;

  void add(long delta) {
    long sum = count + delta;
    if (((count ^ sum) & (delta ^ sum)) < 0) {
      wraps += Long.signum(delta);
    }
    count = sum;
  }

  /** Adds counts, or with a sign of -1 subtracts them. */
  void addAll(long[] counts, int sign) {
    for (long each : counts) {
      // The lowest count has no negation.
      add(sign > 0 ? each : ~each);
    }
    add(sign > 0 ? 0 : counts.length);
  }

  /** The value that a rule chooses among some rows. */
  static Aggregate chosenAmong(RankedRows rows, ValueRule rule) {
    Aggregate total = new Aggregate();
    for (int row = 0; row < rows.size(); row++) {
      total.offer(rule, rows.values[row], rows.timeMillis(row));
    }
    return total;
  }

  void add(HllSketch sketch) {
    if (users == null) {
      users = new HllUnion(sketch.getLgConfigK());
    }
    users.update(sketch);
  }

  /** Offers the value of a key. Keys share no journal, so the higher value wins at equal times. */
  void offer(ValueRule rule, long value, long timeMillis) {
    if (choice == null) {
      choice = new ValueChoice(rule);
    }
    choice.offer(value, timeMillis, value);
  }

  /** Adds the sum of other keys. */
  public void add(Sum sum) {
    add(sum.getCount());
    wraps += sum.getWraps();
    none |= sum.getNone();
    if (sum.hasValue()) {
      offer(sum.getValue().getRule(), sum.getValue().getValue(), sum.getValue().getTimeMillis());
    }
    if (!sum.getUsers().isEmpty()) {
      add(HllSketch.heapify(sum.getUsers().toByteArray()));
    }
  }

  /** The message of this sum. */
  public Sum toProto() {
    Sum.Builder sum = Sum.newBuilder().setCount(count).setWraps(wraps).setNone(none);
    if (choice != null && choice.value() != Values.ABSENT) {
      sum.getValueBuilder()
          .setRule(choice.rule())
          .setValue(choice.value())
          .setTimeMillis(choice.timeMillis());
    }
    if (users != null) {
      sum.setUsers(
          UnsafeByteOperations.unsafeWrap(users.getResult(TgtHllType.HLL_8).toCompactByteArray()));
    }
    return sum.build();
  }

  /** As {@link #valueOf(Sum)}, but a column of values has its value, or {@link Values#ABSENT}. */
  public static OptionalLong valueOf(Sum sum, ScanColumn column) {
    return column.getRule() == ValueRule.VALUE_RULE_NONE
        ? valueOf(sum)
        : OptionalLong.of(sum.hasValue() ? sum.getValue().getValue() : Values.ABSENT);
  }

  /** Whether a count of a column stands for no value. */
  public static boolean isAbsent(long count, ScanColumn column) {
    return count == Values.ABSENT && column.getRule() != ValueRule.VALUE_RULE_NONE;
  }

  /** The value of a sum; empty if there is none, or if it exceeds 64 bits. */
  public static OptionalLong valueOf(Sum sum) {
    if (sum.getNone() || sum.getWraps() != 0) {
      return OptionalLong.empty();
    }
    // Unlike the default estimator, this one does not depend on the order in which ranges
    // responded.
    return OptionalLong.of(
        sum.getCount()
            + (sum.getUsers().isEmpty()
                ? 0
                : Math.round(
                    HllSketch.heapify(sum.getUsers().toByteArray()).getCompositeEstimate())));
  }
}
