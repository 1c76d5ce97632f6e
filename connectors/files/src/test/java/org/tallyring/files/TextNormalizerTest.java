package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextNormalizerTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "caf\u00E9 table",
        " caf\u00E9 table",
        "caf\u00E9 table\t ",
        "\u00A0caf\u00E9 table\u2009",
        "cafe\u0301 table\u3000",
        "\uFEFFcafe\u0301 table",
        "caf\u00E9\u00A0table",
        "caf\u00E9\u202Ftab\u200Ble \u2060",
      })
  void keysThatLookAlikeAreAlike(String key) {
    assertThat(new TextNormalizer(false).ofKey(key)).isEqualTo("caf\u00E9 table");
  }

  @Test
  void onlyKeysThatWereChangedAreCounted() {
    TextNormalizer plain = new TextNormalizer(false);
    plain.ofKey("a b");
    plain.ofKey("a ");
    plain.ofKey("e\u0301");
    plain.of("user ");

    assertThat(plain.changed()).isEqualTo(2);
  }

  @Test
  void exactKeysStayAsTheyAre() {
    TextNormalizer exact = new TextNormalizer(true);

    assertThat(exact.ofKey(" e\u0301\u00A0")).isEqualTo(" e\u0301\u00A0");
    assertThat(exact.changed()).isZero();
  }
}
