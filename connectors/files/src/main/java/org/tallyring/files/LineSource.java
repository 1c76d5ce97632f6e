package org.tallyring.files;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.source.RowFingerprint;

/**
 * The lines of a text, in constant memory.
 *
 * <p>Lines end with LF, CR LF or CR; a byte order mark before a line is skipped. A {@code Reader}
 * would replace what is not in the encoding by U+FFFD, and so count two different damaged keys as
 * one valid key; here such a line is rejected as a whole, and so is one that is longer than {@link
 * #MAX_LINE_BYTES}. Not thread-safe.
 */
final class LineSource implements Closeable {

  /** Longer lines are rejected. A key has at most 2,048 bytes, so this leaves room for the rest. */
  static final int MAX_LINE_BYTES = 1 << 20;

  private static final int READ_BYTES = 1 << 16;

  /**
   * A line.
   *
   * @param number from 1
   * @param text without its end
   * @param previous the span of the line before it
   */
  record Line(long number, String text, LineSpan span, LineSpan previous) {}

  private final InputStream in;
  private final Charset charset;
  private final CharsetDecoder strict;
  private final Deque<Line> putBack = new ArrayDeque<>();

  /** {@code buffer[next, limit)} has been read from the file and not yet returned. */
  private byte[] buffer = new byte[READ_BYTES];

  private int next;
  private int limit;
  private boolean atEnd;
  private long number;

  /** How many bytes there are before {@code buffer[0]}. */
  private long before;

  /** Whether the line at hand has ASCII characters only. */
  private boolean ascii;

  /** The last line that was read from the file. */
  private LineSpan last = LineSpan.NONE;

  /** The last line that was returned and not put back. */
  private LineSpan current = LineSpan.NONE;

  private LongPredicate holdBack = line -> false;

  LineSource(InputStream in) {
    this(in, StandardCharsets.UTF_8);
  }

  /**
   * Lines in an encoding.
   *
   * @param charset one in which line ends and ASCII characters are single bytes
   */
  LineSource(InputStream in, Charset charset) {
    this.in = in;
    this.charset = charset;
    this.strict =
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
  }

  /** The last line that was returned and not put back. */
  LineSpan span() {
    return current;
  }

  /** The encoding of the bytes that spans refer to. */
  Charset charset() {
    return charset;
  }

  /** See {@link RowSource#holdBackLastLine}. */
  void holdBackLastLine(LongPredicate decision) {
    holdBack = decision;
  }

  /** The hash of a line. Stored positions depend on it. */
  static long hash(byte[] bytes, int start, int length) {
    return RowFingerprint.ofKey(bytes, start, length);
  }

  /**
   * The next line, empty ones included; null at the end. Lines that cannot be read as text are told
   * to {@code handler} and skipped.
   */
  @Nullable Line next(RowHandler handler) throws IOException {
    Line again = putBack.poll();
    if (again != null) {
      current = again.span();
      return again;
    }
    while (true) {
      int stop = endOfLine();
      if (stop < 0) {
        return null;
      }
      number++;
      int start = afterByteOrderMark(stop);
      boolean ended = stop < limit && isLineEnd(buffer[stop]);
      if (!ended && atEnd && holdBack.test(number)) {
        next = limit;
        return null;
      }
      long offset = before + next;
      boolean tooLong = stop - start > MAX_LINE_BYTES;
      String text = tooLong ? null : decode(start, stop);
      long checksum = last.checksum() + (tooLong ? 0 : hash(buffer, start, stop - start));
      next = stop;
      skipToNextLine();
      LineSpan previous = last;
      last = new LineSpan(offset, before + next, checksum);
      if (tooLong) {
        handler.rejected(number, "line: longer than " + MAX_LINE_BYTES + " bytes");
        continue;
      }
      if (text != null) {
        current = last;
        return new Line(number, text, last, previous);
      }
      String name = charset.name();
      handler.rejected(
          number,
          "line: not " + name + " (expected: " + name + "; set another encoding with --encoding)");
    }
  }

  /** The next line that is not empty; otherwise as {@link #next}. */
  @Nullable Line nextNonEmpty(RowHandler handler) throws IOException {
    Line line = next(handler);
    while (line != null && line.text().isEmpty()) {
      line = next(handler);
    }
    return line;
  }

  /** Makes the next calls return these lines, first to last, before any other. */
  void putBack(List<Line> lines) {
    for (int i = lines.size() - 1; i >= 0; i--) {
      putBack.addFirst(lines.get(i));
      current = lines.get(i).previous();
    }
  }

  /** Where the line that begins at {@code next} ends, or -1 if there is none. */
  private int endOfLine() throws IOException {
    ascii = true;
    int scanned = next;
    while (true) {
      for (int i = scanned; i < limit; i++) {
        byte b = buffer[i];
        // Most bytes are greater, so that one comparison does. Those beyond ASCII are negative.
        if (b <= '\r') {
          if (isLineEnd(b)) {
            return i;
          }
          ascii &= b >= 0;
        }
      }
      if (atEnd) {
        return next < limit ? limit : -1;
      }
      if (limit - next > MAX_LINE_BYTES) {
        return limit;
      }
      int pending = limit - next;
      fill();
      scanned = next + pending;
    }
  }

  private static boolean isLineEnd(byte b) {
    return b == '\n' || b == '\r';
  }

  private void fill() throws IOException {
    if (next > 0) {
      System.arraycopy(buffer, next, buffer, 0, limit - next);
      before += next;
      limit -= next;
      next = 0;
    }
    if (limit == buffer.length) {
      buffer = Arrays.copyOf(buffer, 2 * buffer.length);
    }
    int read = in.read(buffer, limit, buffer.length - limit);
    if (read < 0) {
      atEnd = true;
    } else {
      limit += read;
    }
  }

  /** Skips the rest of a line and its ending, which must not depend on how reads are split. */
  private void skipToNextLine() throws IOException {
    while (hasByte()) {
      byte b = buffer[next++];
      if (isLineEnd(b)) {
        if (b == '\r' && hasByte() && buffer[next] == '\n') {
          next++;
        }
        return;
      }
    }
  }

  private boolean hasByte() throws IOException {
    while (next == limit && !atEnd) {
      fill();
    }
    return next < limit;
  }

  /** Where files were put together, each may have brought its mark: it is not only in line 1. */
  private int afterByteOrderMark(int stop) {
    boolean marked =
        charset.equals(StandardCharsets.UTF_8)
            && stop - next >= 3
            && buffer[next] == (byte) 0xEF
            && buffer[next + 1] == (byte) 0xBB
            && buffer[next + 2] == (byte) 0xBF;
    return marked ? next + 3 : next;
  }

  private @Nullable String decode(int start, int stop) {
    if (ascii) {
      return new String(buffer, start, stop - start, StandardCharsets.ISO_8859_1);
    }
    try {
      return strict.decode(ByteBuffer.wrap(buffer, start, stop - start)).toString();
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
