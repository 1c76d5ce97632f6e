package org.tallyring.shardserver.engine.attribute;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.primitives.Ints;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.query.scan.AttributeColumn;
import org.tallyring.shardserver.engine.key.SlotIndex;

/**
 * The values of one attribute by slot. Each distinct value is stored once, under an id, and is
 * dropped with its last key, so that a deletion erases it. No result depends on the ids. Not
 * thread-safe.
 */
final class Attribute {
  private static final int EMPTY_BYTES = 500;

  /** The header and padding of a value's array, and the reference to it. */
  private static final int VALUE_BYTES = 24;

  private IdPage[] ids = {};
  private ValuePage[] values = {ValuePage.EMPTY};

  // The pages that no frozen attribute shares.
  private final BitSet ownedIds = new BitSet();
  private final BitSet ownedValues = new BitSet();

  private final SlotIndex idsByValue = new SlotIndex();
  private final BitSet freeIds = new BitSet();
  private int idLimit = AttributeColumn.NO_VALUE + 1;

  /** By id, the number of keys that have it. */
  private int[] uses = new int[4];

  private long valueBytes;
  private long revision;
  private @Nullable FrozenAttribute frozen;

  /** The {@link ValueBytes} of a slot. */
  byte[] get(int slot) {
    return value(FrozenAttribute.idOf(ids, slot));
  }

  private byte[] value(int id) {
    return values[id >>> ValuePage.BITS].get(id % ValuePage.IDS);
  }

  /** Whether setting a value would add nothing to the dictionary. */
  boolean knows(byte[] value) {
    return value.length == 0 || find(value) != AttributeColumn.NO_VALUE;
  }

  /** Sets the {@link ValueBytes} of a slot, and returns whether they are new to it. */
  boolean set(int slot, byte[] value) {
    int old = FrozenAttribute.idOf(ids, slot);
    if (Arrays.equals(value(old), value)) {
      return false;
    }
    frozen = null;
    if (old != AttributeColumn.NO_VALUE && --uses[old] == 0) {
      idsByValue.remove(tagOf(value(old)), old);
      freeIds.set(old);
      store(old, ValueBytes.NONE);
    }
    int page = slot >>> IdPage.BITS;
    ids = withPage(ids, page, IdPage.EMPTY);
    if (!ownedIds.get(page)) {
      ownedIds.set(page);
      ids[page] = ids[page].copy();
    }
    ids[page].set(slot % IdPage.SLOTS, value.length == 0 ? AttributeColumn.NO_VALUE : use(value));
    return true;
  }

  private int use(byte[] value) {
    int id = find(value);
    if (id == AttributeColumn.NO_VALUE) {
      id = freeIds.isEmpty() ? idLimit++ : freeIds.length() - 1;
      freeIds.clear(id);
      uses = Ints.ensureCapacity(uses, id + 1, id / 4);
      idsByValue.add(tagOf(value), id);
      store(id, value);
    }
    uses[id]++;
    return id;
  }

  private void store(int id, byte[] value) {
    int page = id >>> ValuePage.BITS;
    values = withPage(values, page, ValuePage.EMPTY);
    if (!ownedValues.get(page)) {
      ownedValues.set(page);
      values[page] = values[page].copy();
    }
    valueBytes += heapOf(value) - heapOf(value(id));
    values[page].set(id % ValuePage.IDS, value);
  }

  private static long heapOf(byte[] value) {
    return value.length == 0
        ? 0
        : VALUE_BYTES + value.length + (long) Integer.BYTES * ValueBytes.elements(value);
  }

  private static <P> P[] withPage(P[] pages, int index, P empty) {
    if (index < pages.length) {
      return pages;
    }
    P[] more = Arrays.copyOf(pages, index + 1);
    Arrays.fill(more, pages.length, more.length, empty);
    return more;
  }

  private int find(byte[] value) {
    int tag = tagOf(value);
    long[] entries = idsByValue.entries(tag);
    int mask = entries.length - 1;
    for (int position = tag & mask; entries[position] != 0; position = (position + 1) & mask) {
      int id = (int) entries[position] - 1;
      if ((int) (entries[position] >>> Integer.SIZE) == tag && Arrays.equals(value(id), value)) {
        return id;
      }
    }
    return AttributeColumn.NO_VALUE;
  }

  private static int tagOf(byte[] value) {
    return (int) Hashing.xxh3_64().hashBytesToLong(value);
  }

  /** Counts journal entries that have changed the attribute. */
  void revise(long entries) {
    revision += entries;
    frozen = null;
  }

  FrozenAttribute frozen() {
    if (frozen == null) {
      ownedIds.clear();
      ownedValues.clear();
      frozen = new FrozenAttribute(ids.clone(), values.clone(), idLimit, revision);
    }
    return frozen;
  }

  /** The approximate heap size. */
  long bytes() {
    return EMPTY_BYTES
        + Arrays.stream(ids).mapToLong(IdPage::bytes).sum()
        + valueBytes
        + idsByValue.bytes()
        + (long) Integer.BYTES * uses.length;
  }
}
