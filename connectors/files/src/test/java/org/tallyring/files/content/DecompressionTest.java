package org.tallyring.files.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.compressors.CompressorException;
import org.apache.commons.compress.compressors.CompressorStreamFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DecompressionTest {

  private static final byte[] TEXT = "product\noak-desk\n".getBytes(StandardCharsets.UTF_8);

  @ParameterizedTest
  @ValueSource(strings = {"gz", "bzip2", "xz", "zstd"})
  void decompressesAFileAloneAndInsideAZipArchive(String codec) throws Exception {
    byte[] compressed = compress(codec, TEXT);

    assertThat(decompress(compressed)).isEqualTo(TEXT);
    assertThat(decompress(zip("a.csv." + codec, compressed))).isEqualTo(TEXT);
  }

  @Test
  void ignoresMacOsMetadataInAnArchive() throws IOException {
    assertThat(decompress(zip("a/b.csv", TEXT, "__MACOSX/a/._b.csv", TEXT, "a/.DS_Store", TEXT)))
        .isEqualTo(TEXT);
  }

  @Test
  void rejectsAnArchiveOfSeveralFilesAndListsThem() {
    assertThatThrownBy(() -> decompress(zip("a.csv", TEXT, "b.csv", TEXT)))
        .isInstanceOf(IOException.class)
        .hasMessage(
            "it is a zip archive of 2 files (a.csv, b.csv); extract it and import the files you need");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\u00D0\u00CF\u0011\u00E0\u00A1\u00B1 | save it as .xlsx",
        "%PDF-1.7                            | a PDF document",
      })
  void rejectsAnUnsupportedFormatAndNamesIt(String start, String reason) {
    assertThatThrownBy(() -> decompress(start.getBytes(StandardCharsets.ISO_8859_1)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void rejectsACompressedTarArchive() throws Exception {
    byte[] tar = new byte[1024];
    System.arraycopy("a.csv".getBytes(StandardCharsets.US_ASCII), 0, tar, 0, 5);
    System.arraycopy("ustar".getBytes(StandardCharsets.US_ASCII), 0, tar, 257, 5);
    byte[] compressed = compress("gz", tar);

    assertThatThrownBy(() -> decompress(compressed))
        .hasMessageContaining("a tar archive; extract it");
  }

  @Test
  void readingTheHeadDoesNotConsumeIt() throws IOException {
    try (Content content = Decompression.of(new ByteArrayInputStream(TEXT), null, true)) {
      assertThat(content.head()).isEqualTo(TEXT);
      assertThat(content.in().readAllBytes()).isEqualTo(TEXT);
    }
  }

  private static byte[] decompress(byte[] bytes) throws IOException {
    try (Content content = Decompression.of(new ByteArrayInputStream(bytes), null, false)) {
      return content.in().readAllBytes();
    }
  }

  private static byte[] compress(String codec, byte[] bytes)
      throws IOException, CompressorException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (OutputStream out =
        new CompressorStreamFactory().createCompressorOutputStream(codec, compressed)) {
      out.write(bytes);
    }
    return compressed.toByteArray();
  }

  private static byte[] zip(Object... namesAndFiles) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(compressed)) {
      for (int i = 0; i < namesAndFiles.length; i += 2) {
        zip.putNextEntry(new ZipEntry((String) namesAndFiles[i]));
        zip.write((byte[]) namesAndFiles[i + 1]);
      }
    }
    return compressed.toByteArray();
  }
}
