package org.tallyring.benchmarks.redis;

import java.util.List;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;

/** How an increment is counted in Redis: in one sorted set for each window. */
enum Recipe {
  /** One {@code ZINCRBY} per window. A retry counts twice. */
  SORTED_SETS,
  /** The same commands in one script. */
  SCRIPTED;

  /** The hour, the day, the month and all time. */
  static final List<String> SETS =
      List.of("hits:hour:2026-01-01T00", "hits:day:2026-01-01", "hits:month:2026-01", "hits:all");

  /** The script of {@link #SCRIPTED}. */
  static final String SCRIPT =
      """
      redis.call('ZINCRBY', KEYS[1], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[2], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[3], 1, ARGV[1])
      redis.call('ZINCRBY', KEYS[4], 1, ARGV[1])
      return 1
      """;

  /**
   * Buffers the commands of one increment.
   *
   * @param scriptHash the hash of {@link #SCRIPT}
   */
  void send(Connection connection, String scriptHash, String member) {
    if (this == SORTED_SETS) {
      SETS.forEach(set -> connection.sendCommand(Command.ZINCRBY, set, "1", member));
    } else {
      connection.sendCommand(
          new CommandArguments(Command.EVALSHA)
              .add(scriptHash)
              .add(SETS.size())
              .keys(SETS)
              .add(member));
    }
  }

  /** The number of replies per increment. */
  int replies() {
    return this == SORTED_SETS ? SETS.size() : 1;
  }
}
