package org.tallyring.benchmarks.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/**
 * The encoded commands of an increment, in which only the member and event id are overwritten. That
 * costs the load generator less than encoding each command. Not thread-safe.
 */
final class IncrementTemplate {

  private static final String MEMBER = "m".repeat(16);
  private static final String EVENT = "e".repeat(16);
  private static final byte[] DIGITS = "0123456789abcdef".getBytes(US_ASCII);

  private final byte[] bytes;
  private final int[] memberOffsets;
  private final int[] eventOffsets;

  /**
   * Encodes the commands of a recipe.
   *
   * @param scriptHash the hash of {@link Recipe#script}
   */
  IncrementTemplate(Recipe recipe, String scriptHash) {
    ByteArrayOutputStream commands = new ByteArrayOutputStream();
    if (recipe == Recipe.SORTED_SETS) {
      for (String set : Recipe.SETS) {
        commands.writeBytes(RespConnection.encode("ZINCRBY", set, "1", MEMBER));
      }
    } else if (recipe == Recipe.SCRIPTED) {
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
    } else {
      commands.writeBytes(
          RespConnection.encode(
              "EVALSHA",
              scriptHash,
              "5",
              Recipe.SETS.get(0),
              Recipe.SETS.get(1),
              Recipe.SETS.get(2),
              Recipe.SETS.get(3),
              "event:" + EVENT,
              MEMBER,
              Recipe.EVENT_TTL_SECONDS));
    }
    bytes = commands.toByteArray();
    memberOffsets = offsets(MEMBER);
    eventOffsets = offsets(EVENT);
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
   * @param event the event number
   */
  byte[] with(byte[] member, long event) {
    for (int offset : memberOffsets) {
      System.arraycopy(member, 0, bytes, offset, member.length);
    }
    for (int offset : eventOffsets) {
      long left = event;
      for (int i = EVENT.length() - 1; i >= 0; i--) {
        bytes[offset + i] = DIGITS[(int) (left & 0xf)];
        left >>>= 4;
      }
    }
    return bytes;
  }
}
