package org.tallyring.shardserver.engine.label;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyTable;

/** Checks lookups by key slot and combination, whether or not the pair fits in a tag. */
class LabelSetIndexTest {

  private record Numbers(int keySlot, int combination) {}

  @Property(tries = 20)
  void findsExactlyTheSetOfAKeySlotAndCombination(@ForAll long seed) {
    Random random = new Random(seed);
    LabelSetStore store = new LabelSetStore();
    LabelSetIndex index = new LabelSetIndex(store);
    Map<Numbers, Integer> sets = new HashMap<>();
    for (int i = 0; i < 3_000; i++) {
      // In the last third, some pairs are too large for a tag.
      Numbers numbers = numbers(random, i > 2_000);
      int next = sets.size();
      Integer known = sets.putIfAbsent(numbers, next);

      assertThat(index.putIfAbsent(numbers.keySlot, numbers.combination, next))
          .isEqualTo(known == null ? KeyTable.NO_SLOT : known);

      if (known == null) {
        store.append(next, numbers.keySlot, numbers.combination, KeyTable.NO_SLOT);
      }
      Numbers other = numbers(random, true);
      assertThat(guess(index, other)).isEqualTo(sets.getOrDefault(other, KeyTable.NO_SLOT));
      assertThat(index.find(other.keySlot, other.combination))
          .isEqualTo(sets.getOrDefault(other, KeyTable.NO_SLOT));
    }
    sets.forEach((numbers, set) -> assertThat(guess(index, numbers)).isEqualTo(set));
  }

  @Test
  void distinguishesSetsWithTheSameTag() {
    LabelSetStore store = new LabelSetStore();
    LabelSetIndex index = new LabelSetIndex(store);
    Numbers[] colliding = numbersWithSameTag();
    for (int set = 0; set < colliding.length; set++) {
      assertThat(index.putIfAbsent(colliding[set].keySlot, colliding[set].combination, set))
          .isEqualTo(KeyTable.NO_SLOT);
      store.append(set, colliding[set].keySlot, colliding[set].combination, KeyTable.NO_SLOT);
    }

    assertThat(guess(index, colliding[0])).isZero();
    assertThat(guess(index, colliding[1])).isEqualTo(KeyTable.NO_SLOT);
    assertThat(index.find(colliding[1].keySlot, colliding[1].combination)).isEqualTo(1);
    assertThat(index.putIfAbsent(colliding[1].keySlot, colliding[1].combination, 2)).isEqualTo(1);
  }

  /**
   * Two pairs with the same tag, of which only the second fits in it. About 16 such collisions
   * exist among 2^18 pairs of each kind.
   */
  private static Numbers[] numbersWithSameTag() {
    Map<Integer, Numbers> byTag = new HashMap<>();
    for (int keySlot = 0; keySlot < 1 << 18; keySlot++) {
      byTag.put((int) LabelSetIndex.hash(keySlot, 0), new Numbers(keySlot, 0));
    }
    for (int keySlot = 0; keySlot < 1 << 18; keySlot++) {
      Numbers fitting = byTag.get((int) LabelSetIndex.hash(keySlot, 1 << 10));
      if (fitting != null) {
        return new Numbers[] {new Numbers(keySlot, 1 << 10), fitting};
      }
    }
    throw new AssertionError("no two sets of one tag");
  }

  private static Numbers numbers(Random random, boolean mayBeLarge) {
    return mayBeLarge && random.nextBoolean()
        ? new Numbers(random.nextInt(4) << 21, random.nextInt(4) << 9)
        : new Numbers(random.nextInt(100), random.nextInt(30));
  }

  private static int guess(LabelSetIndex index, Numbers numbers) {
    int[] guesses = new int[1];
    index.guess(new long[] {LabelSetIndex.hash(numbers.keySlot, numbers.combination)}, guesses, 1);
    return index.isMatch(guesses[0], numbers.keySlot, numbers.combination)
        ? guesses[0]
        : KeyTable.NO_SLOT;
  }
}
