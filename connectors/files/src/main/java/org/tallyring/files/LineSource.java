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
import org.jspecify.annotations.Nullable;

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
   * @param end how many bytes of the unpacked text there are up to the end of this line
   */
  record Line(long number, String text, long end) {}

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

  /** Whether the last line ended with CR, so that an LF that follows belongs to it. */
  private boolean afterReturn;

  /** Whether the line at hand has ASCII characters only. */
  private boolean ascii;

  /** Where the last line that was returned ends. */
  private long end;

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

  /** How many bytes of the unpacked text there are up to the end of the last line returned. */
  long end() {
    return end;
  }

  /**
   * The next line, empty ones included; null at the end. Lines that cannot be read as text are told
   * to {@code handler} and skipped.
   */
  @Nullable Line next(RowHandler handler) throws IOException {
    Line again = putBack.poll();
    if (again != null) {
      end = again.end();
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
      afterReturn = ended && buffer[stop] == '\r';
      next = ended ? stop + 1 : stop;
      if (afterReturn && next < limit) {
        skipLineFeed();
      }
      if (stop - start > MAX_LINE_BYTES) {
        if (!ended) {
          skipToEndOfLine();
        }
        handler.rejected(number, "line: longer than " + MAX_LINE_BYTES + " bytes");
        continue;
      }
      end = before + next;
      String text = decode(start, stop);
      if (text != null) {
        return new Line(number, text, end);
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
    }
  }

  /** Where the line that begins at {@code next} ends, or -1 if there is none. */
  private int endOfLine() throws IOException {
    if (afterReturn) {
      if (next == limit && !atEnd) {
        fill();
      }
      skipLineFeed();
    }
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

  private void skipLineFeed() {
    if (next < limit && buffer[next] == '\n') {
      next++;
    }
    afterReturn = false;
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

  /** Drops the rest of a line whose beginning was too long. */
  private void skipToEndOfLine() throws IOException {
    while (true) {
      while (next < limit) {
        byte b = buffer[next++];
        if (isLineEnd(b)) {
          afterReturn = b == '\r';
          return;
        }
      }
      if (atEnd) {
        return;
      }
      fill();
    }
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
