package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import org.tallyring.proto.internal.v1.DeletedNames;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotInts;
import org.tallyring.shardserver.engine.layer.Deletions;

/**
 * Tracks a namespace's key deletions by slot. Layers need the deletion's number to hide cells, and
 * its time determines how long event ids reserve the slot. Undoing an import also needs to know
 * which deletions preceded the slot's current key.
 */
public final class DeletedKeys {

  private final KeyTable keys;
  private int count;

  private final SlotInts numbers = new SlotInts();
  private final SlotInts ticks = new SlotInts();
  private final SlotInts addedAfter = new SlotInts();
  private final Map<String, OfMetric> byMetric = new TreeMap<>();

  /** By metric, the keys that layers of heavy hitters hide until a flush has rewritten them. */
  private final Map<String, List<DeletedNames>> names = new HashMap<>();

  /** No reserved slot was deleted before this tick. */
  private int oldestTick = Integer.MAX_VALUE;

  /** The deletions up to now. Immutable. */
  public record Frozen(
      Deletions deletions, IntUnaryOperator tickOf, SortedMap<String, OfMetric> byMetric) {}

  /**
   * Each slot's last deletion from one metric alone.
   *
   * @param idsBefore a tick that separates the slot's earlier event ids from its later ones
   */
  public record OfMetric(SlotInts numbers, SlotInts idsBefore) {}

  DeletedKeys(KeyTable keys) {
    this.keys = keys;
    keys.onAdded(slot -> noteAdded(slot, count));
  }

  /** Records the number of deletions that preceded a slot's current key. */
  public void noteAdded(int slot, int deletions) {
    if (deletions > 0) {
      addedAfter.set(slot, deletions);
    }
  }

  /** The number of deletions that preceded all counts of a slot in a metric. */
  public int countedAfter(String metric, int slot) {
    OfMetric deleted = byMetric.get(metric);
    return Math.max(addedAfter.get(slot), deleted == null ? 0 : deleted.numbers.get(slot));
  }

  /** See {@link OfMetric}; 0 unless the slot's current key was deleted from the metric. */
  public int idsBefore(String metric, int slot) {
    OfMetric deleted = byMetric.get(metric);
    return deleted != null && deleted.numbers.get(slot) > numbers.get(slot)
        ? deleted.idsBefore.get(slot)
        : 0;
  }

  /** The number of deletions that preceded each slot's current key. Any thread may read it. */
  public IntUnaryOperator frozenAddedAfter() {
    return addedAfter.frozen()::get;
  }

  public int count() {
    return count;
  }

  /** The deletions up to now, to be read on any thread. */
  public Frozen frozen() {
    SortedMap<String, OfMetric> metrics = new TreeMap<>();
    byMetric.forEach((metric, of) ->
        metrics.put(metric, new OfMetric(of.numbers.frozen(), of.idsBefore.frozen())));
    return new Frozen(
        new Deletions(count, numbers.frozen(), new SlotInts(), List.of()),
        ticks.frozen()::get,
        metrics);
  }

  /** The deletions that the layers of a metric must hide. */
  public Deletions of(String metric) {
    OfMetric deleted = byMetric.get(Sampling.ownerOf(metric));
    return new Deletions(
        count,
        numbers.frozen(),
        deleted == null ? new SlotInts() : deleted.numbers.frozen(),
        namesOf(metric));
  }

  public List<DeletedNames> namesOf(String metric) {
    return List.copyOf(names.getOrDefault(metric, List.of()));
  }

  public void addNames(String metric, DeletedNames deleted) {
    names.computeIfAbsent(metric, absent -> new ArrayList<>()).add(deleted);
  }

  /** Drops the names of the deletions up to a number, which all layers reflect. */
  public void dropNames(int reflected) {
    names.values().forEach(list -> list.removeIf(deleted -> deleted.getNumber() <= reflected));
  }

  /**
   * Removes keys from the key table.
   *
   * @param reserve whether they may have event ids
   * @param tick an upper bound of the ticks of their event ids
   */
  public void delete(BitSet slots, boolean reserve, int tick) {
    count++;
    slots.stream().forEach(slot -> numbers.set(slot, count));
    if (reserve) {
      slots.stream().forEach(slot -> ticks.set(slot, tick));
      oldestTick = Math.min(oldestTick, tick);
    }
    keys.remove(slots, reserve);
  }

  /** Records a deletion from one metric. The keys keep their slots. */
  public void deleteFrom(String metric, BitSet slots, int tick) {
    count++;
    slots.stream()
        .forEach(
            slot -> noteDeleted(metric, slot, count, Math.max(tick, idsBefore(metric, slot)) + 1));
  }

  /** Sets a slot's entry in {@link OfMetric}. */
  public void noteDeleted(String metric, int slot, int number, int idsBefore) {
    OfMetric deleted =
        byMetric.computeIfAbsent(metric, absent -> new OfMetric(new SlotInts(), new SlotInts()));
    deleted.numbers.set(slot, number);
    deleted.idsBefore.set(slot, idsBefore);
  }

  void dropMetric(String metric) {
    byMetric.remove(metric);
    names.remove(metric);
  }

  /** Restores {@link #count}, which no slot shows if the last deletion's metric was dropped. */
  public void restoreCount(int restored) {
    count = restored;
  }

  /** Frees the reserved slots whose event ids have all expired. */
  public void release(int expiredBefore) {
    if (oldestTick >= expiredBefore) {
      return;
    }
    oldestTick = Integer.MAX_VALUE;
    for (int slot : keys.reservedSlots()) {
      if (ticks.get(slot) < expiredBefore) {
        keys.free(slot);
      } else {
        oldestTick = Math.min(oldestTick, ticks.get(slot));
      }
    }
  }

  /** Restores the number of a slot's last deletion from a snapshot. */
  public void restore(int slot, int number) {
    numbers.set(slot, number);
    count = Math.max(count, number);
  }

  /** Restores the deletion time of a reserved slot from a snapshot. */
  public void restoreTick(int slot, int tick) {
    ticks.set(slot, tick);
    oldestTick = Math.min(oldestTick, tick);
  }

  long bytes() {
    long bytes = numbers.bytes() + ticks.bytes() + addedAfter.bytes();
    for (OfMetric deleted : byMetric.values()) {
      bytes += deleted.numbers.bytes() + deleted.idsBefore.bytes();
    }
    return bytes;
  }
}
