package org.tallyring.shardserver.engine.state;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.DeletedNames;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;

/**
 * The keys of a namespace that a deletion removes.
 *
 * @param slots the selected keys in the key table
 * @param frequent the selected keys that only heavy hitter sketches hold
 * @param matches whether a key is selected; valid only until the key table changes
 * @param beforeMillis no selected key has counts from this time on
 * @param names the same selection for layers of heavy hitters; valid as long as {@code matches}
 */
public record KeySelection(
    BitSet slots,
    Set<ByteString> frequent,
    Predicate<ByteString> matches,
    long beforeMillis,
    Supplier<DeletedNames.Builder> names) {

  /** The keys that a journal entry names. {@link #frequent} omits those only in history files. */
  public static KeySelection of(NamespaceCounts namespace, KeysDeleted entry) {
    return select(namespace, entry, false);
  }

  /** As {@link #of}, but reads history files to complete {@link #frequent}. */
  public static KeySelection withHistory(NamespaceCounts namespace, KeysDeleted entry) {
    return select(namespace, entry, true);
  }

  private static KeySelection select(
      NamespaceCounts namespace, KeysDeleted entry, boolean withHistory) {
    KeyTable keys = namespace.keys();
    Set<ByteString> named = Set.copyOf(entry.getKeysList());
    ByteString prefix = entry.getPrefix();
    Predicate<ByteString> matches =
        key -> named.contains(key) || (!prefix.isEmpty() && key.startsWith(prefix));
    BitSet slots = new BitSet();
    named.stream()
        .mapToInt(key -> keys.slotOf(key.toByteArray()))
        .filter(slot -> slot != KeyTable.NO_SLOT && keys.isLive(slot))
        .forEach(slots::set);
    if (!prefix.isEmpty()) {
      keys.slotsStartingWith(prefix.toByteArray()).forEach(slots::set);
    }
    Set<ByteString> frequent = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    for (MetricCounts metric : namespace.metrics()) {
      if (metric.strategy() instanceof HeavyHittersStrategy hitters) {
        List<Layer> layers = new ArrayList<>();
        metric
            .buckets()
            .forEach(bucket -> {
              if (bucket.summary() != null) {
                hitters.head(bucket).forEachKey(matches, frequent::add);
                layers.addAll(bucket.exact().layers());
              }
            });
        if (withHistory && !layers.isEmpty()) {
          frequent.addAll(
              namespace
                  .history()
                  .reads()
                  .get(Map.entry(layers, entry), () -> keysIn(layers, matches), Set.of()));
        }
      }
    }
    frequent.removeIf(key -> keys.slotOf(key.toByteArray()) != KeyTable.NO_SLOT);
    return new KeySelection(
        slots,
        frequent,
        matches,
        Long.MAX_VALUE,
        () -> DeletedNames.newBuilder().addAllKeys(entry.getKeysList()).setPrefix(prefix));
  }

  private static Set<ByteString> keysIn(List<Layer> layers, Predicate<ByteString> matches) {
    Set<ByteString> found = new HashSet<>();
    for (Layer layer : layers) {
      for (CellCursor cells = layer.cursor(); cells.next(); ) {
        if (matches.test(cells.sketch().bytes())) {
          found.add(cells.sketch().bytes());
        }
      }
    }
    return found;
  }

  /**
   * The keys that have had no increment on a UTC day or later, unless they have only attributes.
   */
  public static KeySelection idleBefore(int day, KeyActivity activity, NamespaceCounts namespace) {
    KeyTable keys = namespace.keys();
    KeyAttributes attributes = namespace.attributes();
    BitSet slots =
        activity.idleBefore(day, keys, slot -> attributes != null && attributes.hasAny(slot));
    Predicate<ByteString> matches =
        key -> {
          int slot = keys.slotOf(key.toByteArray());
          return slot != KeyTable.NO_SLOT && slots.get(slot);
        };
    return new KeySelection(
        slots,
        Set.of(),
        matches,
        day * KeyActivity.DAY_MILLIS,
        () ->
            DeletedNames.newBuilder()
                .addAllKeys(
                    slots.stream().mapToObj(slot -> ByteString.copyFrom(keys.key(slot))).toList()));
  }

  public int size() {
    return slots.cardinality() + frequent.size();
  }

  /** Up to {@code limit} of the keys. */
  public List<ByteString> examples(KeyTable keys, int limit) {
    return Stream.concat(
            slots.stream().mapToObj(slot -> ByteString.copyFrom(keys.key(slot))), frequent.stream())
        .limit(limit)
        .toList();
  }
}
