package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.console.failure.CliException;

final class OriginTextTest {

  @Test
  void sitesAreSeparatedByCommas() {
    assertThat(OriginText.parse("--sites", "https://shop.example, http://localhost:3000"))
        .containsExactly("https://shop.example", "http://localhost:3000");
    assertThat(OriginText.parse("--sites", " ")).isEmpty();
  }

  /** A browser would never send these, so whoever writes them would wonder why nothing works. */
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
  void whatNoBrowserSendsIsRefused(String text) {
    assertThatThrownBy(() -> OriginText.parse("--sites", text))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith("--sites: ")
        .hasMessageContaining("such as https://shop.example");
  }
}
