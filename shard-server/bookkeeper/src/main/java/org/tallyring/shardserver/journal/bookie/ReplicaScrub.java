package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.api.LedgerMetadata;

/**
 * Reads and repairs the acknowledged entries of queued ledgers in slices. The newest go first,
 * because a stale disk lacks those. Only {@link #add} is thread-safe.
 */
final class ReplicaScrub {

  private static final long SLICE_BYTES = 8 << 20;

  /** What a step or a metadata read costs besides its bytes, which bounds the CPU of a slice. */
  private static final long STEP_BYTES = 64 << 10;

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Failure(long entry, String reason) {}

  private final ListedLedgers listed;
  private final ReplicaRepair repair;

  /** The next entry to check, by ledger. */
  private final NavigableMap<Long, Long> queue = new ConcurrentSkipListMap<>();

  private final NavigableMap<Long, Failure> failures = new TreeMap<>();
  private long retriedAt = System.nanoTime();

  ReplicaScrub(ListedLedgers listed, ReplicaRepair repair) {
    this.listed = listed;
    this.repair = repair;
  }

  void add(long ledgerId, long firstEntry) {
    queue.merge(ledgerId, Math.max(0, firstEntry), Math::min);
  }

  boolean isDone() {
    return queue.isEmpty() && failures.isEmpty();
  }

  /** Describes the ledgers that could not be repaired. */
  Optional<String> problem() {
    return Optional.ofNullable(failures.lastEntry())
        .map(last ->
            "ledger %d cannot be repaired: %s".formatted(last.getKey(), last.getValue().reason()));
  }

  /** Discards the entries that could not be repaired. */
  void acceptLoss() throws IOException {
    for (long ledgerId : List.copyOf(failures.keySet())) {
      listed.acceptLoss(ledgerId);
      failures.remove(ledgerId);
    }
  }

  void runSlice() throws IOException {
    if (queue.isEmpty() && System.nanoTime() - retriedAt > RETRY_NANOS) {
      retriedAt = System.nanoTime();
      failures.forEach((ledgerId, failure) -> add(ledgerId, failure.entry()));
    }
    long budget = SLICE_BYTES;
    while (budget > 0 && !queue.isEmpty()) {
      long ledgerId = queue.lastKey();
      Optional<LedgerMetadata> ledger = listed.read(ledgerId);
      long first = requireNonNull(queue.remove(ledgerId));
      failures.computeIfPresent(
          ledgerId, (id, failure) -> first <= failure.entry() ? null : failure);
      budget -= STEP_BYTES;
      if (ledger.isPresent()) {
        budget -= check(ledger.get(), first, budget);
      }
    }
  }

  /** Returns the part of the budget that it has used. */
  private long check(LedgerMetadata ledger, long first, long budget) {
    long next = first;
    long used = 0;
    try {
      for (long last = repair.lastAcknowledged(ledger); next <= last; ) {
        if (used > 0 && used >= budget) {
          add(ledger.getLedgerId(), next);
          break;
        }
        ReplicaRepair.Progress progress = repair.step(ledger, next, last);
        next = progress.next();
        used += STEP_BYTES + progress.bytes();
        ReplicaRepair.Gap gap = progress.gap();
        if (gap != null) {
          if (!AcceptedLoss.isMarked(ledger)) {
            failures.putIfAbsent(ledger.getLedgerId(), new Failure(next, gap.reason()));
          }
          // The bookies of the next ensemble may be reachable.
          next =
              gap.undecided().isEmpty()
                  ? next + 1
                  : Objects.requireNonNullElse(ledger.getAllEnsembles().higherKey(next), last + 1);
        }
      }
    } catch (Exception e) {
      failures.putIfAbsent(ledger.getLedgerId(), new Failure(next, ReplicaRepair.reason(e)));
    }
    return used;
  }
}
