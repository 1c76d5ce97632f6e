package org.tallyring.mapping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.MetricDefinition;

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
  void parsesIntegersInCommonNotations(String text, long expected) {
    assertThat(minorUnits(text, 0)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "1.5",
        "3,5",
        "one",
        "12 pcs",
        "1 25",
        "1,2,000",
        "1.250.00",
        "(-3)",
        "(3",
        "5 PCS",
        "AED5",
        "5K$",
        "5M\u20AC",
        "50\u00A2",
        "19\u20AC99",
        "$5 EUR",
        "15%",
        "-",
        "$",
        "$1,250",
        "NaN",
        "1e999999999",
        "9223372036854775808",
        "1,250",
        "1.250",
        "12,345",
        "--3",
        "-3-",
        "3--",
        "\u00A53-",
        "R 3-",
        "3R",
        "R2D2",
        "FORM5",
        "5 \u0442\u044B\u0441. \u0440\u0443\u0431.",
        "0x10"
      })
  void rejectsInvalidAndAmbiguousNumbers(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> minorUnits(text, 0));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1,250 | delta: 1,250 (expected: an unambiguous number; this can be 1250 or 1.25. Set decimal_mark to point or comma)",
        "2.500 | delta: 2.500 (expected: an unambiguous number; this can be 2500 or 2.5. Set decimal_mark to point or comma)",
        "''      | delta: empty (expected: a 64-bit integer; if it is optional, set default to n=0)",
        "5 DR  | delta: 5 DR (expected: a 64-bit integer; the sign of DR and CR depends on the account, so replace them with - and +)",
        "1.5   | delta: 1.5 (expected: a 64-bit integer; it needs a metric created with --scale 1 or --round half-even)",
      })
  void explainsWhyANumberIsRejected(String text, String reason) {
    assertThatIllegalArgumentException().isThrownBy(() -> minorUnits(text, 0)).withMessage(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "19.99 | 2 | 1999",
        "8 | 2 | 800",
        "$1,250.50 | 2 | 125050",
        "1.250,50\u00A0\u20AC | 2 | 125050",
        "-$5 | 0 | -5",
        "$-5 | 0 | -5",
        "($19.99) | 2 | -1999",
        "$ (1,019.99) | 2 | -101999",
        "(19,99) EUR | 2 | -1999",
        "19,99- | 2 | -1999",
        "1.250,- | 0 | 1250",
        "Fr. 1\u2019250.\u2013 | 0 | 1250",
        "R$ 5,50 | 2 | 550",
        "1 250,50 z\u0142 | 2 | 125050",
        "\u20B91,25,000 | 0 | 125000",
        "$ - | 2 | 0",
        "1- | 0 | -1",
        "1 250- | 0 | -1250",
        "RM5 | 0 | 5",
        "-RM1,250.50 | 2 | -125050",
        "(R 20) | 0 | -20",
        "S/. 5.50 | 2 | 550",
        "12 \u0440\u0443\u0431. | 0 | 12",
        "1 250,50\u00A0\u0433\u0440\u043D | 2 | 125050",
        "5,50 TL | 2 | 550",
        "RM1.250 | 3 |",
        "1.250 \u20AC | 3 |",
        "1.250,5 | 2 | 125050",
        "0.00 | 2 | 0",
        "1.250 | 3 | 1250",
        "1.250 | 2 |",
        "1,250 | 3 |",
        "0.125 | 2 |"
      })
  void parsesDecimalsToMinorUnitsWithoutRounding(String text, int scale, @Nullable Long expected) {

    if (expected == null) {
      assertThatIllegalArgumentException().isThrownBy(() -> minorUnits(text, scale));
    } else {
      assertThat(minorUnits(text, scale)).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @CsvSource({"19.90, 1", "8.00, 0", "1E+3, 0", "0.30000000000000004, 17"})
  void trailingZerosNeedNoScale(BigDecimal number, int scale) {
    assertThat(Quantity.neededScale(number)).isEqualTo(scale);
  }

  private static long minorUnits(String text, int scale) {
    InputColumns columns = MappingOptions.parse(Map.of("delta", List.of("n")), name -> name);
    MetricDefinition metric = MetricDefinition.newBuilder().setName("m").setScale(scale).build();
    return new AmountParser(
            columns, "m", new FixedMetrics(metric), name -> new MetricNames.Resolution(name, null))
        .parse("m", new RawRow.Amounts(null, text, List.of(), Set.of(), false)).stream()
            .mapToLong(amount -> amount.number().unscaledValue().longValueExact())
            .sum();
  }
}
