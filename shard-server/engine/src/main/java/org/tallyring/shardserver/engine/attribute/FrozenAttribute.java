package org.tallyring.shardserver.engine.attribute;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.ImmutableIntArray;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.query.scan.AttributeColumn;
import org.tallyring.topology.name.KeyRules;

/**
 * One attribute at one moment. It shares its pages with the writer, which copies what it changes.
 */
public final class FrozenAttribute implements AttributeColumn {
  private final IdPage[] ids;
  private final ValuePage[] values;
  private final int idLimit;
  private final long revision;

  FrozenAttribute(IdPage[] ids, ValuePage[] values, int idLimit, long revision) {
    this.ids = ids;
    this.values = values;
    this.idLimit = idLimit;
    this.revision = revision;
  }

  @Override
  public int idOf(int slot) {
    return idOf(ids, slot);
  }

  static int idOf(IdPage[] pages, int slot) {
    int page = slot >>> IdPage.BITS;
    return slot >= 0 && page < pages.length ? pages[page].get(slot % IdPage.SLOTS) : NO_VALUE;
  }

  @Override
  public int idLimit() {
    return idLimit;
  }

  @Override
  public AttributeValue value(int id) {
    return ValueBytes.decode(bytes(id));
  }

  /** The {@link ValueBytes} of an id. The caller must not change them. */
  public byte[] bytes(int id) {
    return values[id >>> ValuePage.BITS].get(id % ValuePage.IDS);
  }

  @Override
  public void findIds(String value, boolean subtree, BitSet found) {
    byte[] wanted = value.getBytes(UTF_8);
    // No stored value is invalid, and a zero byte would match the end of an element.
    if (KeyRules.violation(wanted, 0, wanted.length) != null) {
      return;
    }
    for (int page = 0; page < values.length; page++) {
      int first = page << ValuePage.BITS;
      values[page].find(wanted, subtree, offset -> found.set(first + offset));
    }
  }

  @Override
  public int @Nullable [] slotsOf(BitSet wanted, int limit) {
    int[] listed = new int[wanted.cardinality()];
    for (int i = 0; i < listed.length; i++) {
      listed[i] = wanted.nextSetBit(i == 0 ? 0 : listed[i - 1] + 1);
    }
    ImmutableIntArray.Builder slots = ImmutableIntArray.builder();
    int[] found = {0};
    for (int page = 0; page < ids.length && listed.length > 0; page++) {
      int first = page << IdPage.BITS;
      ids[page].forEachWith(
          wanted,
          listed,
          offset -> {
            slots.add(first + offset);
            found[0]++;
          });
      if (found[0] > limit) {
        return null;
      }
    }
    int[] ascending = slots.build().toArray();
    Arrays.sort(ascending);
    return ascending;
  }

  @Override
  public long revision() {
    return revision;
  }
}
