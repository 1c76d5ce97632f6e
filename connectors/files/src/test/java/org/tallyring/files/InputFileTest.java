package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.connection.ConnectorException;

final class InputFileTest {

  @TempDir Path directory;

  @Test
  void decompressesAFileRegardlessOfItsName() throws IOException {
    Path file = Files.write(directory.resolve("plain.csv"), gzip("packed"));
    AtomicLong stored = new AtomicLong();

    try (InputStream in =
        InputFile.of(file.toString(), InputStream.nullInputStream()).open(stored::set)) {
      assertThat(in.readAllBytes()).asString(StandardCharsets.UTF_8).isEqualTo("packed");
    }
    assertThat(stored).hasValue(Files.size(file));
  }

  @Test
  void readsAnUncompressedFile() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "x");

    try (InputStream in = InputFile.of(file.toString(), InputStream.nullInputStream()).open()) {
      assertThat(in.readAllBytes()).asString(StandardCharsets.UTF_8).isEqualTo("x");
    }
  }

  @Test
  void readsConcatenatedGzipMembersFromASlowPipe() throws IOException {
    ByteArrayOutputStream parts = new ByteArrayOutputStream();
    parts.writeBytes(gzip("one "));
    parts.writeBytes(gzip("two"));

    try (InputStream in = InputFile.of("-", new SlowPipe(parts.toByteArray())).open()) {
      assertThat(in.readAllBytes()).asString(StandardCharsets.UTF_8).isEqualTo("one two");
    }
  }

  @Test
  void rejectsAMissingFileAndADirectory() {
    InputStream none = InputStream.nullInputStream();

    assertThatThrownBy(() -> InputFile.of(directory.resolve("absent").toString(), none))
        .isInstanceOf(ConnectorException.class)
        .hasMessageContaining("no such file");
    assertThatThrownBy(() -> InputFile.of(directory.toString(), none))
        .isInstanceOf(ConnectorException.class)
        .hasMessageContaining("it is a directory");
  }

  static byte[] gzip(String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return bytes.toByteArray();
  }

  /** A slow pipe, which returns one byte per read and never reports any as available. */
  private static final class SlowPipe extends FilterInputStream {
    SlowPipe(byte[] bytes) {
      super(new ByteArrayInputStream(bytes));
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return super.read(bytes, offset, Math.min(1, length));
    }

    @Override
    public int available() {
      return 0;
    }
  }
}
