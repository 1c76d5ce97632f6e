package org.tallyring.shardserver.engine.query;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.AbstractList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.query.scan.AttributeFilters;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.RangeAttributes;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeKeys;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.counts.KeysNotHeldException;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.Tombstone;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/** A point-in-time view of the counts that a scan reads, created on the range's writer. */
final class FrozenRange implements RangeCounts {

  private final Scan scan;
  private final RangeKeys stored;
  private final Map<String, FrozenMetric> metrics = new HashMap<>();

  /** By slot, the index of each named or selected key that the range holds. */
  private final Map<Integer, Integer> indexes = new HashMap<>();

  /**
   * The slots of the named keys, or of the few that pass the attribute filters. Only these are
   * read, and numbered by their indexes. Null if all keys are read.
   */
  private final int @Nullable [] selected;

  private final RangeAttributes attributes;
  private @Nullable RangeKeys keys;

  FrozenRange(NamespaceCounts namespace, Scan scan) {
    this.scan = scan;
    KeyTable table = namespace.keys();
    stored = keysOf(namespace);
    List<ByteString> named = scan.plan().getKeysList();
    RangeAttributes all = namespace.frozenAttributes();
    selected =
        named.isEmpty()
            ? new AttributeFilters(scan.plan().getAttributeFiltersList(), all)
                .fewSlots(table.size())
            : named.stream().mapToInt(key -> table.slotOf(key.toByteArray())).toArray();
    attributes = selected == null ? all : all.select(selected);
    for (int index = 0; selected != null && index < selected.length; index++) {
      indexes.put(selected[index], index);
    }
    indexes.remove(KeyTable.NO_SLOT);
    if (scan.plan().getKind() == ScanPlan.Kind.KIND_ATTRIBUTES) {
      return;
    }
    for (String name : scan.bounds().keySet()) {
      MetricCounts counts = namespace.metric(name);
      if (counts != null && !counts.strategy().usesSlots() && scan.needsEveryKey(name)) {
        throw new KeysNotHeldException(name);
      }
      if (counts != null) {
        metrics.put(
            name,
            new FrozenMetric(
                namespace, counts, scan, selected == null ? null : indexes, this::keys));
      }
    }
  }

  static RangeKeys keysOf(NamespaceCounts namespace) {
    KeyTable table = namespace.keys();
    boolean evictable = namespace.history().isCrowded() && table.bytes() <= EvictionCost.MAX_BYTES;
    return new StoredKeys(table.frozenKeys(), table.size(), evictable);
  }

  @Override
  public RangeKeys keys() {
    if (keys == null) {
      keys = visibleKeys();
    }
    return keys;
  }

  private RangeKeys visibleKeys() {
    if (scan.plan().getKeysCount() > 0) {
      return RangeKeys.of(scan.plan().getKeysList(), Set.copyOf(indexes.values())::contains);
    }
    if (selected != null) {
      return stored.select(selected);
    }
    FrozenMetric ranked = metrics.get(scan.plan().getColumns(0).getMetric());
    if (ranked == null || ranked.kind() != MetricCells.Kind.HEAVY_HITTERS) {
      return stored;
    }
    // The keys of heavy hitters have no slots in the namespace.
    Set<ByteString> sketched = new LinkedHashSet<>();
    scan.intervals()
        .forEach(interval ->
            ranked.frequent(interval).entries().forEach(entry -> sketched.add(entry.key())));
    int slots = scan.intervals().stream().anyMatch(ranked::hasExactCounts) ? stored.size() : 0;
    IntStream.range(0, slots).forEach(slot -> sketched.remove(storedKey(slot)));
    List<ByteString> others = List.copyOf(sketched);
    if (slots == 0) {
      // The list below would keep the namespace's key table on the heap for as long as a view.
      return RangeKeys.of(others, slot -> true);
    }
    return RangeKeys.of(
        new AbstractList<>() {
          @Override
          public ByteString get(int slot) {
            return slot < slots ? storedKey(slot) : others.get(slot - slots);
          }

          @Override
          public int size() {
            return slots + others.size();
          }
        },
        slot -> slot >= slots || stored.exists(slot));
  }

  private ByteString storedKey(int slot) {
    return UnsafeByteOperations.unsafeWrap(stored.get(slot));
  }

  @Override
  public @Nullable MetricCells metric(String name) {
    return metrics.get(name);
  }

  @Override
  public RangeAttributes attributes() {
    return attributes;
  }

  @Override
  public int storedSlot(int slot) {
    return selected == null ? slot : selected[slot];
  }

  private record StoredKeys(KeyStore store, int size, boolean evictable) implements RangeKeys {

    @Override
    public void forEachPart(ObjLongConsumer<Object> parts) {
      store.forEachPart(evictable, parts);
    }

    @Override
    public boolean isAbandoned() {
      return store.isAbandoned();
    }

    @Override
    public boolean exists(int slot) {
      byte[] key = store.get(slot);
      return key.length > 0 && !Tombstone.is(key, 0, key.length);
    }

    @Override
    public int slotOf(ByteString key) {
      byte[] bytes = key.toByteArray();
      for (int slot = 0; slot < size; slot++) {
        if (store.matches(slot, bytes, 0, bytes.length)) {
          return slot;
        }
      }
      return KeyTable.NO_SLOT;
    }

    @Override
    public byte[] get(int slot) {
      return store.get(slot);
    }

    @Override
    public int compare(int slot, int other) {
      return store.compare(slot, other);
    }

    @Override
    public int compare(int slot, byte[] other) {
      return store.compare(slot, other);
    }

    @Override
    public long word(int slot, int index) {
      return store.wordOf(slot, index);
    }
  }
}
