package org.tallyring.cli.server;

import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.standalone.StandaloneSettings;

/** Checks how large a cluster in one process is to be, as options say it. */
public final class ClusterSize {

  private ClusterSize() {}

  /**
   * The number of shards itself.
   *
   * @throws CliException if a process does not take so many
   */
  public static int shards(int shards) {
    if (shards < 1 || shards > StandaloneSettings.MAX_SHARDS) {
      throw CliException.usage("--shards", shards, "1-" + StandaloneSettings.MAX_SHARDS);
    }
    return shards;
  }

  /**
   * The number of ranges itself, or what suits this machine if none was given.
   *
   * @throws CliException if a ring is not cut into so many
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
