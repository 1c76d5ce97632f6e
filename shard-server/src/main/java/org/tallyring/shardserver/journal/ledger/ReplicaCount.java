package org.tallyring.shardserver.journal.ledger;

import java.util.List;
import java.util.Set;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.tallyring.proto.internal.v1.StoredReplicas;

/**
 * Counts the replicas of ledgers from their metadata. Every bookie of an ensemble holds each of its
 * entries, see {@link Quorum}. Not thread-safe.
 */
final class ReplicaCount {

  private final Set<BookieId> running;
  private final ReplicaPlan plan;
  private final int minimum;
  private final StoredReplicas.Builder result = StoredReplicas.newBuilder();

  /**
   * Starts a count.
   *
   * @param running the writable and read-only bookies that report no problem
   * @param registered the number of bookies, running or not
   * @param plan decides which copies are pending
   */
  ReplicaCount(Set<BookieId> running, int registered, ReplicaPlan plan) {
    this.running = running;
    this.plan = plan;
    // Not the target for new ledgers: a fourth bookie does not make two replicas less safe.
    minimum = Math.min(2, registered);
  }

  void add(LedgerMetadata ledger) {
    plan.improved(ledger)
        .ifPresent(
            improved ->
                result.setPendingBytes(
                    result.getPendingBytes() + ReplicaPlan.bytesToCopy(ledger, improved)));
    if (plan.isLeftByStandalone(ledger)) {
      // The size of an open ledger is unknown.
      result.setPendingBytes(result.getPendingBytes() + 1);
    }
    ReplicaPlan.fragments(ledger).values().stream()
        .mapToInt(this::runningIn)
        .min()
        .ifPresent(replicas -> add(ledger, replicas));
  }

  private int runningIn(List<BookieId> ensemble) {
    return (int) ensemble.stream().filter(running::contains).count();
  }

  private void add(LedgerMetadata ledger, int replicas) {
    if (replicas < Math.max(minimum, ledger.getWriteQuorumSize())) {
      result.setUnderReplicatedLedgers(result.getUnderReplicatedLedgers() + 1);
    }
    Ledgers.rangeOf(ledger)
        .ifPresent(
            range ->
                result.putByRange(
                    range, Math.min(replicas, result.getByRangeOrDefault(range, replicas))));
  }

  StoredReplicas result() {
    return result.build();
  }
}
