package org.tallyring.query.scan;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.ObjIntConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;

/**
 * The ranked keys of one group in one range: a base, and the changes since it was built. Immutable,
 * so successive rankings share their base, and a reader of pages keeps its moment.
 */
final class KeyRanking {

  /** The present row of a probed key, and its older row here, if it has one. */
  private record Replacement(KeyRow present, RankedRows old) {}

  private final RankedRows base;

  /** The rows of the base that no longer hold. */
  private final RankedRows outdated;

  /** The rows that replace them, and those of new keys. */
  private final RankedRows changed;

  /** The rows that updates have copied since the base was built. */
  private final long copied;

  /** The counts by slot of each output column; empty if the value is the only count. */
  private final List<IntToLongFunction> outputs;

  KeyRanking(RankedRows base, List<IntToLongFunction> outputs) {
    this.base = base;
    this.outputs = outputs;
    changed = new RankedRows.Builder(base.plan, base.keys, 0).build();
    outdated = changed;
    copied = 0;
  }

  private KeyRanking(KeyRanking before, RankedRows outdated, RankedRows changed) {
    this.outdated = outdated;
    this.changed = changed;
    base = before.base;
    outputs = before.outputs;
    copied = before.copied + outdated.size() + changed.size();
  }

  int size() {
    return base.size() - outdated.size() + changed.size();
  }

  ScanPlan plan() {
    return base.plan;
  }

  /** See {@link RankedView#forEachPart}. */
  void forEachPart(ObjLongConsumer<Object> parts) {
    parts.accept(base, base.bytes() + (long) Long.BYTES * outputs.size() * base.keys.size());
    parts.accept(this, 1_024 + outdated.bytes() + changed.bytes());
    changed.keys.forEachPart(parts);
  }

  boolean hasAbandonedKeys() {
    return changed.keys.isAbandoned();
  }

  boolean isIndexed() {
    return base.isIndexed() && outdated.isIndexed() && changed.isIndexed();
  }

  /** The rows of those slots that are ranked. The slots must ascend. */
  RankedRows rowsOf(int... slots) {
    RankedRows.Builder found = new RankedRows.Builder(plan(), changed.keys, slots.length);
    IntUnaryOperator inChanged = changed.finder();
    IntUnaryOperator inOutdated = outdated.finder();
    IntUnaryOperator inBase = base.finder();
    for (int slot : slots) {
      int row = inChanged.applyAsInt(slot);
      int baseRow = row >= 0 || inOutdated.applyAsInt(slot) >= 0 ? -1 : inBase.applyAsInt(slot);
      if (row >= 0) {
        found.add(changed, row);
      } else if (baseRow >= 0) {
        found.add(base, baseRow);
      }
    }
    return found.build();
  }

  RangeKeys keys() {
    return changed.keys;
  }

  /** Visits rows that add up to all rows, with 1, or with -1 for those to subtract. */
  void forEachSigned(ObjIntConsumer<RankedRows> visitor) {
    visitor.accept(base, 1);
    visitor.accept(outdated, -1);
    visitor.accept(changed, 1);
  }

  /**
   * The ranking of the keys that pass some filters.
   *
   * @param sorted whether it will be searched. Many rows then inherit their order, which later
   *     updates keep
   */
  KeyRanking only(AttributeFilters filters, boolean sorted) {
    int[] few = filters.fewSlots(keys().size());
    if (few != null) {
      return new KeyRanking(rowsOf(few), outputs);
    }
    if (sorted) {
      forEachSigned((rows, sign) -> rows.sort());
    }
    return new KeyRanking(
        new KeyRanking(base.only(filters), outputs), outdated.only(filters), changed.only(filters));
  }

  /** All rows. */
  RankedRows rows() {
    return copied == 0 ? base : base.with(outdated.slots, changed);
  }

  /**
   * Replaces a result of {@link #rowsOf}. The changes are folded into a new base once copying them
   * has cost as much as that does.
   */
  KeyRanking replace(RankedRows before, RankedRows after) {
    RankedRows.Builder ofBase = new RankedRows.Builder(plan(), after.keys, before.size());
    IntUnaryOperator inChanged = changed.finder();
    for (int row = 0; row < before.size(); row++) {
      if (inChanged.applyAsInt(before.slots[row]) < 0) {
        ofBase.add(before, row);
      }
    }
    KeyRanking next =
        new KeyRanking(
            this, outdated.with(new int[0], ofBase.build()), changed.with(before.slots, after));
    return next.copied > base.size() ? new KeyRanking(next.rows(), outputs) : next;
  }

