package org.tallyring.cli.config;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.console.failure.CliException;

/**
 * What is wrong with a configuration. It is told all at once, so that nobody has to start a server
 * once for each mistake. Not thread-safe.
 */
final class ConfigErrors {

  private final List<String> messages = new ArrayList<>();

  /** Adds one about {@code name}, which was given {@code value}. */
  void add(String name, GivenValue value, String expected) {
    add(CliException.usage(name, value.text(), expected), value.origin());
  }

  /**
   * Adds one.
   *
   * @param origin where the value was given; may be empty
   */
  void add(CliException error, String origin) {
    messages.add(origin.isEmpty() ? error.getMessage() : error.getMessage() + " " + origin);
  }

  /**
   * Returns if there are none.
   *
   * @throws CliException if there are; its message has them all
   */
  void throwIfAny() {
    if (!messages.isEmpty()) {
      throw CliException.usage(String.join("; ", messages));
    }
  }
}
