package org.tallyring.files.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TextEncodingTest {

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aByteOrderMarkDeterminesTheEncoding(Charset written) throws IOException {
    assertThat(TextEncoding.of("f", "\uFEFFстул,3\n".getBytes(written))).isEqualTo(written);
  }

  @ParameterizedTest
  @CsvSource({
    "windows-1252, Bürostuhl",
    "windows-1250, stůl",
    "windows-1254, dağ",
    "windows-1251, стул",
    "GBK,          办公椅",
    "x-MacRoman,   Café-Tisch",
    "UTF-16LE,     lamp",
    "UTF-16BE,     lamp",
    "UTF-32BE,     lamp",
  })
  void neverGuessesAnotherEncoding(Charset written, String key) {
    byte[] bytes = ("product,n\n" + "desk,1\n".repeat(20) + key + ",3\n").getBytes(written);

    assertThatThrownBy(() -> TextEncoding.of("f", bytes))
        .hasMessageStartingWith("--encoding: not given (expected: the encoding of f,");
  }

  @Test
  void readsUtf8ThatEndsInsideACharacter() throws IOException {
    byte[] bytes = "größe\n😀".getBytes(StandardCharsets.UTF_8);

    for (int length = 0; length <= bytes.length; length++) {
      assertThat(TextEncoding.of("f", java.util.Arrays.copyOf(bytes, length)))
          .isEqualTo(StandardCharsets.UTF_8);
    }
  }

  /** A writer without O_APPEND leaves a hole at the start of a truncated log. */
  @Test
  void readsUtf8ThatStartsWithNuls() throws IOException {
    assertThat(TextEncoding.of("f", "\0\0\0a\nb\n".getBytes(StandardCharsets.UTF_8)))
        .isEqualTo(StandardCharsets.UTF_8);
  }

  @Test
  void transcodesUtf16ToUtf8AndReplacesMalformedInputWithNul() throws IOException {
    byte[] wide = "aé\n".getBytes(StandardCharsets.UTF_16LE);
    byte[] damaged = java.util.Arrays.copyOf(wide, wide.length + 4);
    damaged[wide.length + 1] = (byte) 0xDC;
    damaged[wide.length + 2] = 'b';

    assertThat(
            TextEncoding.narrow(new ByteArrayInputStream(damaged), StandardCharsets.UTF_16LE)
                .readAllBytes())
        .asString(StandardCharsets.UTF_8)
        .isEqualTo("aé\n\0b");
  }
}
