package org.tallyring.shardserver.engine.counts;

import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.WindowLevel;

/** Encodings that the snapshot writer and reader share, besides the protobuf messages. */
public final class SnapshotFormat {

  /** The format number in snapshots of storage formats 1 and 2. Later formats write their own. */
  public static final int NUMBER = 1;

  private SnapshotFormat() {}

  /** Encodes a level for a snapshot. */
  public static int numberOf(WindowLevel level) {
    return switch (level) {
      case MINUTE -> Window.WINDOW_MINUTE_VALUE;
      case HOUR -> Window.WINDOW_HOUR_VALUE;
      case DAY -> Window.WINDOW_DAY_VALUE;
      case MONTH -> Window.WINDOW_MONTH_VALUE;
      case ALL -> Window.WINDOW_ALL_VALUE;
    };
  }

  /**
   * Decodes a level.
   *
   * @throws IllegalArgumentException if the number is unknown
   */
  public static WindowLevel levelOf(int number) {
    return switch (number) {
      case Window.WINDOW_MINUTE_VALUE -> WindowLevel.MINUTE;
      case Window.WINDOW_HOUR_VALUE -> WindowLevel.HOUR;
      case Window.WINDOW_DAY_VALUE -> WindowLevel.DAY;
      case Window.WINDOW_MONTH_VALUE -> WindowLevel.MONTH;
      case Window.WINDOW_ALL_VALUE -> WindowLevel.ALL;
      default -> throw new IllegalArgumentException("window: " + number + " (expected: 1..5)");
    };
  }
}
