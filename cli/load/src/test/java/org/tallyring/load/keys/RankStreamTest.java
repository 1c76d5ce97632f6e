package org.tallyring.load.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RankStreamTest {

  private static final int LENGTH = 1 << 22;

  @Test
  void aKeyIsChosenInInverseProportionToItsRank() {
    long[] chosen = histogram(new RankStream(1_000, 1.0, 7), 1_000);

    for (int rank : new int[] {1, 2, 9, 99}) {
      assertThat((double) chosen[0] / chosen[rank])
          .as("rank %d", rank)
          .isCloseTo(rank + 1, within(0.05 * (rank + 1)));
    }
    assertThat(chosen).as("all keys occur").doesNotContain(0);
  }

  @Test
  void zeroSkewIsUniform() {
    for (long count : histogram(new RankStream(100, 0, 7), 100)) {
      assertThat((double) count).isCloseTo(LENGTH / 100.0, within(0.05 * LENGTH / 100));
    }
  }

  @Test
  void isDeterministicAndWrapsAround() {
    RankStream one = new RankStream(50, 1.2, 3);
    RankStream same = new RankStream(50, 1.2, 3);

    for (long position = 0; position < 1_000; position++) {
      assertThat(one.at(position))
          .isEqualTo(same.at(position))
          .isEqualTo(one.at(position + LENGTH));
    }
    assertThat(RankStream.partStart(0, 3)).isZero();
    assertThat(RankStream.partStart(2, 4)).isEqualTo(LENGTH / 2);
  }

  @Test
  void keysHave16BytesAndEncodeTheirRank() {
    Set<String> keys = new HashSet<>();
    for (int rank = 0; rank < 10_000; rank++) {
      String key = ZipfKeys.key(rank);
      assertThat(key.getBytes(UTF_8)).hasSize(16);
      assertThat(ZipfKeys.rankOf(key)).isEqualTo(rank);
      keys.add(key);
    }
    assertThat(keys).hasSize(10_000);
    assertThat(ZipfKeys.rankOf(ZipfKeys.key(19_999_999))).isEqualTo(19_999_999);
  }

  private static long[] histogram(RankStream stream, int keys) {
    long[] counts = new long[keys];
    for (long position = 0; position < LENGTH; position++) {
      counts[stream.at(position)]++;
    }
    return counts;
  }
}
