package org.tallyring.files.content;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;

/** Finds out in which encoding a text is written. */
public final class TextEncoding {

  /** What Windows programs of Western countries mean by "CSV" or "ANSI". */
  private static final Charset WESTERN = Charset.forName("windows-1252");

  private static final Charset UTF_32LE = Charset.forName("UTF-32LE");

  /** In UTF-16 every second byte of digits, separators and Latin letters is 0. */
  private static final int MIN_PERCENT_OF_ZEROS = 5;

  /** Out of so many lines one may be damaged before the whole text is taken for something else. */
  private static final int LINES_FOR_ONE_DAMAGED = 10;

  private TextEncoding() {}

  /**
   * The encoding of a text that begins so; null if it is one that cannot be told from others.
   *
   * @param whole whether there is no more of it
   */
  public static @Nullable Charset of(byte[] head, boolean whole) {
    Charset marked = marked(head);
    if (marked != null) {
      return marked;
    }
    Charset wide = wide(head);
    if (wide != null) {
      return wide;
    }
    int end = whole ? head.length : withoutCutCharacter(head);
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
    return high.damagedLines() * LINES_FOR_ONE_DAMAGED <= high.lines()
        ? StandardCharsets.UTF_8
        : null;
  }

  /**
   * The same text in an encoding in which a line end is one byte. What is damaged becomes NUL,
   * which no key may hold.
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

  /** Whether a line end is more than one byte. */
  public static boolean isWide(Charset charset) {
    return charset.name().startsWith("UTF-16") || charset.name().startsWith("UTF-32");
  }

  private static @Nullable Charset marked(byte[] head) {
    if (startsWith(head, 0xEF, 0xBB, 0xBF)) {
      return StandardCharsets.UTF_8;
    }
    if (startsWith(head, 0xFF, 0xFE, 0, 0)) {
      return UTF_32LE;
    }
    if (startsWith(head, 0xFF, 0xFE)) {
      return StandardCharsets.UTF_16LE;
    }
    return startsWith(head, 0xFE, 0xFF) ? StandardCharsets.UTF_16BE : null;
  }

  private static boolean startsWith(byte[] head, int... bytes) {
    if (head.length < bytes.length) {
      return false;
    }
    for (int i = 0; i < bytes.length; i++) {
      if (head[i] != (byte) bytes[i]) {
        return false;
      }
    }
    return true;
  }

  private static @Nullable Charset wide(byte[] head) {
    int[] zeros = new int[2];
    for (int i = 0; i < head.length; i++) {
      if (head[i] == 0) {
        zeros[i % 2]++;
      }
    }
    int most = Math.max(zeros[0], zeros[1]);
    if (Math.min(zeros[0], zeros[1]) > 0
        || most * 100L < (long) MIN_PERCENT_OF_ZEROS * head.length
        || most < 2) {
      return null;
    }
    return zeros[1] > 0 ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_16BE;
  }

  /** Where the last whole character ends, if the text is in UTF-8. */
  private static int withoutCutCharacter(byte[] head) {
    int start = head.length - 1;
    while (start > 0 && start > head.length - 4 && (head[start] & 0xC0) == 0x80) {
      start--;
    }
    return start >= 0 && head[start] < 0 ? start : head.length;
  }

  static boolean isUtf8(byte[] bytes, int start, int end) {
    try {
      StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, start, end - start));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }
}
