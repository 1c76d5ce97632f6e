package org.tallyring.topology.name;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LabelRulesTest {

  @Test
  void limitsTheByteLengthAndRejectsControlCharacters() {
    assertThat(LabelRules.violation("country", "DE")).isNull();
    assertThat(LabelRules.violation("country", "")).isNull();
    assertThat(LabelRules.violation("country", "\u00e9".repeat(512))).isNull();
    assertThat(LabelRules.violation("country", "\u00e9".repeat(512) + "x"))
        .isEqualTo("country: 1025 bytes (expected: at most 1024)");
    assertThat(LabelRules.violation("country", "D\tE"))
        .isEqualTo(
            "country: control character U+0009 at byte 1"
                + " (expected: 1-1024 bytes of UTF-8 without control characters)");
  }

  @Test
  void emptyAndNoneMeanAbsent() {
    assertThat(LabelRules.isNone("")).isTrue();
    assertThat(LabelRules.isNone("none")).isTrue();
    assertThat(LabelRules.isNone("None")).isFalse();
  }
}
