package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.connection.ConnectorException;

final class KeyFileTest {

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "windows-1252"})
  void detectsCommonEncodingsAndTrimsKeys(String encoding) throws IOException {
    assertThat(read("Café\r\n\r\n  \r\n lamp \r\n", encoding, false, null))
        .containsExactly("Café", "lamp");
  }

  @Test
  void exactKeysKeepTheirWhitespace() throws IOException {
    assertThat(read("lamp \r lamp", "UTF-8", true, null)).containsExactly("lamp ", " lamp");
  }

  @Test
  void requiresTheEncodingOptionIfDetectionFails() throws IOException {
    assertThatThrownBy(() -> read("стул\n", "windows-1251", false, null))
        .isInstanceOf(ConnectorException.class)
        .hasMessageStartingWith("--encoding: not given");
    assertThat(read("стул\n", "windows-1251", false, Charset.forName("windows-1251")))
        .containsExactly("стул");
  }

  @Test
  void reportsAnImageAsBinaryData() {
    String image =
        "\u0089PNG\r\n\u001A\n\0\0\0\rIHDR\0\0\u0001\u0081\0\0\0\u008D\b\u0006\0\0\0\u009D";

    assertThatThrownBy(() -> read(image, "ISO-8859-1", false, null))
        .isInstanceOf(ConnectorException.class)
        .hasMessageContaining("looks like binary data");
  }

  private List<String> read(String text, String encoding, boolean exact, @Nullable Charset given)
      throws IOException {
    Path file = Files.write(directory.resolve("keys"), text.getBytes(Charset.forName(encoding)));
    List<String> keys = new ArrayList<>();
    KeyFile.read(
        InputFile.of(file.toString(), InputStream.nullInputStream()),
        exact,
        given,
        new Rejections(line -> {}),
        key -> keys.add(new String(key, StandardCharsets.UTF_8)));
    return keys;
  }
}
