package org.tallyring.files.content;

import com.google.common.base.Utf8;
import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;

/** Detects the character encoding of a file. */
public final class TextEncoding {

  /** The encoding that Windows programs in Western locales use for "CSV" or "ANSI". */
  private static final Charset WESTERN = Charset.forName("windows-1252");

  /** The mark of UTF-32LE starts with that of UTF-16LE, so it comes first. */
  private static final List<ByteOrderMark> MARKS =
      List.of(
          ByteOrderMark.UTF_8,
          ByteOrderMark.UTF_32LE,
          ByteOrderMark.UTF_16LE,
          ByteOrderMark.UTF_16BE);

  /** In UTF-16, every second byte of digits, separators and Latin letters is 0. */
  private static final int MIN_PERCENT_OF_ZEROS = 5;

  /** A file is still read as UTF-8 if at most one in this many lines is invalid. */
  private static final int MIN_LINES_PER_INVALID_LINE = 10;

  private TextEncoding() {}

  /**
   * Detects the encoding from the head of a file. Returns null if it is ambiguous.
   *
   * @param whole whether the head is the entire file
   */
  public static @Nullable Charset of(byte[] head, boolean whole) {
    for (ByteOrderMark mark : MARKS) {
      if (Bytes.indexOf(head, mark.getBytes()) == 0) {
        return Charset.forName(mark.getCharsetName());
      }
    }
    Charset wide = wide(head);
    if (wide != null) {
      return wide;
    }
    int end = whole ? head.length : lengthWithoutPartialCharacter(head);
    if (isUtf8(head, 0, end)) {
      return StandardCharsets.UTF_8;
    }
    HighBytes high = new HighBytes(head, end);
    if (high.isMostlyUtf8()) {
      return StandardCharsets.UTF_8;
    }
    if (high.isWestern()) {
      return WESTERN;
    }
    return high.invalidLines() * MIN_LINES_PER_INVALID_LINE <= high.lines()
        ? StandardCharsets.UTF_8
        : null;
  }

  /**
   * Transcodes to UTF-8, where a line ending is one byte. Malformed input becomes NUL, which is
   * invalid in a key.
   */
  public static InputStream narrow(InputStream in, Charset charset) throws IOException {
    return ReaderInputStream.builder()
        .setReader(
            new InputStreamReader(
                in,
                charset
                    .newDecoder()
                    .onMalformedInput(CodingErrorAction.REPLACE)
                    .onUnmappableCharacter(CodingErrorAction.REPLACE)
                    .replaceWith("\0")))
        .setCharset(StandardCharsets.UTF_8)
        .get();
  }

  /** Whether the encoding is UTF-16 or UTF-32, where a line ending has several bytes. */
  public static boolean isWide(Charset charset) {
    return charset.name().startsWith("UTF-16") || charset.name().startsWith("UTF-32");
  }

  private static @Nullable Charset wide(byte[] head) {
    int[] zeros = new int[2];
    for (int i = 0; i < head.length; i++) {
      if (head[i] == 0) {
        zeros[i % 2]++;
      }
    }
    int maxZeros = Math.max(zeros[0], zeros[1]);
    if (Math.min(zeros[0], zeros[1]) > 0
        || maxZeros * 100L < (long) MIN_PERCENT_OF_ZEROS * head.length
        || maxZeros < 2) {
      return null;
    }
    return zeros[1] > 0 ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_16BE;
  }

  /**
   * The length of the head without a trailing multi-byte UTF-8 character, which may be truncated.
   */
  private static int lengthWithoutPartialCharacter(byte[] head) {
    int start = head.length - 1;
    while (start > 0 && start > head.length - 4 && (head[start] & 0xC0) == 0x80) {
      start--;
    }
    return start >= 0 && head[start] < 0 ? start : head.length;
  }

  static boolean isUtf8(byte[] bytes, int start, int end) {
    return Utf8.isWellFormed(bytes, start, end - start);
  }
}
