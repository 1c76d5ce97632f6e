package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.CliException;

final class OriginTextTest {

  @Test
  void parsesCommaSeparatedOrigins() {
    assertThat(OriginText.parse("--sites", "https://shop.example, http://localhost:3000"))
        .containsExactly("https://shop.example", "http://localhost:3000");
    assertThat(OriginText.parse("--sites", " ")).isEmpty();
  }

  /** No browser sends these as an Origin header, so they would silently never match. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://shop.example/",
        "shop.example",
        "*",
        "ftp://shop.example",
        "https://me@shop.example",
        "https://shop.example,",
        "https://",
        "https://shop.example:443",
        "https://Shop.example",
      })
  void rejectsANonCanonicalOrigin(String text) {
    assertThatThrownBy(() -> OriginText.parse("--sites", text))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith("--sites: ")
        .hasMessageContaining("such as https://shop.example");
  }
}
