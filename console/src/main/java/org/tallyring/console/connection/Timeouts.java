package org.tallyring.console.connection;

import java.time.Duration;

/**
 * How long a person at a terminal waits for a server that may be there.
 *
 * @param connection how long it may take to accept a connection and greet
 * @param answer how long a single answer may take after that
 */
public record Timeouts(Duration connection, Duration answer) {

  /** Busy machines have taken seconds to greet; the largest question is for 10,000 keys. */
  public static final Timeouts DEFAULT =
      new Timeouts(Duration.ofSeconds(15), Duration.ofSeconds(30));

  /** The same for both. */
  public static Timeouts of(Duration limit) {
    return new Timeouts(limit, limit);
  }
}
