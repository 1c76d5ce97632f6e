package org.tallyring.shardserver.engine.state;

import com.google.protobuf.ByteString;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;

/**
 * The keys of a namespace that a deletion removes.
 *
 * @param slots the selected keys in the key table
 * @param frequent the selected keys that only heavy hitter sketches hold
 * @param matches whether a key is selected; valid only until the key table changes
 * @param beforeMillis no selected key has counts from this time on
 */
public record KeySelection(
    BitSet slots, Set<ByteString> frequent, Predicate<ByteString> matches, long beforeMillis) {

  /** The keys that a journal entry names. */
  public static KeySelection of(NamespaceCounts namespace, KeysDeleted entry) {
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
      for (BucketCounts bucket : metric.buckets().sorted()) {
        FrequentKeys held = HeavyHittersStrategy.sketchIn(bucket);
        if (held != null) {
          held.forEachKey(matches, frequent::add);
        }
      }
    }
    frequent.removeIf(key -> keys.slotOf(key.toByteArray()) != KeyTable.NO_SLOT);
    return new KeySelection(slots, frequent, matches, Long.MAX_VALUE);
  }

  /** The keys that have had no increment on a UTC day or later. */
  static KeySelection idleBefore(int day, KeyActivity activity, KeyTable keys) {
    BitSet slots = activity.idleBefore(day, keys);
    Predicate<ByteString> matches =
        key -> {
          int slot = keys.slotOf(key.toByteArray());
          return slot != KeyTable.NO_SLOT && slots.get(slot);
        };
    return new KeySelection(slots, Set.of(), matches, day * KeyActivity.DAY_MILLIS);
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
