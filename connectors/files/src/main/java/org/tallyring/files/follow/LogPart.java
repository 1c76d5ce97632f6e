package org.tallyring.files.follow;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Tells files of a log apart by how they begin: a log that has grown, was renamed or packed begins
 * as it did. The name of a part has the length and a hash of what it began with when it was first
 * read.
 */
public final class LogPart {

  private static final int HASH_BYTES = 16;

  private LogPart() {}

  /**
   * The part that a file is, among those known.
   *
   * @param head the beginning of the file; at least as much as when it was first read
   */
  public static Optional<String> find(Collection<String> known, byte[] head) {
    return known.stream()
        .filter(part -> lengthOf(part) <= head.length && part.equals(name(head, lengthOf(part))))
        .max(Comparator.comparingInt(LogPart::lengthOf));
  }

  /** The name of a part that begins with these bytes. */
  public static String name(byte[] head, int length) {
    try {
      MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
      sha256.update(head, 0, length);
      return length + "-" + HexFormat.of().formatHex(sha256.digest(), 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every Java platform has SHA-256", impossible);
    }
  }

  /**
   * The name of a part by the whole lines of its head. If those end before the first row does, it
   * covers all of the head, because a header alone would match every file of its kind.
   */
  public static String nameOfHead(byte[] head, long firstRowEnd) {
    int lines = wholeLines(head);
    boolean wide = new String(head, 0, lines, StandardCharsets.ISO_8859_1).indexOf('\0') >= 0;
    return name(head, lines == 0 || lines < firstRowEnd || wide ? head.length : lines);
  }

  /** The length in a name; larger than any if it has none. */
  public static int lengthOf(String part) {
    int dash = part.indexOf('-');
    try {
      return dash < 0 ? Integer.MAX_VALUE : Integer.parseInt(part, 0, dash, 10);
    } catch (NumberFormatException otherName) {
      return Integer.MAX_VALUE;
    }
  }

  /** How many bytes of a text are whole lines. */
  public static int wholeLines(byte[] text) {
    int end = text.length;
    while (end > 0 && text[end - 1] != '\n') {
      end--;
    }
    return end;
  }
}
