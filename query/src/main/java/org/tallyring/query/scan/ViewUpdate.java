package org.tallyring.query.scan;

import com.carrotsearch.hppc.IntObjectHashMap;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;

/**
 * Derives the next {@link RankedView} of a {@linkplain Scan#isMaintainable maintainable} scan from
 * the changes since the last one. The result equals that of a new scan. Not thread-safe.
 */
public final class ViewUpdate {

  private final RankedView view;
  private final RangeKeys keys;
  private final ValueRule rule;
  private final SlotSums deltas;
  private final IntObjectHashMap<ValueChoice> values = new IntObjectHashMap<>();
  private long order;
  private long unknown;
  private boolean lacksMatches;

  /**
   * Starts an update of a view that {@linkplain RankedView#hasAllLabels has all labels}. Each key
   * of the view must still have its slot in {@code keys}.
   */
  public ViewUpdate(RankedView view, RangeKeys keys) {
    this.view = view;
    this.keys = keys;
    rule = view.ranking.plan().getColumns(0).getRule();
    deltas = new SlotSums(keys.size());
  }

  private boolean hasValues() {
    return rule != ValueRule.VALUE_RULE_NONE;
  }

  /** Adds an increment or offers a value, in the order of the journal. */
  public void add(int slot, long amount, long timeMillis) {
    if (!hasValues()) {
      deltas.add(slot, amount);
      return;
    }
    if (!values.containsKey(slot)) {
      values.put(slot, new ValueChoice(rule));
    }
    values.get(slot).offer(amount, timeMillis, ++order);
  }

  /**
   * Adds the counts of buckets that enter the span, or with a sign of -1 subtracts those that
   * leave.
   */
  public void addAll(RankedView buckets, int sign) {
    RankedRows rows = buckets.ranking.rows();
    for (int row = 0; row < rows.size(); row++) {
      deltas.add(rows.slots[row], sign * rows.values[row]);
    }
    unknown += sign * buckets.summary().getUnknown();
    lacksMatches |= buckets.summary().getLacksMatches();
  }

  /** The new row of one key; empty if it is not ranked. */
  public Optional<KeyRow> row(int slot) {
    RankedRows rows = apply(new int[] {slot}, view.ranking.rowsOf(slot));
    return rows.size() == 0
        ? Optional.empty()
        : Optional.of(view.ranking.row(rows, 0).toBuilder().setSlot(slot).build());
  }

  /** The new view, without attributes. The arguments are those of {@link ScanResponse}. */
  public RankedView finish(long revision, OptionalLong previousStartMillis) {
    int[] slots =
        hasValues() ? Arrays.stream(values.keys().toArray()).sorted().toArray() : deltas.slots();
    RankedRows before = view.ranking.rowsOf(slots);
    RankedRows after = apply(slots, before);
    KeyRanking ranking = slots.length == 0 ? view.ranking : view.ranking.replace(before, after);
    Sum total = hasValues() ? chosen(after, ranking) : sum(before, after);
    ScanResponse.Builder summary =
        view.summary().toBuilder()
            .setTotal(total)
            .setRevision(revision)
            .setUnknown(unknown)
            .setUnknownBound(ColumnReader.bound(unknown))
            .setLacksMatches(lacksMatches)
            .clearPreviousStartMillis();
    previousStartMillis.ifPresent(summary::setPreviousStartMillis);
    summary.getGroupsBuilder(0).setKeys(ranking.size()).setSums(0, total);
    return new RankedView(summary.build(), ranking, RangeAttributes.NONE);
  }

  private RankedRows apply(int[] slots, RankedRows before) {
    RankedRows.Builder after = new RankedRows.Builder(before.plan, keys, slots.length);
    int row = 0;
    for (int slot : slots) {
      boolean ranked = row < before.size() && before.slots[row] == slot;
      if (hasValues()) {
        ValueChoice choice = values.getOrDefault(slot, new ValueChoice(rule));
        if (ranked) {
          choice.offer(before.values[row], before.timeMillis(row), 0);
        }
        if (choice.value() != Values.ABSENT) {
          after.add(slot, choice.value(), choice.timeMillis());
        }
      } else {
        long count = deltas.get(slot) + (ranked ? before.values[row] : 0);
        if (count != 0) {
          after.add(slot, count, 0);
        }
      }
      row += ranked ? 1 : 0;
    }
    return after.build();
  }

  private Sum sum(RankedRows before, RankedRows after) {
    Aggregate total = new Aggregate();
    total.add(view.summary().getTotal());
    total.addAll(before.values, -1);
    total.addAll(after.values, 1);
    return total.toProto();
  }

  private Sum chosen(RankedRows after, KeyRanking ranking) {
    Sum old = view.summary().getTotal();
    Aggregate total = Aggregate.chosenAmong(after, rule);
    if (rule == ValueRule.VALUE_RULE_LAST
        && after.size() > 0
        && total.toProto().getValue().getTimeMillis() == old.getValue().getTimeMillis()) {
      // A lower value with the same time may have replaced the chosen one.
      return Aggregate.chosenAmong(ranking.rows(), rule).toProto();
    }
    total.add(old);
    return total.toProto();
  }
}
