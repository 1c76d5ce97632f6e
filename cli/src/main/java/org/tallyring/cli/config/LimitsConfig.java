package org.tallyring.cli.config;

import java.util.List;
import org.tallyring.access.ServerLimits;

/** How much a server takes at a time; the same settings for shards and aggregators. */
final class LimitsConfig {

  private static final int MOST = 10_000_000;

  private static final Setting<Integer> CALLS =
      Setting.integer("limits.calls", ServerLimits.DEFAULT.calls(), 1, MOST);
  private static final Setting<Integer> CONNECTIONS =
      Setting.integer("limits.connections", ServerLimits.DEFAULT.connections(), 0, MOST);

  /** With less than the least not even the headers of every client fit. */
  private static final Setting<Integer> HEADER_BYTES =
      Setting.integer("limits.header-bytes", ServerLimits.DEFAULT.headerBytes(), 1 << 10, 1 << 20);

  static final List<Setting<?>> SETTINGS = List.of(CALLS, CONNECTIONS, HEADER_BYTES);

  private LimitsConfig() {}

  static ServerLimits of(Configuration given) {
    return new ServerLimits(given.get(CALLS), given.get(CONNECTIONS), given.get(HEADER_BYTES));
  }
}
