package org.tallyring.files.follow;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * Identifies the files of a log by their first bytes, which survive growth, renaming and
 * compression. A part name has the length and the hash of the file's prefix when it was first read.
 */
public final class LogPart {

  private static final int HASH_BYTES = 16;

  private LogPart() {}

  /**
   * Finds the known parts whose prefixes match a file.
   *
   * @param head the start of the file; at least as long as when it was first read
   */
  public static List<String> findAll(Set<String> known, byte[] head) {
    return known.stream()
        .map(LogPart::lengthOf)
        .distinct()
        .filter(length -> length <= head.length)
        .map(length -> name(head, length))
        .filter(known::contains)
        .toList();
  }

  /** The part name for the first {@code length} bytes. */
  public static String name(byte[] head, int length) {
    byte[] hash = Hashing.sha256().hashBytes(head, 0, length).asBytes();
    return length + "-" + HexFormat.of().formatHex(hash, 0, HASH_BYTES);
  }

  /**
   * The part name for the complete lines of a head. If those end before the first row does, it
   * covers the whole head, because a header alone would match every file of its kind.
   */
  public static String nameOfHead(byte[] head, long firstRowEnd) {
    int lines = wholeLines(head);
    boolean wide = new String(head, 0, lines, StandardCharsets.ISO_8859_1).indexOf('\0') >= 0;
    return name(head, lines == 0 || lines < firstRowEnd || wide ? head.length : lines);
  }

  /** The prefix length in a part name; {@link Integer#MAX_VALUE} if it has none. */
  public static int lengthOf(String part) {
    int dash = part.indexOf('-');
    try {
      return dash < 0 ? Integer.MAX_VALUE : Integer.parseInt(part, 0, dash, 10);
    } catch (NumberFormatException otherName) {
      return Integer.MAX_VALUE;
    }
  }

  /** The number of bytes up to and including the last line feed. */
  public static int wholeLines(byte[] text) {
    int end = text.length;
    while (end > 0 && text[end - 1] != '\n') {
      end--;
    }
    return end;
  }
}
