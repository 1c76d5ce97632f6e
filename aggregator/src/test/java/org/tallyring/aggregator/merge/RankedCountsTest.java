package org.tallyring.aggregator.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

final class RankedCountsTest {

  @Test
  void holdsRowsInOrder() {
    RankedCounts ranking =
        RankedCounts.of(new byte[] {'b', 'a', 'c', 'c'}, List.of(1, 1, 2), List.of(9L, 5L, 5L));

    assertThat(ranking.size()).isEqualTo(3);
    assertThat(ranking.key(2)).isEqualTo(new byte[] {'c', 'c'});
    assertThat(ranking.count(0)).isEqualTo(9);
    assertThat(ranking.first(1).size()).isEqualTo(1);
    assertThat(ranking.first(3)).isSameAs(ranking);
  }

  @Test
  void rejectsColumnsOfDifferentLengths() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a'}, List.of(1), List.of()))
        .withMessageStartingWith("counts: 0");
  }

  @Test
  void rejectsKeyLengthsThatDoNotMatchTheKeyBytes() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a'}, List.of(2), List.of(1L)))
        .withMessageStartingWith("keyLengths: sum 2");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a'}, List.of(0), List.of(1L)))
        .withMessageStartingWith("keyLengths: sum 0");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a'}, List.of(-1), List.of(1L)))
        .withMessageStartingWith("keyLengths: sum 4294967295");
  }

  @Test
  void rejectsUnsortedRows() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a', 'b'}, List.of(1, 1), List.of(1L, 2L)))
        .withMessageStartingWith("ranking: row 1");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> RankedCounts.of(new byte[] {(byte) 0x80, 'b'}, List.of(1, 1), List.of(1L, 1L)))
        .withMessageStartingWith("ranking: row 1");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RankedCounts.of(new byte[] {'a', 'a'}, List.of(1, 1), List.of(1L, 1L)))
        .withMessageStartingWith("ranking: row 1");
  }
}
