package org.tallyring.proto.time;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class EpochUnitsTest {

  @ParameterizedTest
  @CsvSource({
    "946684800, 'looks like seconds, of 2000-01-01T00:00:00Z'",
    "1796119200, 'looks like seconds, of 2026-12-01T10:00:00Z'",
    "4102444799, 'looks like seconds, of 2099-12-31T23:59:59Z'",
    "1796119200000000, 'looks like microseconds, of 2026-12-01T10:00:00Z'",
    "1796119200000000000, 'looks like nanoseconds, of 2026-12-01T10:00:00Z'",
  })
  void aTimeInAnotherUnitIsRecognised(long number, String text) {
    assertThat(EpochUnits.mistaken(number)).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      longs = {
        1,
        -2,
        946_684_799,
        4_102_444_800L,
        -1_796_119_200,
        1_796_119_200_000L,
        253_402_300_799_999L,
        Long.MIN_VALUE,
        Long.MAX_VALUE
      })
  void anyOtherNumberIsMilliseconds(long number) {
    assertThat(EpochUnits.mistaken(number)).isNull();
  }

  @Test
  void onlySecondsLookLikeSeconds() {
    assertThat(EpochUnits.isDoubtful(1_796_119_200)).isTrue();
    assertThat(EpochUnits.isDoubtful(1_796_119_200_000L)).isFalse();
  }
}
