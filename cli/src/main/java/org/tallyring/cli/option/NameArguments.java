package org.tallyring.cli.option;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.tallyring.cli.console.CliException;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.NameRules;

/** Validates the names, keys and range ids in arguments before any request is sent. */
public final class NameArguments {

  private NameArguments() {}

  /**
   * Returns the name.
   *
   * @param parameter the option or parameter, for the error message
   * @throws CliException if it violates {@link NameRules}
   */
  public static String checked(String parameter, String name) {
    String violation = NameRules.violation(parameter, name);
    if (violation != null) {
      throw CliException.usage(violation);
    }
    return name;
  }

  /**
   * Encodes a key as UTF-8.
   *
   * @throws CliException if it violates {@link KeyRules}
   */
  public static byte[] key(String key) {
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    return checked("key", bytes);
  }

  /**
   * Encodes a user id as UTF-8.
   *
   * @throws CliException if it violates {@link KeyRules}, which also apply to user ids
   */
  public static byte[] user(String user) {
    return checked("user", user.getBytes(StandardCharsets.UTF_8));
  }

  /** Rejects a negative range id. */
  public static void checkRanges(List<Integer> rangeIds) {
    for (int rangeId : rangeIds) {
      if (rangeId < 0) {
        throw CliException.usage("RANGE", rangeId, "0 or more");
      }
    }
  }

  private static byte[] checked(String name, byte[] bytes) {
    String violation = KeyRules.violation(name, bytes, 0, bytes.length);
    if (violation != null) {
      throw CliException.usage(violation);
    }
    return bytes;
  }
}
