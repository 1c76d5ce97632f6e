package org.tallyring.cli.config;

import java.util.LinkedHashSet;
import java.util.Set;
import org.tallyring.cli.console.CliException;

/** Collects configuration errors, so that one start reports all of them. Not thread-safe. */
final class ConfigErrors {

  /** A set, because several roles of a node read the same setting. */
  private final Set<String> messages = new LinkedHashSet<>();

  void add(String name, RawValue value, String expected) {
    add(CliException.usage(name, value.text(), expected), value.origin());
  }

  /**
   * Adds an error.
   *
   * @param origin where the value was set; may be empty
   */
  void add(RuntimeException error, String origin) {
    messages.add(origin.isEmpty() ? error.getMessage() : error.getMessage() + " " + origin);
  }

  /** Throws one {@link CliException} that lists all errors, if there are any. */
  void throwIfAny() {
    if (!messages.isEmpty()) {
      throw CliException.usage(String.join("; ", messages));
    }
  }
}
