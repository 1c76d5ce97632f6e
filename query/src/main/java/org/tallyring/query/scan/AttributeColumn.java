package org.tallyring.query.scan;

import java.util.BitSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AttributeValue;

/**
 * The values of one attribute in one range, by slot. Each distinct value has an id, which is valid
 * only in this object. Immutable and thread-safe.
 */
public interface AttributeColumn {
  /** The id of the keys without a value. */
  int NO_VALUE = 0;

  /** The id of a key's value. A negative slot has none. */
  int idOf(int slot);

  /** An exclusive upper bound of the ids. */
  int idLimit();

  /** The value of an id; the default instance for {@link #NO_VALUE}. */
  AttributeValue value(int id);

  /**
   * Adds the ids of the values that are a string, or that list it.
   *
   * @param subtree whether the paths below the string match too
   */
  void findIds(String value, boolean subtree, BitSet ids);

  /**
   * The ascending slots that have one of some ids; null if there are more than {@code limit}. It
   * uses an index, and so costs what it finds.
   *
   * @param ids without {@link #NO_VALUE}
   */
  int @Nullable [] slotsOf(BitSet ids, int limit);

  /** The number of journal entries that have changed the attribute. */
  long revision();

  /** The column whose slots are the indexes of some of these slots. */
  default AttributeColumn select(int[] slots) {
    AttributeColumn all = this;
    return new AttributeColumn() {
      @Override
      public int idOf(int slot) {
        return slot < 0 ? NO_VALUE : all.idOf(slots[slot]);
      }

      @Override
      public int idLimit() {
        return all.idLimit();
      }

      @Override
      public AttributeValue value(int id) {
        return all.value(id);
      }

      @Override
      public void findIds(String value, boolean subtree, BitSet ids) {
        all.findIds(value, subtree, ids);
      }

      @Override
      public int @Nullable [] slotsOf(BitSet ids, int limit) {
        int[] found =
            IntStream.range(0, slots.length).filter(slot -> ids.get(idOf(slot))).toArray();
        return found.length > limit ? null : found;
      }

      @Override
      public long revision() {
        return all.revision();
      }
    };
  }
}
