package org.tallyring.files.content;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import org.apache.commons.io.input.TeeInputStream;
import org.jspecify.annotations.Nullable;

/** The decompressed content of a file. Not thread-safe. */
public final class Content implements Closeable {

  /** The size of the head, which is inspected before any row is recorded. */
  public static final int HEAD_BYTES = 1 << 16;

  /**
   * A pause this long ends the head of a live stream. It distinguishes a line-by-line writer from a
   * bulk copy.
   */
  private static final long PAUSE_MILLIS = 100;

  private static final long POLL_MILLIS = 5;

  /** A copy of the first {@link #HEAD_BYTES} bytes of a live stream, for {@link #headSoFar}. */
  private final ByteArrayOutputStream received =
      new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
          super.write(bytes, offset, Math.min(length, HEAD_BYTES - count));
        }
      };

  private BufferedInputStream in;
  private final @Nullable Path workbook;
  private final @Nullable Path parquet;
  private final boolean live;
  private byte @Nullable [] head;
  private boolean whole;

  /**
   * Wraps an unread stream.
   *
   * @param workbook the path of an Excel workbook; null for other content
   * @param live whether the stream may still be being written
   */
  Content(InputStream in, @Nullable Path workbook, boolean live) {
    this(in, workbook, null, live);
  }

  /** A Parquet file, which is read by its path and has no text. */
  static Content ofParquet(Path path) {
    return new Content(InputStream.nullInputStream(), null, path, false);
  }

  private Content(InputStream in, @Nullable Path workbook, @Nullable Path parquet, boolean live) {
    this.parquet = parquet;
    InputStream from = live ? new TeeInputStream(in, received) : in;
    this.in =
        from instanceof BufferedInputStream buffered ? buffered : new BufferedInputStream(from);
    this.workbook = workbook;
    this.live = live;
  }

  /** All bytes from the start, even if the head was read. */
  public InputStream in() {
    return in;
  }

  /** The path of the Excel workbook; null for other content. */
  public @Nullable Path workbook() {
    return workbook;
  }

  /** The path of the Parquet file; null for other content. */
  public @Nullable Path parquet() {
    return parquet;
  }

  /**
   * The first {@link #HEAD_BYTES} bytes, or all if there are fewer. For a live stream, it ends at
   * the first pause after a complete line.
   */
  public byte[] head() throws IOException {
    if (head == null) {
      in.mark(HEAD_BYTES + 1);
      head = readHead();
      in.reset();
    }
    return head;
  }

  /** The {@link #head()} that was read earlier, extended by what has arrived since. */
  public byte[] headSoFar() {
    return live ? received.toByteArray() : Objects.requireNonNull(head);
  }

  /**
   * Reads from the start without consuming. The bytes are spooled to a temporary file, and {@link
   * #in()} returns them again once the stream is closed.
   */
  public InputStream spooled() throws IOException {
    Path spool = Files.createTempFile("tally-", null);
    spool.toFile().deleteOnExit();
    OutputStream out = Files.newOutputStream(spool);
    InputStream rest = in;
    return new TeeInputStream(rest, out) {
      @Override
      public void close() throws IOException {
        out.close();
        InputStream spooledBytes = Files.newInputStream(spool, StandardOpenOption.DELETE_ON_CLOSE);
        Content.this.in = new BufferedInputStream(new SequenceInputStream(spooledBytes, rest));
      }
    };
  }

  /** Whether {@link #head()} is the entire content. */
  public boolean isWhole() throws IOException {
    head();
    return whole;
  }

  private byte[] readHead() throws IOException {
    byte[] bytes = new byte[HEAD_BYTES];
    int length = 0;
    boolean hasLine = false;
    while (length < bytes.length && !(live && hasLine && isPausing())) {
      int read = in.read(bytes, length, bytes.length - length);
      if (read < 0) {
        whole = true;
        break;
      }
      for (int i = length; i < length + read && !hasLine; i++) {
        hasLine = bytes[i] == '\n' || bytes[i] == '\r';
      }
      length += read;
    }
    return Arrays.copyOf(bytes, length);
  }

  private boolean isPausing() throws IOException {
    long end = System.nanoTime() + PAUSE_MILLIS * 1_000_000;
    while (in.available() == 0) {
      if (System.nanoTime() > end) {
        return true;
      }
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return true;
      }
    }
    return false;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
