package org.tallyring.shardserver.engine.layer;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.DeletedNames;
import org.tallyring.shardserver.engine.key.SlotInts;

/**
 * An immutable view of the key deletions that apply to a metric. A namespace numbers its deletions
 * from 1.
 *
 * <p>A freed slot can be reused while layers still have cells of the deleted key. Each slot
 * therefore stores the number of its last deletion, and each layer the number of deletions that
 * preceded it.
 */
public final class Deletions {

  private final int count;
  private final SlotInts bySlot;
  private final SlotInts ofMetric;
  private final List<DeletedNames> names;

  /** Built by the first reader, so that the writer's cost does not grow with earlier deletions. */
  private final Supplier<NameIndex> index = Suppliers.memoize(this::indexNames);

  private record NameIndex(Map<ByteString, Integer> numbers, List<DeletedNames> prefixes) {}

  /**
   * Wraps a frozen view.
   *
   * @param bySlot the number of each slot's last deletion from all metrics; 0 for none
   * @param ofMetric the same for deletions from this metric alone
   * @param names the deletions that layers of keys without slots may not reflect yet, oldest first
   */
  public Deletions(int count, SlotInts bySlot, SlotInts ofMetric, List<DeletedNames> names) {
    this.count = count;
    this.bySlot = bySlot;
    this.ofMetric = ofMetric;
    this.names = names;
  }

  /** The number of the latest deletion. */
  public int count() {
    return count;
  }

  /** The number of a slot's last deletion; 0 for none. */
  public int of(int slot) {
    return Math.max(bySlot.get(slot), ofMetric.get(slot));
  }

  /** The number of the last deletion of a key without a slot; 0 for none. */
  int of(ByteString key) {
    int number = index.get().numbers.getOrDefault(key, 0);
    for (DeletedNames deleted : index.get().prefixes) {
      if (key.startsWith(deleted.getPrefix())) {
        number = Math.max(number, deleted.getNumber());
      }
    }
    return number;
  }

  public List<DeletedNames> names() {
    return names;
  }

  private NameIndex indexNames() {
    Map<ByteString, Integer> numbers = new HashMap<>();
    names.forEach(each -> each.getKeysList().forEach(key -> numbers.put(key, each.getNumber())));
    return new NameIndex(
        numbers, names.stream().filter(each -> !each.getPrefix().isEmpty()).toList());
  }

  /** The slots whose last deletion has a number above {@code before}. */
  int[] slotsAfter(int before) {
    return IntStream.range(0, Math.max(bySlot.limit(), ofMetric.limit()))
        .filter(slot -> of(slot) > before)
        .toArray();
  }
}
