package org.tallyring.shardserver.journal.ledger;

/**
 * Notices that answers stay away, by looks at even intervals. Time itself says too little: after a
 * process was stopped for a while the answers are there, but not yet read. Not thread-safe.
 */
final class StallDetector {

  private boolean heard;
  private int looks;

  /** An answer came, or something was sent while nothing was under way. */
  void end() {
    heard = true;
  }

  /**
   * Looks.
   *
   * @param underWay whether something waits for an answer
   * @return how many looks in a row have found that, and no answer since the one before
   */
  int look(boolean underWay) {
    looks = underWay && !heard ? looks + 1 : 0;
    heard = false;
    return looks;
  }
}
