package org.tallyring.shardserver.journal.ledger;

import com.google.common.collect.Sets;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.tallyring.proto.internal.v1.ReplicaMargin;
import org.tallyring.proto.internal.v1.StoredReplicas;

/**
 * Counts the replicas of ledgers from their metadata. An entry is written to every bookie of its
 * ensemble, but is certain to be only on an ack quorum; see {@link Quorum}. So a ledger survives
 * the loss of fewer bookies than its ack quorum, and so does its recovery. Not thread-safe.
 */
final class ReplicaCount {

  private final Map<BookieId, String> intact;
  private final Set<BookieId> registered;
  private final ReplicaPlan plan;
  private final int minimum;
  private final StoredReplicas.Builder result = StoredReplicas.newBuilder();
  private final Map<String, Integer> marginWithoutZone = new HashMap<>();
  private int margin = Integer.MAX_VALUE;

  /**
   * Starts a count.
   *
   * @param intact the zone of each writable or read-only bookie that reports no problem
   * @param registered the bookies, running or not
   * @param acks the ack quorum of the cluster's setting
   * @param plan decides which copies are pending
   */
  ReplicaCount(Map<BookieId, String> intact, Set<BookieId> registered, int acks, ReplicaPlan plan) {
    this.intact = intact;
    this.registered = registered;
    this.plan = plan;
    // Not the replicas of new ledgers: a fourth bookie does not make two replicas less safe.
    minimum = Math.min(acks, registered.size());
  }

  void add(LedgerMetadata ledger) {
    plan.improved(ledger)
        .ifPresent(improved ->
            result.setPendingBytes(
                result.getPendingBytes() + ReplicaPlan.bytesToCopy(ledger, improved)));
    if (plan.awaitsClose(ledger)) {
      // The size of an open ledger is unknown.
      result.setPendingBytes(result.getPendingBytes() + 1);
    }
    int fewest = Integer.MAX_VALUE;
    for (List<BookieId> ensemble : ReplicaPlan.fragments(ledger).values()) {
      List<String> zones = ensemble.stream().filter(intact::containsKey).map(intact::get).toList();
      fewest = Math.min(fewest, zones.size());
      addMargin(ledger.getAckQuorumSize() - 1 - (ensemble.size() - zones.size()), zones);
    }
    if (fewest != Integer.MAX_VALUE) {
      add(ledger, fewest);
    }
  }

  private void addMargin(int bookies, List<String> zones) {
    margin = Math.min(margin, bookies);
    for (String zone : zones) {
      marginWithoutZone.merge(zone, bookies - Collections.frequency(zones, zone), Math::min);
    }
  }

  private void add(LedgerMetadata ledger, int replicas) {
    if (replicas < ledger.getWriteQuorumSize() || ledger.getAckQuorumSize() < minimum) {
      result.setUnderReplicatedLedgers(result.getUnderReplicatedLedgers() + 1);
    }
    Ledgers.rangeOf(ledger)
        .ifPresent(range ->
            result.putByRange(
                range, Math.min(replicas, result.getByRangeOrDefault(range, replicas))));
  }

  StoredReplicas result() {
    if (margin == Integer.MAX_VALUE) {
      return result.build();
    }
    ReplicaMargin.Builder margins = ReplicaMargin.newBuilder().setBookies(margin);
    for (String zone : intact.values()) {
      margins.putWithoutZone(zone, Math.min(margin, marginWithoutZone.getOrDefault(zone, margin)));
    }
    Sets.difference(registered, intact.keySet()).stream()
        .map(BookieId::toString)
        .sorted()
        .forEach(margins::addFailedBookies);
    return result.setMargin(margins).build();
  }
}
