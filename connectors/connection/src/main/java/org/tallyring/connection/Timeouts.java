package org.tallyring.connection;

import java.time.Duration;

/**
 * The timeouts of an interactive command.
 *
 * @param connection for connecting, including the handshake
 * @param answer for each response after that
 */
public record Timeouts(Duration connection, Duration answer) {

  /** A handshake can take seconds on a busy machine; the largest query is for 10,000 keys. */
  public static final Timeouts DEFAULT =
      new Timeouts(Duration.ofSeconds(15), Duration.ofSeconds(30));

  /** Uses one duration for both timeouts. */
  public static Timeouts of(Duration limit) {
    return new Timeouts(limit, limit);
  }
}
