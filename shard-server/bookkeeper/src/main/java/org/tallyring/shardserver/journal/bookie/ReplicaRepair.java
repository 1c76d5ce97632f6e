package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.journal.bookie.LocalReplicas.Condition;
import org.tallyring.shardserver.journal.bookie.PeerReplicas.Found;

/** Replaces a bookie's absent and damaged entries with those of its peers. Not thread-safe. */
final class ReplicaRepair {

  /**
   * An entry of which no intact replica was found.
   *
   * @param damaged whether this bookie holds its remains
   * @param undecided see {@link Found}
   */
  record Gap(long entry, boolean damaged, Set<BookieId> undecided) {

    String reason() {
      return (undecided.isEmpty()
              ? "no bookie has an intact replica."
              : "the replicas on "
                  + undecided
                  + " are unreachable or damaged. Start those bookies.")
          + " If the data is gone for good, discard it with `tally bookie accept-loss`";
    }
  }

  /**
   * The result of a step.
   *
   * @param next the first entry that is not known to be intact
   * @param bytes the size of the entries that were read
   * @param gap set if the step ended early
   */
  record Progress(long next, long bytes, @Nullable Gap gap) {}

  /** Receives proof that the disk has lost an acknowledged entry, before that entry is repaired. */
  interface DamageListener {
    void onDamage(String evidence) throws Exception;
  }

  private static final int ENTRIES_PER_STEP = 32;

  private final BookieId self;
  private final ListedLedgers listed;
  private final LocalReplicas local;
  private final PeerReplicas peers;
  private final DamageListener listener;
  private final AtomicLong repaired = new AtomicLong();

  ReplicaRepair(
      BookieId self,
      ListedLedgers listed,
      LocalReplicas local,
      PeerReplicas peers,
      DamageListener listener) {
    this.self = self;
    this.listed = listed;
    this.local = local;
    this.peers = peers;
    this.listener = listener;
  }

  /** Describes a failed step for the operator. */
  static String reason(Exception failure) {
    return failure + ". If this lasts, replace this bookie's disk (docs/guides/bookies.md)";
  }

  /** The number of entries copied from peers. Any thread may call it. */
  long repaired() {
    return repaired.get();
  }

  /** The last entry that the metadata or this replica proves to be acknowledged. */
  long lastAcknowledged(LedgerMetadata ledger) throws IOException {
    return ledger.isClosed()
        ? ledger.getLastEntryId()
        : Math.max(
            ledger.getAllEnsembles().lastKey() - 1, local.lastAcknowledged(ledger.getLedgerId()));
  }

  /** Copies the tail of an open ledger, up to the first entry that no reachable replica has. */
  Gap copyTail(LedgerMetadata ledger) throws Exception {
    long next = lastAcknowledged(ledger) + 1;
    if (!ledger.getEnsembleAt(next).contains(self)) {
      return new Gap(next, false, Set.of());
    }
    while (true) {
      Progress progress = copy(ledger, next, next + ENTRIES_PER_STEP, -1);
      if (progress.gap() != null) {
        return progress.gap();
      }
      // Otherwise it could follow a writer that has moved to other bookies.
      if (!listed.isCurrent(ledger)) {
        throw new IOException("its bookies have changed");
      }
      next = progress.next();
    }
  }

  /** Checks and repairs a few of the acknowledged entries from {@code first} to {@code last}. */
  Progress step(LedgerMetadata ledger, long first, long last) throws Exception {
    Long nextEnsemble = ledger.getAllEnsembles().higherKey(first);
    long end = nextEnsemble == null ? last + 1 : Math.min(nextEnsemble, last + 1);
    return ledger.getEnsembleAt(first).contains(self)
        ? copy(ledger, first, Math.min(end, first + ENTRIES_PER_STEP), last)
        : new Progress(end, 0, null);
  }

  private Progress copy(LedgerMetadata ledger, long first, long end, long knownAcknowledged)
      throws Exception {
    long ledgerId = ledger.getLedgerId();
    long bytes = 0;
    Set<Long> wanted = new TreeSet<>();
    for (long id = first; id < end; id++) {
      LocalReplicas.Entry entry = local.inspect(ledgerId, id);
      bytes += entry.bytes();
      if (entry.condition() != Condition.INTACT) {
        wanted.add(id);
      }
    }
    List<BookieId> others = new ArrayList<>(ledger.getEnsembleAt(first));
    others.remove(self);
    Map<Long, Found> found = peers.read(ledgerId, wanted, others);

    // With more replicas than acknowledgements, a healthy bookie can lack an entry.
    boolean hadAll = ledger.getWriteQuorumSize() == ledger.getAckQuorumSize();
    long acknowledged = knownAcknowledged;
    long firstLost = Long.MAX_VALUE;
    boolean replacing = false;
    List<ByteBuf> frames = new ArrayList<>();
    Gap gap = null;
    for (long id : wanted) {
      // The ledger's writer may have delivered the entry meanwhile.
      Condition condition = local.inspect(ledgerId, id).condition();
      if (condition == Condition.INTACT) {
        continue;
      }
      boolean damaged = condition == Condition.DAMAGED;
      if (hadAll || damaged) {
        firstLost = Math.min(firstLost, id);
      }
      Found replica = requireNonNull(found.get(id));
      ByteBuf frame = replica.frame();
      if (frame == null) {
        gap = new Gap(id, damaged, replica.undecided());
        break;
      }
      acknowledged = Math.max(acknowledged, EntryFrame.lastAcknowledged(frame));
      bytes += frame.readableBytes();
      replacing |= damaged;
      frames.add(frame);
    }
    if (firstLost <= acknowledged && !AcceptedLoss.isMarked(ledger) && listed.isCurrent(ledger)) {
      listener.onDamage(
          "entry %d of ledger %d is missing or corrupt".formatted(firstLost, ledgerId));
    }
    if (!frames.isEmpty()) {
      // A tail cannot wait for space, because its range cannot open without it.
      if (first <= knownAcknowledged) {
        local.requireRoomForRepair();
      }
      local.store(frames, replacing);
      repaired.addAndGet(frames.size());
    }
    return new Progress(gap == null ? end : gap.entry(), bytes, gap);
  }
}
