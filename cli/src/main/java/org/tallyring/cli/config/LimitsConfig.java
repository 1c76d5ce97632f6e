package org.tallyring.cli.config;

import java.util.List;
import org.tallyring.rpc.overload.ServerLimits;

/** The limits on calls, connections and header size, which shards and aggregators share. */
final class LimitsConfig {

  private static final int MAX_LIMIT = 10_000_000;

  private static final Setting<Integer> CALLS =
      Setting.integer("limits.calls", ServerLimits.DEFAULT.calls(), 1, MAX_LIMIT);
  private static final Setting<Integer> CONNECTIONS =
      Setting.integer("limits.connections", ServerLimits.DEFAULT.connections(), 0, MAX_LIMIT);

  /** Below the minimum of 1 KiB, the ordinary headers of some clients would not fit. */
  private static final Setting<Integer> HEADER_BYTES =
      Setting.integer("limits.header-bytes", ServerLimits.DEFAULT.headerBytes(), 1 << 10, 1 << 20);

  static final List<Setting<?>> SETTINGS = List.of(CALLS, CONNECTIONS, HEADER_BYTES);

  private LimitsConfig() {}

  static ServerLimits of(Configuration settings) {
    return new ServerLimits(
        settings.get(CALLS), settings.get(CONNECTIONS), settings.get(HEADER_BYTES));
  }
}
