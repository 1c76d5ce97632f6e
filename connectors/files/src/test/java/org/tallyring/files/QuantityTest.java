package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class QuantityTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "3                   | 3",
        "-3                  | -3",
        "+3                  | 3",
        "3.0                 | 3",
        "3,0                 | 3",
        "4E+00               | 4",
        "1.2e3               | 1200",
        "1 250               | 1250",
        "1\u00A0250          | 1250",
        "1\u202F250\u202F000 | 1250000",
        "1'250               | 1250",
        "1\u2019250          | 1250",
        "1,250,000           | 1250000",
        "1.250.000           | 1250000",
        "1,250.00            | 1250",
        "1.250,00            | 1250",
        "1250.000            | 1250",
        "\"3\"               | 3",
        "\u22125             | -5",
        "\uFF11\uFF12        | 12",
        "9223372036854775807 | 9223372036854775807",
        "-9223372036854775808 | -9223372036854775808",
      })
  void aWholeNumberIsReadHoweverItIsWritten(String text, long expected) {
    assertThat(Quantity.parse(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "0",
        "1.5",
        "3,5",
        "one",
        "12 pcs",
        "1 25",
        "1,25,000",
        "NaN",
        "1e999999999",
        "9223372036854775808",
        "1,250",
        "1.250",
        "12,345",
        "--3",
        "3-",
        "0x10"
      })
  void whatIsNoneOrCanBeTwoIsNotRead(String text) {
    assertThat(Quantity.parse(text)).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1,250 | delta: 1,250 (expected: a whole number with one meaning; this is 1250 or 1.25)",
        "2.500 | delta: 2.500 (expected: a whole number with one meaning; this is 2500 or 2.5)",
        "''      | delta: empty (expected: a whole number other than 0)",
        "1.5   | delta: 1.5 (expected: a whole number other than 0)",
      })
  void theReasonSaysWhatCanBeMeant(String text, String reason) {
    assertThat(Quantity.violation(text)).isEqualTo(reason);
  }
}
