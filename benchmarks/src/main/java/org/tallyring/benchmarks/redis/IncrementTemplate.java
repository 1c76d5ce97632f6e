package org.tallyring.benchmarks.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/**
 * The encoded commands of an increment, in which only the member is overwritten. That costs the
 * load generator less than encoding each command. Not thread-safe.
 */
final class IncrementTemplate {

  private static final String MEMBER = "m".repeat(16);

  private final byte[] bytes;
  private final int[] memberOffsets;

  /**
   * Encodes the commands of a recipe.
   *
   * @param scriptHash the hash of {@link Recipe#SCRIPT}
   */
  IncrementTemplate(Recipe recipe, String scriptHash) {
    ByteArrayOutputStream commands = new ByteArrayOutputStream();
    if (recipe == Recipe.SORTED_SETS) {
      for (String set : Recipe.SETS) {
        commands.writeBytes(RespConnection.encode("ZINCRBY", set, "1", MEMBER));
      }
    } else {
      commands.writeBytes(
          RespConnection.encode(
              "EVALSHA",
              scriptHash,
              "4",
              Recipe.SETS.get(0),
              Recipe.SETS.get(1),
              Recipe.SETS.get(2),
              Recipe.SETS.get(3),
              MEMBER));
    }
    bytes = commands.toByteArray();
    memberOffsets = offsets(MEMBER);
  }

  private int[] offsets(String word) {
    String text = new String(bytes, US_ASCII);
    int[] offsets = new int[Recipe.SETS.size()];
    int found = 0;
    for (int at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + word.length())) {
      offsets[found++] = at;
    }
    return Arrays.copyOf(offsets, found);
  }

  /**
   * Returns the commands of an increment, in an array that the next call reuses.
   *
   * @param member 16 bytes
   */
  byte[] with(byte[] member) {
    for (int offset : memberOffsets) {
      System.arraycopy(member, 0, bytes, offset, member.length);
    }

    return bytes;
  }
}
