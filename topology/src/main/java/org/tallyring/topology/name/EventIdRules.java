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
 * What an event id may be, 1 to {@value #MAX_LENGTH} bytes of any value, and how people write it.
 *
 * <p>A text means one id, by the first of these rules that fits:
 *
 * <ol>
 *   <li>It begins with {@code 0x}: 2 to 32 hexadecimal digits follow, two for each byte.
 *   <li>It has the form of a UUID, 8-4-4-4-12 hexadecimal digits: the 16 bytes of the UUID.
 *   <li>Its UTF-8 has 1 to 16 bytes: those.
 *   <li>Its UTF-8 has up to 128 bytes, as ids of other systems have: the XXH3 hash of 128 bits of
 *       them, seed 0, the highest byte first.
 * </ol>
 *
 * <p>So upper and lower case make no difference in the first two and do in the others. Two of 173
 * million hashed ids, which is 1,000 a second for two days, are the same once in 10^22. Stateless
 * and thread-safe.
 */
public final class EventIdRules {

  /** The most bytes an event id can have. */
  public static final int MAX_LENGTH = 16;

  /** The rule for bytes, for messages. */
  public static final String RULE = "1 to " + MAX_LENGTH + " bytes";

  /** The rule for text, for messages. */
  public static final String TEXT_RULE =
      "a UUID, 0x and 2 to 32 hexadecimal digits, or a string of 1 to 128 bytes";

  private static final int MAX_TEXT_BYTES = 128;

  private static final String HEX_PREFIX = "0x";
  private static final Pattern HEX = Pattern.compile("0x([0-9a-fA-F]{2}){1," + MAX_LENGTH + "}");
  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

  private EventIdRules() {}

  /** What is wrong with an event id of this many bytes, in a sentence; null if nothing is. */
  public static @Nullable String violation(int length) {
    return length >= 1 && length <= MAX_LENGTH
        ? null
        : "event_id: " + length + " bytes (expected: " + RULE + ")";
  }

  /** The id that a text means; null if it is none. */
  public static byte @Nullable [] parse(String text) {
    // What is longer than all bytes of an id is another system's, such as the hash of a
    // transaction.
    if (text.startsWith(HEX_PREFIX) && text.length() <= HEX_PREFIX.length() + 2 * MAX_LENGTH) {
      return HEX.matcher(text).matches()
          ? HexFormat.of().parseHex(text, HEX_PREFIX.length(), text.length())
          : null;
    }
    if (UUID_TEXT.matcher(text).matches()) {
      return HexFormat.of().parseHex(text.replace("-", ""));
    }
    // Not more characters than bytes: a long text is not worth encoding.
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
   * The id of an event that is known by a name within the place that it comes from, as a CloudEvent
   * is by {@code id} and {@code source}: the hash of both, with a zero byte between them.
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
