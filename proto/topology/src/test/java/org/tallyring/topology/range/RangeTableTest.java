package org.tallyring.topology.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RangeTableTest {

  @Property
  void rangesSplitTheRingEqually(@ForAll long hash, @ForAll @IntRange(max = 14) int bits) {
    BigInteger position = new BigInteger(Long.toUnsignedString(hash));
    assertThat(new RangeTable(1 << bits).rangeOf(hash))
        .isEqualTo(position.shiftLeft(bits).shiftRight(64).intValueExact());
  }

  @Test
  void fourRangesAreTheQuartersOfTheRing() {
    RangeTable table = new RangeTable(4);
    assertThat(table.rangeOf(0)).isZero();
    assertThat(table.rangeOf(0x3FFF_FFFF_FFFF_FFFFL)).isZero();
    assertThat(table.rangeOf(0x4000_0000_0000_0000L)).isEqualTo(1);
    assertThat(table.rangeOf(Long.MAX_VALUE)).isEqualTo(1);
    assertThat(table.rangeOf(Long.MIN_VALUE)).isEqualTo(2);
    assertThat(table.rangeOf(-1)).isEqualTo(3);
  }

  @Test
  void aSingleRangeHoldsEverything() {
    RangeTable table = new RangeTable(1);
    assertThat(table.rangeOf(0)).isZero();
    assertThat(table.rangeOf(-1)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {Integer.MIN_VALUE, -1, 0, 3, 63, 32_768})
  void rejectsAnInvalidRangeCount(int count) {
    assertThatThrownBy(() -> new RangeTable(count))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("rangeCount: " + count + " (expected: a power of two, 1..16384)");
  }
}
