package org.tallyring.shardserver.engine.counts;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.heap.RankingHeap.NO_FLOOR;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.shardserver.engine.heap.TopKCandidates;
import org.tallyring.shardserver.engine.key.KeyTable;

/** Checks that the incremental ranking equals a full scan under any changes of the counts. */
class TopKCandidatesTest {

  private static final int SLOTS = 3_000;

  private final KeyTable keys = new KeyTable("shop");
  private final PagedCounts counts = new PagedCounts();

  TopKCandidatesTest() {
    for (int slot = 0; slot < SLOTS; slot++) {
      byte[] key = Batches.bytes(Long.toString(slot * 0x9E3779B97F4A7C15L, 36));
      keys.slotOfAdded(key, 0, key.length);
    }
  }

  @Property(tries = 300)
  void topKEqualsAFullScan(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 20) int k,
      @ForAll @IntRange(min = 1, max = 4) int spread,
      @ForAll boolean corrections) {
    Random random = new Random(seed);
    int[] slots = new int[200];
    long[] deltas = new long[200];
    for (int round = 0; round < 40; round++) {
      for (int i = 0; i < slots.length; i++) {
        // Low slots are hot, so that some keys lead; small deltas produce many ties.
        double uniform = random.nextDouble();
        slots[i] = (int) (SLOTS * Math.pow(uniform, spread));
        deltas[i] = 1 + random.nextInt(3);
        if (corrections && random.nextInt(4) == 0) {
          deltas[i] = -counts.get(slots[i]) + random.nextInt(3) - 1;
        }
        if (random.nextInt(2_000) == 0) {
          deltas[i] = 1L << 40;
        }
      }
      counts.add(slots, deltas, 0, slots.length);
      if (random.nextInt(3) > 0) {
        int requested = random.nextInt(8) == 0 ? k + random.nextInt(3) : k;
        long floor = random.nextBoolean() ? counts.get(slots[0]) + random.nextInt(3) - 1 : NO_FLOOR;
        assertThat(counts.best(keys, requested, floor, 7))
            .isEqualTo(RankingHeap.rank(keys, counts, 7, requested, NO_FLOOR, floor));
      }
      if (random.nextInt(10) == 0) {
        assertThat(counts.frozen().get(slots[0])).isEqualTo(counts.get(slots[0]));
      }
    }
  }

  @Property(tries = 200)
  void topKEqualsAFullScanWhileSlotsAreReassigned(@ForAll long seed) {
    Random random = new Random(seed);
    for (int round = 0; round < 300; round++) {
      int slot = random.nextInt(20);
      if (random.nextInt(3) == 0) {
        delete(slot);
        byte[] key = Batches.bytes(random.nextInt() + "/" + round);
        assertThat(keys.slotOfAdded(key, 0, key.length)).isEqualTo(slot);
      }
      counts.add(slot, 1 + random.nextInt(2) - counts.get(slot));
      assertThat(counts.best(keys, 2, NO_FLOOR, 0))
          .isEqualTo(RankingHeap.rank(keys, counts, 0, 2, NO_FLOOR, NO_FLOOR));
    }
  }

  @Test
  void deletingAKeyForcesNoRescan() {
    for (int slot = 0; slot < 100; slot++) {
      counts.add(slot, 10 + slot);
    }
    counts.best(keys, 3, NO_FLOOR, 0);
    TopKCandidates before = counts.candidates();

    delete(5);
    delete(99);

    assertThat(counts.best(keys, 3, NO_FLOOR, 0).key(0)).isEqualTo(keys.key(98));
    assertThat(counts.candidates()).isNotNull().isSameAs(before);
  }

  @Test
  void aNewKeyThatLosesTheTieWithTheFloorIsNoCandidate() {
    int[] byKey =
        IntStream.range(0, SLOTS)
            .boxed()
            .sorted(keys::compareKeys)
            .mapToInt(slot -> slot)
            .toArray();
    Arrays.stream(byKey, 1, 100).forEach(slot -> counts.add(slot, 1));
    counts.best(keys, 10, NO_FLOOR, 0);

    Arrays.stream(byKey, 100, 150).forEach(slot -> counts.add(slot, 1));
    assertThat(requireNonNull(counts.candidates()).size()).isEqualTo(20);

    counts.add(byKey[0], 1);
    counts.add(byKey[149], 1);
    Ranking top = counts.best(keys, 10, NO_FLOOR, 0);
    assertThat(top.key(0)).isEqualTo(keys.key(byKey[149]));
    assertThat(top.key(1)).isEqualTo(keys.key(byKey[0]));
  }

  private void delete(int slot) {
    BitSet slots = new BitSet();
    slots.set(slot);
    counts.add(slot, -counts.get(slot));
    counts.keysDeleted(slots);
    keys.remove(slots, /* reserve= */ false);
  }

  @Test
  void ranksAKeyThatRisesFromZero() {
    for (int slot = 0; slot < 100; slot++) {
      counts.add(new int[] {slot}, new long[] {10 + slot}, 0, 1);
    }
    assertThat(counts.best(keys, 3, NO_FLOOR, 0).count(0)).isEqualTo(109);

    counts.add(new int[] {2_999}, new long[] {1_000}, 0, 1);

    assertThat(counts.best(keys, 3, NO_FLOOR, 0).key(0)).isEqualTo(keys.key(2_999));
  }

  @Test
  void rescansWhenTooManyCandidatesFall() {
    for (int slot = 0; slot < 100; slot++) {
      counts.add(new int[] {slot}, new long[] {10 + slot}, 0, 1);
    }
    counts.best(keys, 3, NO_FLOOR, 0);
    for (int slot = 90; slot < 100; slot++) {
      counts.add(new int[] {slot}, new long[] {-50}, 0, 1);
    }

    assertThat(counts.best(keys, 3, NO_FLOOR, 0).key(0)).isEqualTo(keys.key(89));
  }

  @Test
  void keysStayWithTheirCountsWhenAllRanksChange() {
    for (int round = 0; round < 4; round++) {
      for (int slot = 0; slot < 1_000; slot++) {
        int rank = round % 2 == 0 ? slot : 1_000 - slot;
        counts.add(new int[] {slot}, new long[] {1_000_000 + 2L * rank}, 0, 1);
      }

      assertThat(counts.best(keys, 400, NO_FLOOR, 0))
          .isEqualTo(RankingHeap.rank(keys, counts, 0, 400, NO_FLOOR, NO_FLOOR));
    }
  }

  @Test
  void candidateThatFellBackDoesNotOutrankTiedKeys() {
    for (int slot = 0; slot < 100; slot++) {
      counts.add(new int[] {slot}, new long[] {5}, 0, 1);
    }
    Ranking tied = counts.best(keys, 100, NO_FLOOR, 0);
    counts.best(keys, 2, NO_FLOOR, 0);
    add(tied.key(10), 1);
    add(tied.key(10), -1);
    for (int rank = 0; rank < 3; rank++) {
      add(tied.key(rank), -4);
    }

    assertThat(counts.best(keys, 2, NO_FLOOR, 0))
        .isEqualTo(RankingHeap.rank(keys, counts, 0, 2, NO_FLOOR, NO_FLOOR));
  }

  private void add(byte[] key, long delta) {
    counts.add(new int[] {keys.slotOf(key)}, new long[] {delta}, 0, 1);
  }

  @Test
  void neededCountCanHalveWithoutARescan() {
    for (int slot = 0; slot < SLOTS; slot++) {
      counts.add(new int[] {slot}, new long[] {1 + slot}, 0, 1);
    }
    counts.best(keys, 1_000, 2_900, 0);
    TopKCandidates candidates = Objects.requireNonNull(counts.candidates());

    // More than 1,000 counts reach even half of the needed count, so no scan is required.
    for (long needed : new long[] {2_900, 2_000, 1_450}) {
      assertThat(candidates.best(counts, 1_000, needed, 0))
          .isEqualTo(RankingHeap.rank(keys, counts, 0, 1_000, NO_FLOOR, needed));
    }
  }

  @Test
  void neededCountCanDipAndThenHalveWithoutARescan() {
    for (int slot = 0; slot < SLOTS; slot++) {
      counts.add(new int[] {slot}, new long[] {1 + slot}, 0, 1);
    }
    // Fewer than k counts reach the needed count, so only the floor can prove the result complete.
    counts.best(keys, 2_500, 2_990, 0);
    TopKCandidates candidates = Objects.requireNonNull(counts.candidates());

    for (long needed : new long[] {2_990, 2_900, 1_450}) {
      assertThat(candidates.best(counts, 2_500, needed, 0))
          .isEqualTo(RankingHeap.rank(keys, counts, 0, 2_500, NO_FLOOR, needed));
    }
  }
}
