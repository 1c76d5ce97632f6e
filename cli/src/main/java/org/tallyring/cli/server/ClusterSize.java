package org.tallyring.cli.server;

import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.node.StandaloneSettings;

/** Validates the --shards and --ranges options of a standalone cluster. */
public final class ClusterSize {

  private ClusterSize() {}

  /**
   * Returns the shard count.
   *
   * @throws CliException if it is out of bounds
   */
  public static int shards(int shards) {
    if (shards < 1 || shards > StandaloneSettings.MAX_SHARDS) {
      throw CliException.usage("--shards", shards, "1-" + StandaloneSettings.MAX_SHARDS);
    }
    return shards;
  }

  /**
   * Returns the range count, or for null a default that depends on the number of cores.
   *
   * @throws CliException if it is not a supported power of two
   */
  public static int ranges(@Nullable Integer ranges) {
    if (ranges == null) {
      return StandaloneSettings.usualRanges(Runtime.getRuntime().availableProcessors());
    }
    if (!StandaloneSettings.isRangeCount(ranges)) {
      throw CliException.usage(
          "--ranges", ranges, "a power of two, 1-" + StandaloneSettings.MAX_RANGES);
    }
    return ranges;
  }
}
