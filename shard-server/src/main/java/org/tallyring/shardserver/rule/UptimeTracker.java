package org.tallyring.shardserver.rule;

import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.shardserver.coordination.ClusterView;

/** Tracks since when this shard has seen every range of the cluster accept writes. Thread-safe. */
final class UptimeTracker {

  /** A longer time without a sample is a pause of this process, which saw nothing. */
  private static final long MAX_GAP_MILLIS = 5_000;

  private @Nullable Uptime current;
  private long epochs;

  /** Notes the state of the cluster. It must be called every second. */
  synchronized void sample(ClusterView view, long nowMillis) {
    // A failover can begin and end between two samples.
    long epochsBefore = epochs;
    epochs = view.ranges().stream().mapToLong(RangeRecord::getEpoch).sum();
    Set<String> suspected = view.suspected();
    boolean up =
        view.ranges().stream()
            .allMatch(
                range -> {
                  Member owner = view.members().get(range.getOwner());
                  return range.getServing()
                      && owner != null
                      && owner.getUnwritableRangesCount() == 0
                      && !suspected.contains(owner.getId());
                });
    long since =
        at(nowMillis)
            .filter(uptime -> epochs == epochsBefore)
            .map(Uptime::getStartMillis)
            .orElse(nowMillis);
    current = up ? Uptime.newBuilder().setStartMillis(since).setEndMillis(nowMillis).build() : null;
  }

  /** The current uptime; empty during an outage. */
  synchronized Optional<Uptime> at(long nowMillis) {
    return Optional.ofNullable(current)
        .filter(uptime -> Math.abs(nowMillis - uptime.getEndMillis()) <= MAX_GAP_MILLIS);
  }
}