  /**
   * Adds the selected rows and the positions of probes to a group.
   *
   * @param inRange whether a key belongs to this range
   */
  void select(
      RowSelection selection,
      List<KeyRow> probes,
      Predicate<ByteString> inRange,
      ScanGroup.Builder group) {
    if (selection.getK() > 0) {
      group.addAllRows(
          page(
              selection.hasAfter() ? selection.getAfter() : null,
              selection.getSkip(),
              selection.getK()));
    }
    boolean equalTies = selection.getEqualTies();
    int keys = size();
    List<Replacement> replacements = new ArrayList<>();
    for (KeyRow probe : probes) {
      boolean current = probe.getCurrent() || selection.getAllCurrent();
      RankedRows old = current && inRange.test(probe.getKey()) ? differingRow(probe) : null;
      if (old != null) {
        replacements.add(new Replacement(probe, old));
        keys += 1 - old.size();
        group.setKeys(keys);
      }
    }
    Comparator<KeyRow> order =
        equalTies
            ? (row, other) ->
                RowOrder.compare(plan().getAscending(), row.getValue(), other.getValue())
            : RowOrder.of(plan().getAscending());
    for (KeyRow probe : probes) {
      boolean current = probe.getCurrent() || selection.getAllCurrent();
      RankedRows own = !current && inRange.test(probe.getKey()) ? differingRow(probe) : null;
      int before =
          countBefore(probe, equalTies) - (own == null ? 0 : own.countBefore(probe, equalTies));
      for (Replacement each : replacements) {
        before +=
            (order.compare(each.present(), probe) < 0 ? 1 : 0)
                - each.old().countBefore(probe, equalTies);
      }
      ProbePosition.Builder position = ProbePosition.newBuilder().setBefore(before);
      neighbors(probe, -1, selection.getNeighbors()).forEach(position::addAbove);
      neighbors(probe, 1, selection.getNeighbors()).forEach(position::addBelow);
      group.addPositions(position);
    }
  }

  private int countBefore(KeyRow pivot, boolean onlyValue) {
    return base.countBefore(pivot, onlyValue)
        - outdated.countBefore(pivot, onlyValue)
        + changed.countBefore(pivot, onlyValue);
  }

  /**
   * A probe can be newer than this ranking. Returns its key's row here, if any, or null if that is
   * known to equal it.
   */
  private @Nullable RankedRows differingRow(KeyRow probe) {
    RangeKeys keys = changed.keys;
    // Named and selected keys have their own numbering.
    int slot =
        probe.hasSlot() && plan().getKeysCount() == 0 && !keys.isSelection() ? probe.getSlot() : -1;
    if (slot < 0 || (slot < keys.size() && keys.compare(slot, probe.getKey().toByteArray()) != 0)) {
      if (countThrough(probe) > countBefore(probe, false)) {
        return null;
      }
      slot = keys.slotOf(probe.getKey());
    }
    RankedRows own = rowsOf(slot);
    boolean equal =
        own.size() == 1
            && own.values[0] == probe.getValue()
            && own.tieMillis(0) == probe.getTimeMillis();
    return equal ? null : own;
  }

  /** As {@link #countBefore}, including an equal row. */
  private int countThrough(KeyRow pivot) {
    ByteString successor = pivot.getKey().concat(ByteString.copyFrom(new byte[1]));
    return countBefore(pivot.toBuilder().setKey(successor).build(), false);
  }

  private List<KeyRow> page(@Nullable KeyRow after, int skip, int limit) {
    if (skip == 0) {
      return nearest(after, 1, limit);
    }
    long start = (long) skip + (after == null ? 0 : countThrough(after));
    if (start >= size()) {
      return List.of();
    }
    // The last skipped row is the later of the last skipped ones of the two parts.
    KeyRow last =
        Stream.of(base, changed)
            .flatMap(rows -> {
              int[] order = rows.sort();
              int end =
                  RankedRows.endOfPrefix(order, 0, row -> countThrough(row(rows, row)) <= start);
              return end == 0 ? Stream.empty() : Stream.of(row(rows, order[end - 1]));
            })
            .max(RowOrder.of(plan().getAscending()))
            .orElseThrow();
    return nearest(last, 1, limit);
  }

  private List<KeyRow> neighbors(KeyRow probe, int direction, int limit) {
    return limit == 0
        ? List.of()
        : nearest(probe, direction, limit + 1).stream()
            .filter(row -> !row.getKey().equals(probe.getKey()))
            .limit(limit)
            .toList();
  }

  private List<KeyRow> nearest(@Nullable KeyRow pivot, int direction, int limit) {
    Stream<KeyRow> ofBase =
        base.nearest(pivot, direction, limit, row -> outdated.find(base.slots[row]) < 0)
            .mapToObj(row -> row(base, row));
    if (changed.size() == 0) {
      return ofBase.toList();
    }
    Comparator<KeyRow> order = RowOrder.of(plan().getAscending());
    return Stream.concat(
            ofBase,
            changed
                .nearest(pivot, direction, limit, row -> true)
                .mapToObj(row -> row(changed, row)))
        .sorted(direction > 0 ? order : order.reversed())
        .limit(limit)
        .toList();
  }

  KeyRow row(RankedRows rows, int row) {
    KeyRow.Builder message =
        KeyRow.newBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(rows.keys.get(rows.slots[row])))
            .setValue(rows.values[row])
            .setTimeMillis(rows.tieMillis(row));
    outputs.forEach(output -> message.addCounts(output.applyAsLong(rows.slots[row])));
    return (outputs.isEmpty() ? message.addCounts(rows.values[row]) : message).build();
  }
}
