package org.tallyring.shardserver.journal.bookie;

import java.util.Optional;

/**
 * The state of a bookie, for health checks.
 *
 * @param writable whether it accepts entries
 * @param problem what is wrong and what to do; present if it is not writable
 */
public record BookieStatus(boolean writable, Optional<String> problem) {

  /** Well below the 98% at which the bookie becomes read-only. */
  private static final int DISK_WARNING_PERCENT = 90;

  BookieStatus with(String another) {
    return new BookieStatus(
        writable, Optional.of(problem.map(first -> first + "; ").orElse("") + another));
  }

  static BookieStatus stopped() {
    return new BookieStatus(false, Optional.of("the bookie has stopped; check its log and disk"));
  }

  static BookieStatus running(boolean readOnly, boolean connected, int diskUsedPercent) {
    if (readOnly) {
      return new BookieStatus(
          false,
          Optional.of(
              "the bookie is read-only and its disk is %d%% full; writes resume below %d%%"
                  .formatted(diskUsedPercent, BookieConfigurationKeys.WRITABLE_AGAIN_PERCENT)));
    }
    if (diskUsedPercent >= DISK_WARNING_PERCENT) {
      return new BookieStatus(
          true,
          Optional.of(
              "the bookie's disk is %d%% full; free some space, because writes stop at %d%%"
                  .formatted(diskUsedPercent, BookieConfigurationKeys.READ_ONLY_PERCENT)));
    }
    return new BookieStatus(
        true,
        connected ? Optional.empty() : Optional.of("the bookie is disconnected from ZooKeeper"));
  }
}
