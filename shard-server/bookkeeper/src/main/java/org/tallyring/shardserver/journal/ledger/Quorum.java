package org.tallyring.shardserver.journal.ledger;

import java.util.Optional;
import org.tallyring.shardserver.coordination.ReplicaSetting;

/**
 * The replication settings of a ledger.
 *
 * <p>BookKeeper replaces a failed bookie with a writable spare. Without one, a ledger continues
 * only while its ack quorum responds; see {@code FailFastBookieClient}. By default, three bookies
 * use ensembles of two with a spare, and more use ensembles of three.
 *
 * <p>With five replicas, every ledger needs three acknowledgements, however few bookies are left.
 * So whatever was written during an outage survives the next loss of two bookies.
 *
 * @param ensemble the ensemble size
 * @param replicas the write quorum: the number of replicas of each entry
 * @param acks the ack quorum: the replicas that must be durable before an entry is acknowledged
 */
record Quorum(int ensemble, int replicas, int acks) {

  static final Quorum ONE = new Quorum(1, 1, 1);
  private static final Quorum TWO = new Quorum(2, 2, 2);
  private static final Quorum THREE = new Quorum(3, 3, 2);

  /**
   * The strongest quorum that is writable now; empty if none is safe. One replica is allowed only
   * if the cluster has a single bookie and the operator has opted in.
   *
   * @param registered the number of bookies, reachable or not
   * @param writable the number of writable bookies
   * @param singleMachine whether the operator allows a single replica
   * @param setting the cluster's {@link ReplicaSetting}
   */
  static Optional<Quorum> writable(
      int registered, int writable, boolean singleMachine, int setting) {
    if (setting > ReplicaSetting.DEFAULT) {
      int replicas = Math.min(setting, writable);
      int acks = ReplicaSetting.acks(setting);
      return replicas < acks ? Optional.empty() : Optional.of(new Quorum(replicas, replicas, acks));
    }
    if (writable >= 4) {
      return Optional.of(THREE);
    }
    if (writable >= 2) {
      return Optional.of(TWO);
    }
    boolean onlyOne = registered <= 1 && writable == 1;
    return singleMachine && onlyOne ? Optional.of(ONE) : Optional.empty();
  }
}
