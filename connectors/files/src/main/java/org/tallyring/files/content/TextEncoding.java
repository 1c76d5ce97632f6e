package org.tallyring.files.content;

import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_32BE;
import static org.apache.commons.io.ByteOrderMark.UTF_32LE;
import static org.apache.commons.io.ByteOrderMark.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.ReaderInputStream;
import org.tallyring.connection.ConnectorException;

/**
 * Reads the encoding that a file declares, and transcodes it. Other encodings are never guessed:
 * keys are too short for statistical detectors, and a wrong guess would count garbled keys.
 */
public final class TextEncoding {

  /** ASCII in UTF-16 or UTF-32 is also well-formed UTF-8, with NULs between the characters. */
  private static final Pattern WIDE_LINE_ENDING = Pattern.compile("[\\r\\n]\\x00");

  private TextEncoding() {}

  /**
   * Returns the encoding of the byte order mark, or UTF-8 if there is none.
   *
   * @param head the first bytes of the file, which may end inside a character
   * @throws ConnectorException if the head has no mark and is not UTF-8
   */
  public static Charset of(String file, byte[] head) throws IOException {
    String declared =
        BOMInputStream.builder()
            .setByteArray(head)
            .setByteOrderMarks(UTF_8, UTF_16LE, UTF_16BE, UTF_32LE, UTF_32BE)
            .get()
            .getBOMCharsetName();
    if (declared != null) {
      return Charset.forName(declared);
    }
    CharBuffer text = CharBuffer.allocate(head.length);
    boolean malformed =
        StandardCharsets.UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(head), text, /* endOfInput= */ false)
            .isError();
    if (malformed || WIDE_LINE_ENDING.matcher(text.flip()).find()) {
      throw ConnectorException.invalid(
          "--encoding",
          "not given",
          "the encoding of "
              + file
              + ", which is not UTF-8 text: for example windows-1252 for a CSV file from Excel in"
              + " Western Europe or the Americas, windows-1251, GBK or UTF-16LE; or UTF-8 to"
              + " reject only the invalid lines");
    }
    return StandardCharsets.UTF_8;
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
}
