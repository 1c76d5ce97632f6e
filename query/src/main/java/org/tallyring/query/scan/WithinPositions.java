package org.tallyring.query.scan;

import com.google.common.collect.Lists;
import com.google.common.collect.ObjectArrays;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.WithinProbes;

/**
 * Locates probes among the ranked keys under each of some attribute values. One pass over those
 * keys serves all values, so no value needs a sorted ranking of its own. An instance runs once.
 */
final class WithinPositions {
  /** The keys under one value. */
  private static final class Subtree {
    /** The indexes of the probes in the request, in rank order. */
    final int[] indexes;

    final KeyRow[] probes;
    final long[] values;
    final byte[][] keys;

    /** By the first probe that they rank before; the last element has those after all probes. */
    final long[] rows;

    /** In a pass in rank order, the first probe that it has not reached. */
    int next;

    Subtree(List<Integer> indexes, WithinProbes request) {
      List<KeyRow> ranked = Lists.transform(indexes, request::getRows);
      this.indexes = Ints.toArray(indexes);
      probes = ranked.toArray(KeyRow[]::new);
      values = ranked.stream().mapToLong(KeyRow::getValue).toArray();
      keys = ranked.stream().map(probe -> probe.getKey().toByteArray()).toArray(byte[][]::new);
      rows = new long[probes.length + 1];
    }
  }

  private final WithinProbes request;
  private final boolean equalTies;
  private final AttributeColumn column;
  private final List<Subtree> subtrees = new ArrayList<>();
  private final BitSet ids = new BitSet();
  private final Subtree[] @Nullable [] subtreesById;
  private final BitSet probedSlots = new BitSet();

  WithinPositions(RowSelection selection, AttributeColumn column) {
    this.column = column;
    request = selection.getWithin();
    equalTies = selection.getEqualTies();
    subtreesById = new Subtree[column.idLimit()][];
    BitSet under = new BitSet();
    for (WithinProbes.Value value : request.getValuesList()) {
      Subtree subtree = new Subtree(value.getRowsList(), request);
      subtrees.add(subtree);
      under.clear();
      column.findIds(value.getValue(), /* subtree= */ true, under);
      ids.or(under);
      for (int id = under.nextSetBit(0); id >= 0; id = under.nextSetBit(id + 1)) {
        Subtree[] known = subtreesById[id];
        subtreesById[id] =
            known == null ? new Subtree[] {subtree} : ObjectArrays.concat(known, subtree);
      }
    }
  }

  /**
   * One group for each value, with the number of keys that are not probed, and the positions.
   *
   * @param inRange whether a key belongs to this range
   */
  List<ScanGroup> in(KeyRanking ranking, Predicate<ByteString> inRange) {
    RangeKeys keys = ranking.keys();
    request.getRowsList().stream()
        .filter(probe -> inRange.test(probe.getKey()))
        .mapToInt(probe -> slotOf(probe, keys))
        .filter(slot -> slot >= 0)
        .forEach(probedSlots::set);
    int[] few = column.slotsOf(ids, AttributeFilters.maxLookups(keys.size()));
    if (few == null) {
      ranking.forEachSigned(this::countInRankOrder);
    } else {
      count(ranking.rowsOf(few));
    }
    List<ScanGroup> groups = new ArrayList<>();
    for (Subtree subtree : subtrees) {
      ScanGroup.Builder group = ScanGroup.newBuilder();
      group.getIdBuilder().setValue(request.getValues(groups.size()).getValue());
      long before = 0;
      for (int probe = 0; probe < subtree.probes.length; probe++) {
        before += subtree.rows[probe];
        group.addPositions(ProbePosition.newBuilder().setBefore(before));
      }
      groups.add(group.setKeys(before + subtree.rows[subtree.probes.length]).build());
    }
    return groups;
  }

  private static int slotOf(KeyRow probe, RangeKeys keys) {
    int hint = probe.getSlot();
    return hint >= 0 && hint < keys.size() && keys.compare(hint, probe.getKey().toByteArray()) == 0
        ? hint
        : keys.slotOf(probe.getKey());
  }

  private void count(RankedRows rows) {
    for (int row = 0; row < rows.size(); row++) {
      Subtree[] above = subtreesById[column.idOf(rows.slots[row])];
      if (above != null && !probedSlots.get(rows.slots[row])) {
        for (Subtree subtree : above) {
          subtree.rows[firstProbeAfter(rows, row, subtree)]++;
        }
      }
    }
  }

  /**
   * As {@link #count}, for many rows. Most of them are tied with some probe, and their order, which
   * the overall ranks have built, saves comparing their keys.
   */
  private void countInRankOrder(RankedRows rows, int sign) {
    int[] order = rows.sort();
    int[] before =
        request.getRowsList().stream().mapToInt(row -> rows.countBefore(row, equalTies)).toArray();
    subtrees.forEach(subtree -> subtree.next = 0);
    for (int at = 0; at < order.length; at++) {
      int slot = rows.slots[order[at]];
      Subtree[] above = subtreesById[column.idOf(slot)];
      if (above != null && !probedSlots.get(slot)) {
        for (Subtree subtree : above) {
          while (subtree.next < subtree.indexes.length
              && before[subtree.indexes[subtree.next]] <= at) {
            subtree.next++;
          }
          subtree.rows[subtree.next] += sign;
        }
      }
    }
  }

  private int firstProbeAfter(RankedRows rows, int row, Subtree subtree) {
    boolean ascending = rows.plan.getAscending();
    int low = 0;
    for (int high = subtree.probes.length; low < high; ) {
      int middle = (low + high) >>> 1;
      int order = RowOrder.compare(ascending, rows.values[row], subtree.values[middle]);
      if (order == 0) {
        order = rows.compare(row, subtree.probes[middle], subtree.keys[middle], equalTies);
      }
      if (order < 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
