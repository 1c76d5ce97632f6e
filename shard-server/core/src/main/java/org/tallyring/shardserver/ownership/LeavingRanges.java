package org.tallyring.shardserver.ownership;

import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/**
 * Tracks released ranges until their journals are closed. Thread-safe without the lock of {@link
 * ShardRanges}, which neither a lookup nor the end of a release takes.
 */
final class LeavingRanges {

  private record Leaving(RangeHandle range, CompletableFuture<Optional<HandOffResult>> released) {}

  private final Queue<Leaving> leaving = new ConcurrentLinkedQueue<>();

  /** Ends the range's term. The result completes when its journal is closed. */
  CompletableFuture<Optional<HandOffResult>> release(RangeHandle range) {
    Leaving left = new Leaving(range, range.term().release());
    leaving.add(left);
    var _ = left.released().thenRun(() -> leaving.remove(left));
    return left.released();
  }

  /** The result of the range's release; empty if none is in progress. */
  CompletableFuture<Optional<HandOffResult>> whenReleased(int rangeId) {
    return leaving.stream()
        .filter(left -> left.range().rangeId() == rangeId)
        .findFirst()
        .map(Leaving::released)
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
  }

  /** Completes when all releases that are now in progress have ended. */
  CompletableFuture<Void> whenAllReleased() {
    return CompletableFuture.allOf(
        leaving.stream().map(Leaving::released).toArray(CompletableFuture[]::new));
  }

  /** The range, if it is still finishing its writes in flight. */
  Optional<RangeHandle> findHandingOff(int rangeId) {
    return leaving.stream()
        .map(Leaving::range)
        .filter(left -> left.rangeId() == rangeId && left.state() == RangeState.HANDING_OFF)
        .findFirst();
  }

  Stream<RangeHandle> ranges() {
    return leaving.stream().map(Leaving::range);
  }

  boolean isEmpty() {
    return leaving.isEmpty();
  }
}
