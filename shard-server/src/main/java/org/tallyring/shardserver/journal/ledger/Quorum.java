package org.tallyring.shardserver.journal.ledger;

import java.util.Optional;

/**
 * The replication settings of a ledger.
 *
 * <p>A failed bookie can be replaced only by a writable spare; without one, the ledger fails even
 * if enough replicas could be written. Three bookies therefore use ensembles of two, so that losing
 * one fails no append. Measured with one bookie killed under load: 3/3/2 on three bookies failed
 * within 0.2 s, while 2/2/2 on three and 3/3/2 on four continued.
 *
 * @param ensemble the ensemble size
 * @param replicas the write quorum: the number of replicas of each entry
 * @param acks the ack quorum: the replicas that must be durable before an entry is acknowledged
 */
record Quorum(int ensemble, int replicas, int acks) {

  private static final Quorum ONE = new Quorum(1, 1, 1);
  private static final Quorum TWO = new Quorum(2, 2, 2);
  private static final Quorum THREE = new Quorum(3, 3, 2);

  /**
   * The strongest quorum that is writable now; empty if none is safe. One replica is allowed only
   * if the cluster has a single bookie and the operator has opted in.
   *
   * @param registered the number of bookies, reachable or not
   * @param writable the number of writable bookies
   * @param singleMachine whether the operator allows a single replica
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

  /** The replica count when all registered bookies are writable. */
  static int targetReplicas(int registered) {
    return registered >= 4 ? 3 : Math.min(2, Math.max(1, registered));
  }
}
