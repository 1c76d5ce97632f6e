package org.tallyring.files.content;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorInputStream;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Unpacks files. How they are packed is known by their first bytes and not by their names, and what
 * comes out may be packed again.
 */
public final class Decompression {

  /** Nobody packs a file more often; a file made to be unpacked for ever is given up. */
  private static final int MAX_LAYERS = 4;

  private Decompression() {}

  /**
   * What a stream holds.
   *
   * @param path where its bytes can be read again; null if they cannot
   * @param live whether somebody may still be writing it
   * @throws IOException with a message for a person if it is nothing that can be read
   */
  public static Content of(InputStream in, @Nullable Path path, boolean live) throws IOException {
    InputStream inner = in;
    Path innerPath = path;
    for (int layer = 0; layer <= MAX_LAYERS; layer++) {
      Peekable peekable = new Peekable(inner);
      FileKind kind = peekable.kind();
      if (kind == null) {
        return new Content(peekable, null, live && layer == 0);
      }
      String refusal = kind.refusal();
      if (refusal != null) {
        throw new IOException("it is " + refusal);
      }
      if (kind == FileKind.PARQUET) {
        try (peekable) {
          return Content.ofParquet(innerPath == null ? copy(peekable) : innerPath);
        }
      }
      if (kind == FileKind.ZIP) {
        Path archive = innerPath == null ? copy(peekable) : innerPath;
        ZipContent zip = ZipContent.open(archive, innerPath == null);
        if (zip.isWorkbook()) {
          return new Content(zip, archive, false);
        }
        inner = zip;
      } else {
        inner = unpacked(kind, peekable);
      }
      innerPath = null;
    }
    throw new IOException("it is compressed more than " + MAX_LAYERS + " times");
  }

  private static InputStream unpacked(FileKind kind, Peekable in) throws IOException {
    return switch (kind) {
      case GZIP -> {
        in.waits = true;
        yield new GZIPInputStream(in, 1 << 16);
      }
      case BZIP2 -> new BZip2CompressorInputStream(in, true);
      case XZ ->
          XZCompressorInputStream.builder()
              .setInputStream(in)
              .setDecompressConcatenated(true)
              .get();
      case ZSTD -> new ZstdCompressorInputStream(in);
      default -> throw new IllegalArgumentException(kind.name());
    };
  }

  /** Zip archives and Parquet files have their index at the end, so a pipe is copied first. */
  private static Path copy(InputStream in) throws IOException {
    Path copy = Files.createTempFile("tally-", null);
    copy.toFile().deleteOnExit();
    Files.copy(in, copy, StandardCopyOption.REPLACE_EXISTING);
    return copy;
  }

  private static final class Peekable extends BufferedInputStream {
    private boolean waits;

    Peekable(InputStream in) {
      super(in, 1 << 16);
    }

    /** Does not wait for more bytes than it takes to tell. */
    synchronized @Nullable FileKind kind() throws IOException {
      byte[] head = new byte[FileKind.HEAD_BYTES];
      mark(head.length);
      int length = 0;
      FileKind kind = null;
      while (length < head.length && kind == null && !isText(head, length)) {
        int read = read(head, length, head.length - length);
        if (read < 0) {
          break;
        }
        length += read;
        kind = FileKind.of(head, length);
      }
      reset();
      return kind;
    }

    /** A line end comes before the first NUL in text; a tar archive has the NUL first. */
    private static boolean isText(byte[] head, int length) {
      for (int i = 0; i < length && head[i] != 0; i++) {
        if (head[i] == '\n' || head[i] == '\r') {
          return true;
        }
      }
      return false;
    }

    /**
     * GZIPInputStream looks for a further gzip member only if something is available, and would end
     * early on a pipe that has nothing ready; so for it this waits for the answer.
     */
    @Override
    public synchronized int available() throws IOException {
      if (!waits) {
        return super.available();
      }
      mark(1);
      boolean more = read() >= 0;
      reset();
      return more ? Math.max(1, super.available()) : 0;
    }
  }
}
