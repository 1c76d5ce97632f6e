package org.tallyring.shardserver.journal.bookie;

import java.util.Optional;
import org.tallyring.shardserver.disk.DiskSpace;

/**
 * The state of a bookie, for health checks.
 *
 * @param writable whether it accepts entries
 * @param problem what is wrong and what to do; present if it is not writable
 */
public record BookieStatus(boolean writable, Optional<String> problem) {

  BookieStatus with(String another) {
    return new BookieStatus(
        writable, Optional.of(problem.map(first -> first + "; ").orElse("") + another));
  }

  static BookieStatus stopped() {
    return new BookieStatus(false, Optional.of("the bookie has stopped; check its log and disk"));
  }

  static BookieStatus running(boolean readOnly, boolean connected, DiskSpace disk, boolean full) {
    if (readOnly || full || disk.isLow()) {
      String state =
          readOnly
              ? "the bookie is read-only"
              : "the bookie's disk is " + (full ? "full" : "almost full");
      return new BookieStatus(
          !readOnly, Optional.of("%s (%s); free some space".formatted(state, disk.describe(full))));
    }
    return new BookieStatus(
        true,
        connected ? Optional.empty() : Optional.of("the bookie is disconnected from ZooKeeper"));
  }
}
