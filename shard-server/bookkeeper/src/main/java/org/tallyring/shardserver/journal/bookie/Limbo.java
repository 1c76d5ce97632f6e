package org.tallyring.shardserver.journal.bookie;

import com.google.common.collect.ImmutableSortedSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.proto.BookieProtocol;

/**
 * Decides when a restarted bookie may report that an entry does not exist. Thread-safe.
 *
 * <p>Ledger recovery ends a ledger at such a report, and a bookie cannot tell from its own disk
 * whether that disk was rolled back or truncated. So the ledgers that are open at its start are in
 * limbo, as in BookKeeper's BP-46, until {@link ReplicaCheck} has found their ends.
 */
final class Limbo {

  private final Map<Long, Long> ends = new ConcurrentHashMap<>();
  private final Set<Long> damagedAtEnd = ConcurrentHashMap.newKeySet();
  private final Set<Long> fenced = ConcurrentHashMap.newKeySet();

  /** The ledgers of the cluster at the start. A lower id that is missing has been deleted. */
  private volatile ImmutableSortedSet<Long> existing = ImmutableSortedSet.of();

  /**
   * Sets the ids of all ledgers, before the bookie serves. The fence of a deleted ledger is gone
   * with it, so the next append of a long-frozen owner would create the ledger again, and be
   * acknowledged. A ledger that is just being created can count as deleted too, which makes its
   * range reopen.
   */
  void fenceAllBut(ImmutableSortedSet<Long> ledgerIds) {
    existing = ledgerIds;
  }

  /** Adds a ledger that has a replica here, before the bookie serves. */
  void add(LedgerMetadata ledger) {
    if (!ledger.isClosed()) {
      ends.put(ledger.getLedgerId(), Long.MAX_VALUE);
    }
    if (ledger.getState() != LedgerMetadata.State.OPEN) {
      fenced.add(ledger.getLedgerId());
    }
  }

  /**
   * Records that the bookie has lost no acknowledged entry from {@code end} on.
   *
   * @param damaged whether it holds the remains of that entry, which then count as absent
   */
  void resolve(long ledgerId, long end, boolean damaged) {
    ends.put(ledgerId, end);
    if (damaged) {
      damagedAtEnd.add(ledgerId);
    }
  }

  /** Whether an absent entry may be reported as such. */
  boolean mayDeny(long ledgerId, long entryId) {
    // Denying the last entry only makes a recovery start earlier.
    return entryId == BookieProtocol.LAST_ADD_CONFIRMED
        || entryId >= ends.getOrDefault(ledgerId, 0L);
  }

  /** Whether a damaged entry counts as absent. */
  boolean isDiscarded(long ledgerId, long entryId) {
    return damagedAtEnd.contains(ledgerId) && mayDeny(ledgerId, entryId);
  }

  /** Whether the metadata implies a fence, which a stale disk may lack. */
  boolean isFenced(long ledgerId) {
    // The owner that fences a ledger creates a later one.
    return fenced.contains(ledgerId)
        || (!existing.isEmpty() && ledgerId < existing.last() && !existing.contains(ledgerId));
  }
}
