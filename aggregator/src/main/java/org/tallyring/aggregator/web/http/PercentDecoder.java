package org.tallyring.aggregator.web.http;

import com.google.common.base.Utf8;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Strict percent-decoding. The usual decoders replace invalid UTF-8 with U+FFFD, which would turn a
 * key into a different one.
 */
public final class PercentDecoder {

  private PercentDecoder() {}

  /** Returns the decoded bytes, or null if a '%' is not followed by two hexadecimal digits. */
  static byte @Nullable [] bytes(String encoded, boolean plusIsSpace) {
    byte[] raw = encoded.getBytes(StandardCharsets.UTF_8);
    ByteBuffer decoded = ByteBuffer.allocate(raw.length);
    for (int i = 0; i < raw.length; i++) {
      if (raw[i] == '%') {
        int high = i + 2 < raw.length ? Character.digit(raw[i + 1], 16) : -1;
        int low = i + 2 < raw.length ? Character.digit(raw[i + 2], 16) : -1;
        if (high < 0 || low < 0) {
          return null;
        }
        decoded.put((byte) (high << 4 | low));
        i += 2;
      } else {
        decoded.put(plusIsSpace && raw[i] == '+' ? (byte) ' ' : raw[i]);
      }
    }
    byte[] bytes = new byte[decoded.position()];
    decoded.flip().get(bytes);
    return bytes;
  }

  /** Returns the decoded string, or null if the input is not percent-encoded UTF-8. */
  public static @Nullable String text(String encoded, boolean plusIsSpace) {
    byte[] bytes = bytes(encoded, plusIsSpace);
    if (bytes == null) {
      return null;
    }
    try {
      return text(bytes);
    } catch (CharacterCodingException notUtf8) {
      return null;
    }
  }

  /**
   * Decodes UTF-8 strictly. Overlong forms and encoded surrogates, which some parsers accept, are
   * rejected because they would give a character a second encoding.
   *
   * @throws CharacterCodingException if the bytes are not valid UTF-8
   */
  public static String text(byte[] utf8) throws CharacterCodingException {
    return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
  }

  /** Encodes a string as UTF-8; null if it has an unpaired surrogate. */
  public static byte @Nullable [] utf8(String text) {
    try {
      // Unlike getBytes, this rejects an unpaired surrogate, and it allocates no encoder.
      var _ = Utf8.encodedLength(text);
      return text.getBytes(StandardCharsets.UTF_8);
    } catch (IllegalArgumentException unpairedSurrogate) {
      return null;
    }
  }
}
