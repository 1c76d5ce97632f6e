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
 * Decompresses files, including nested compression. The format is detected from magic bytes, not
 * from the file name.
 */
public final class Decompression {

  /** Bounds nested compression, so that a recursive archive cannot loop forever. */
  private static final int MAX_LAYERS = 4;

  private Decompression() {}

  /**
   * Opens the decompressed content of a stream.
   *
   * @param path a file with the same bytes; null if there is none
   * @param live whether the stream may still be being written
   * @throws IOException with a message for the user if the format is unsupported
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
      String unsupportedReason = kind.unsupportedReason();
      if (unsupportedReason != null) {
        throw new IOException("it is " + unsupportedReason);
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
        inner = decompress(kind, peekable);
      }
      innerPath = null;
    }
    throw new IOException("it is compressed more than " + MAX_LAYERS + " times");
  }

  private static InputStream decompress(FileKind kind, Peekable in) throws IOException {
    return switch (kind) {
      case GZIP -> {
        in.blocksInAvailable = true;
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
    private boolean blocksInAvailable;

    Peekable(InputStream in) {
      super(in, 1 << 16);
    }

    /** Detects the kind without consuming bytes, and without waiting for more than it needs. */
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

    /** Text has a line ending before any NUL. A tar archive has a NUL first. */
    private static boolean isText(byte[] head, int length) {
      for (int i = 0; i < length && head[i] != 0; i++) {
        if (head[i] == '\n' || head[i] == '\r') {
          return true;
        }
      }
      return false;
    }

    /**
     * Blocks for gzip input until a byte or the end arrives. GZIPInputStream looks for another gzip
     * member only if bytes are available, and would otherwise end early on an idle pipe.
     */
    @Override
    public synchronized int available() throws IOException {
      if (!blocksInAvailable) {
        return super.available();
      }
      mark(1);
      boolean more = read() >= 0;
      reset();
      return more ? Math.max(1, super.available()) : 0;
    }
  }
}
