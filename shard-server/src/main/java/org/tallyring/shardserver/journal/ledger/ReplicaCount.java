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
  private final int minimum;
  private final StoredReplicas.Builder result = StoredReplicas.newBuilder();

  /**
   * Starts a count.
   *
   * @param running the writable and read-only bookies
   * @param registered the number of bookies, running or not
   */
  ReplicaCount(Set<BookieId> running, int registered) {
    this.running = running;
    // Not the target for new ledgers: a fourth bookie does not make two replicas less safe.
    minimum = Math.min(2, registered);
  }

  void add(LedgerMetadata ledger) {
    long lastEntry = ledger.isClosed() ? ledger.getLastEntryId() : Long.MAX_VALUE;
    ledger.getAllEnsembles().headMap(lastEntry, true).values().stream()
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
