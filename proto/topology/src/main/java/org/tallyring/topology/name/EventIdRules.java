package org.tallyring.topology.name;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates and parses event ids, which are 1 to {@value #MAX_LENGTH} arbitrary bytes.
 *
 * <p>A string maps to an id by the first rule that matches:
 *
 * <ol>
 *   <li>{@code 0x} and up to 32 more characters: these must be hexadecimal digits, two per byte.
 *   <li>A UUID, 8-4-4-4-12 hexadecimal digits: its 16 bytes.
 *   <li>1 to 16 bytes of UTF-8: those bytes.
 *   <li>Up to 128 bytes of UTF-8, such as another system's id: their 128-bit XXH3 hash, seed 0,
 *       big-endian.
 * </ol>
 *
 * <p>Only the first two forms ignore the case of their digits. Among 173 million hashed ids
 * (1,000/s for two days), the probability of a collision is below 10^-22. Stateless and
 * thread-safe.
 */
public final class EventIdRules {

  /** The maximum length of an event id, in bytes. */
  public static final int MAX_LENGTH = 16;

  /** The rule for binary ids, for error messages. */
  public static final String RULE = "1 to " + MAX_LENGTH + " bytes";

  /** The rule for string ids, for error messages. */
  public static final String TEXT_RULE =
      "a UUID, 0x and 2 to 32 hexadecimal digits, or a string of 1 to 128 bytes";

  private static final int MAX_TEXT_BYTES = 128;

  private static final String HEX_PREFIX = "0x";
  private static final Pattern HEX = Pattern.compile("0x([0-9a-fA-F]{2}){1," + MAX_LENGTH + "}");
  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

  private EventIdRules() {}

  /** Returns the error message for an event id of this many bytes; null if the length is valid. */
  public static @Nullable String violation(int length) {
    return length >= 1 && length <= MAX_LENGTH
        ? null
        : "event_id: " + length + " bytes (expected: " + RULE + ")";
  }

  /**
   * A string that {@link #parse} maps to an id: its own text if that is printable ASCII, a UUID, or
   * hexadecimal.
   */
  public static String format(byte[] id) {
    String text = new String(id, StandardCharsets.ISO_8859_1);
    if (text.chars().allMatch(each -> each >= ' ' && each <= '~') && !text.startsWith(HEX_PREFIX)) {
      return text;
    }
    String hex = HexFormat.of().formatHex(id);
    return id.length == MAX_LENGTH
        ? new StringBuilder(hex)
            .insert(20, '-')
            .insert(16, '-')
            .insert(12, '-')
            .insert(8, '-')
            .toString()
        : HEX_PREFIX + hex;
  }

  /** Parses an event id; null if the string is invalid. */
  public static byte @Nullable [] parse(String text) {
    // A longer hexadecimal string is another system's id, such as a transaction hash, and is
    // hashed.
    if (text.startsWith(HEX_PREFIX) && text.length() <= HEX_PREFIX.length() + 2 * MAX_LENGTH) {
      return HEX.matcher(text).matches()
          ? HexFormat.of().parseHex(text, HEX_PREFIX.length(), text.length())
          : null;
    }
    if (UUID_TEXT.matcher(text).matches()) {
      return HexFormat.of().parseHex(text.replace("-", ""));
    }
    // UTF-8 has at least one byte per char, so a long string can be rejected without encoding it.
    if (text.isEmpty() || text.length() > MAX_TEXT_BYTES) {
      return null;
    }
    try {
      ByteBuffer utf8 = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
      byte[] bytes = new byte[utf8.remaining()];
      utf8.get(bytes);
      if (bytes.length > MAX_TEXT_BYTES) {
        return null;
      }
      return bytes.length <= MAX_LENGTH ? bytes : hash(bytes);
    } catch (CharacterCodingException halfSurrogatePair) {
      return null;
    }
  }

  /**
   * Returns the id of an event whose name is unique only within its source, such as a CloudEvent's
   * {@code id} and {@code source}: the hash of both, separated by a zero byte.
   */
  public static byte[] within(String source, String id) {
    return hash((source + '\0' + id).getBytes(StandardCharsets.UTF_8));
  }

  private static byte[] hash(byte[] bytes) {
    HashValue128 hash = Hashing.xxh3_128().hashBytesTo128Bits(bytes);
    return ByteBuffer.allocate(MAX_LENGTH)
        .putLong(hash.getMostSignificantBits())
        .putLong(hash.getLeastSignificantBits())
        .array();
  }
}
