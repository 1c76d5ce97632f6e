package org.tallyring.files.content;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TextEncodingTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UTF-8        | UTF-8        | Stuhl,3",
        "UTF-8        | UTF-8        | Bürostuhl,3",
        "UTF-16LE     | UTF-16LE     | Bürostuhl,3",
        "UTF-16BE     | UTF-16BE     | \uFEFFстул,3",
        "UTF-16LE     | UTF-16LE     | стул для офиса; 3 штуки",
        "windows-1252 | windows-1252 | Bürostuhl,3 Café-Tisch Größe",
        "windows-1252 | windows-1252 | À la carte, 5 €, l’été «Noël» pää",
        "windows-1251 |              | стул,3",
        "GBK          |              | 办公椅,3",
        "Shift_JIS    |              | オフィスチェア,3",
        "x-MacRoman   |              | Bürostuhl,3 Café-Tisch",
        "IBM850       |              | Bürostuhl,3",
      })
  void detectsAnEncodingUnlessItIsAmbiguous(String written, Charset found, String text) {
    byte[] bytes = text.strip().getBytes(Charset.forName(written));

    assertThat(TextEncoding.of(bytes, true)).isEqualTo(found);
  }

  @Test
  void aByteOrderMarkDeterminesTheEncoding() {
    assertThat(TextEncoding.of(new byte[] {(byte) 0xFF, (byte) 0xFE, 'a', 0}, true))
        .isEqualTo(StandardCharsets.UTF_16LE);
    assertThat(TextEncoding.of(new byte[] {(byte) 0xFE, (byte) 0xFF, 0, 'a'}, true))
        .isEqualTo(StandardCharsets.UTF_16BE);
  }

  @Test
  void toleratesATruncatedCharacterAtTheEndOfTheHead() {
    byte[] whole = "größe".repeat(3).getBytes(StandardCharsets.UTF_8);
    byte[] cut = java.util.Arrays.copyOf(whole, 3);

    assertThat(TextEncoding.of(cut, false)).isEqualTo(StandardCharsets.UTF_8);
  }

  @Test
  void detectsUtf8DespiteOneInvalidLine() {
    byte[] bytes = ("k,1\n".repeat(20) + "\u00C3(,1\n").getBytes(StandardCharsets.ISO_8859_1);

    assertThat(TextEncoding.of(bytes, true)).isEqualTo(StandardCharsets.UTF_8);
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
