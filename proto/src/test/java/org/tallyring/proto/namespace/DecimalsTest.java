package org.tallyring.proto.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecimalsTest {

  @ParameterizedTest
  @CsvSource({
    "19.99, 2, 1999",
    "8, 2, 800",
    "-0.5, 2, -50",
    "8.000, 0, 8",
    "1e3, 1, 10000",
    "92233720368547758.07, 2, 9223372036854775807"
  })
  void convertsExactly(String text, int scale, long minorUnits) {
    assertThat(Decimals.minorUnits(text, scale)).hasValue(minorUnits);
  }

  @ParameterizedTest
  @CsvSource({
    "19.999, 2",
    "0.5, 0",
    "92233720368547758.08, 2",
    "1e999999999, 2",
    "1e-999999999, 2",
    "'', 2",
    "NaN, 2"
  })
  void neverRounds(String text, int scale) {
    assertThat(Decimals.minorUnits(text, scale)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"800, 2, 8.00", "-5, 2, -0.05", "0, 6, 0.000000", "1, 6, 0.000001", "800, 0, 800"})
  void showsEveryDigitWithoutAnExponent(long minorUnits, int scale, String text) {
    assertThat(Decimals.of(minorUnits, scale)).hasToString(text);
  }
}
