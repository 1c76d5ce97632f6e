package org.tallyring.shardserver.journal.ledger;

import java.util.Optional;

/**
 * How a ledger spreads its entries.
 *
 * <p>An ensemble can replace a failed bookie only if a spare writable one exists; with none to
 * spare the ledger fails although enough copies could be written. So three bookies take ensembles
 * of two, not of three: the loss of any one then costs no append. Measured with one bookie killed
 * under load: 3/3/2 on three bookies failed within 0.2 s, 2/2/2 on three and 3/3/2 on four went on.
 *
 * @param ensemble over how many bookies
 * @param copies on how many of them each entry is written
 * @param acks how many of the copies must be on stable storage before an entry counts as written
 */
record Quorum(int ensemble, int copies, int acks) {

  private static final Quorum ONE = new Quorum(1, 1, 1);
  private static final Quorum TWO = new Quorum(2, 2, 2);
  private static final Quorum THREE = new Quorum(3, 3, 2);

  /**
   * The best quorum that can be written now; empty if none that is safe can. One copy is safe only
   * where the whole cluster has one bookie and its operator has agreed to that.
   *
   * @param registered how many bookies the cluster has, reachable or not
   * @param writable how many of them take entries now
   * @param singleMachine whether the operator agreed to one copy
   */
  static Optional<Quorum> writable(int registered, int writable, boolean singleMachine) {
    if (writable >= 4) {
      return Optional.of(THREE);
    }
    if (writable >= 2) {
      return Optional.of(TWO);
    }
    boolean onlyOne = registered <= 1 && writable == 1;
    return singleMachine && onlyOne ? Optional.of(ONE) : Optional.empty();
  }

  /** How many copies there are when all registered bookies are writable. */
  static int wantedCopies(int registered) {
    return registered >= 4 ? 3 : Math.min(2, Math.max(1, registered));
  }
}
