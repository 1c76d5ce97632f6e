package org.tallyring.shardserver.journal.ledger;

/**
 * Detects stalled appends by counting periodic checks without an acknowledgement. A timeout would
 * misfire after a process pause, when acknowledgements have arrived but are still unread. Not
 * thread-safe.
 */
final class StallDetector {

  private boolean progressed;
  private int stalledChecks;

  /** Records progress: a response arrived, or an append was sent while none was in flight. */
  void end() {
    progressed = true;
  }

  /**
   * Runs one periodic check.
   *
   * @param inFlight whether any append awaits a response
   * @return the number of consecutive checks with appends in flight and no progress
   */
  int check(boolean inFlight) {
    stalledChecks = inFlight && !progressed ? stalledChecks + 1 : 0;
    progressed = false;
    return stalledChecks;
  }
}
