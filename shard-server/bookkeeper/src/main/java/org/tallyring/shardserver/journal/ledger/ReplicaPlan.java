package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;

/**
 * Decides which bookies should hold a closed ledger: enough of them, in as many zones as possible.
 * Within a zone it retains the existing replicas, and otherwise picks the bookie that stores least,
 * so a new bookie takes most of the copies. Not thread-safe.
 */
final class ReplicaPlan {

  private final Map<BookieId, String> zones;
  private final Set<BookieId> writable;
  private final Quorum target;
  private final boolean settled;
  private final Map<BookieId, Long> storedBytes = new HashMap<>();

  /**
   * Starts a plan.
   *
   * @param zones the zone of each running bookie
   * @param target the quorum of new ledgers; no ledger is reduced to it
   * @param settled whether all writers have left the ledgers with a smaller ack quorum
   */
  ReplicaPlan(Map<BookieId, String> zones, Set<BookieId> writable, Quorum target, boolean settled) {
    this.zones = zones;
    this.writable = writable;
    this.target = target;
    this.settled = settled;
  }

  /** The ensembles that hold entries, by their first entry. */
  static NavigableMap<Long, ? extends List<BookieId>> fragments(LedgerMetadata ledger) {
    return ledger
        .getAllEnsembles()
        .headMap(ledger.isClosed() ? ledger.getLastEntryId() : Long.MAX_VALUE, true);
  }

  /** Adds a ledger to the load of its bookies. */
  void account(LedgerMetadata ledger) {
    Set<BookieId> holders = new HashSet<>();
    fragments(ledger).values().forEach(holders::addAll);
    holders.forEach(bookie -> storedBytes.merge(bookie, ledger.getLength(), Long::sum));
  }

  /** Whether a ledger needs copies, but must be closed first. */
  boolean awaitsClose(LedgerMetadata ledger) {
    return !ledger.isClosed() && ledger.getAckQuorumSize() < target.acks();
  }

  /**
   * Whether such a ledger has no writer that would close it. No shard of a cluster writes to one
   * with a single replica, so a standalone has left that.
   */
  boolean isAbandoned(LedgerMetadata ledger) {
    return awaitsClose(ledger) && (settled || ledger.getWriteQuorumSize() == 1);
  }

  /**
   * Returns the metadata that a ledger should have, or nothing if it needs no copy. Skips a ledger
   * on a stopped bookie, which BookKeeper repairs first.
   */
  Optional<LedgerMetadata> improved(LedgerMetadata ledger) {
    NavigableMap<Long, ? extends List<BookieId>> fragments = fragments(ledger);
    if (!ledger.isClosed() || !fragments.values().stream().allMatch(zones.keySet()::containsAll)) {
      return Optional.empty();
    }
    int size = Math.max(ledger.getEnsembleSize(), Math.min(target.replicas(), writable.size()));
    LedgerMetadataBuilder improved = withQuorum(ledger, size);
    boolean changed = false;
    for (Map.Entry<Long, ? extends List<BookieId>> fragment : fragments.entrySet()) {
      List<BookieId> ensemble = place(fragment.getValue(), size);
      changed |= !fragment.getValue().containsAll(ensemble);
      improved.newEnsembleEntry(fragment.getKey(), ensemble);
    }
    return changed ? Optional.of(improved.build()) : Optional.empty();
  }

  /** The bytes to copy for a change, if all entries have the same size. */
  static long bytesToCopy(LedgerMetadata before, LedgerMetadata after) {
    long entries = 0;
    for (long first : after.getAllEnsembles().keySet()) {
      entries += (lastEntry(after, first) - first + 1) * added(before, after, first).size();
    }
    return Math.max(
        1, Math.round((double) after.getLength() * entries / (after.getLastEntryId() + 1)));
  }

  /** The last entry of the fragment of a closed ledger that starts at {@code first}. */
  static long lastEntry(LedgerMetadata ledger, long first) {
    Long next = fragments(ledger).higherKey(first);
    return next == null ? ledger.getLastEntryId() : next - 1;
  }

  /** The bookies that lack the fragment that starts at {@code first}. */
  static List<BookieId> added(LedgerMetadata before, LedgerMetadata after, long first) {
    List<BookieId> added = new ArrayList<>(after.getEnsembleAt(first));
    added.removeAll(before.getEnsembleAt(first));
    return added;
  }

  /** Moves the load of a ledger to its new bookies. */
  void copied(LedgerMetadata before, LedgerMetadata after) {
    Set<BookieId> added = new HashSet<>();
    after.getAllEnsembles().keySet().forEach(first -> added.addAll(added(before, after, first)));
    added.forEach(bookie -> storedBytes.merge(bookie, after.getLength(), Long::sum));
  }

  private List<BookieId> place(List<BookieId> existing, int size) {
    Set<BookieId> candidates = new LinkedHashSet<>(existing);
    candidates.addAll(writable);
    List<BookieId> chosen = new ArrayList<>();
    Comparator<BookieId> preference =
        Comparator.<BookieId>comparingLong(bookie ->
                chosen.stream()
                    .filter(other -> Objects.equals(zones.get(other), zones.get(bookie)))
                    .count())
            .thenComparing(bookie -> !existing.contains(bookie))
            .thenComparingLong(bookie -> storedBytes.getOrDefault(bookie, 0L));
    while (chosen.size() < size) {
      BookieId next = Collections.min(candidates, preference);
      candidates.remove(next);
      chosen.add(next);
    }
    return chosen;
  }

  /** BookKeeper's own copy constructor cannot change the ensemble size. */
  private LedgerMetadataBuilder withQuorum(LedgerMetadata ledger, int size) {
    // The ack quorum states how many bookies certainly have each entry, so only copies raise it.
    int certain = ledger.getAckQuorumSize() + size - ledger.getEnsembleSize();
    int acks = Math.max(ledger.getAckQuorumSize(), Math.min(target.acks(), certain));
    LedgerMetadataBuilder copy =
        LedgerMetadataBuilder.create()
            .withId(ledger.getLedgerId())
            .withMetadataFormatVersion(ledger.getMetadataFormatVersion())
            .withEnsembleSize(size)
            .withWriteQuorumSize(size)
            .withAckQuorumSize(acks)
            .withCustomMetadata(ledger.getCustomMetadata())
            .withCToken(ledger.getCToken())
            .withClosedState()
            .withLastEntryId(ledger.getLastEntryId())
            .withLength(ledger.getLength());
    return ledger.hasPassword()
        ? copy.withPassword(ledger.getPassword()).withDigestType(ledger.getDigestType())
        : copy;
  }
}
