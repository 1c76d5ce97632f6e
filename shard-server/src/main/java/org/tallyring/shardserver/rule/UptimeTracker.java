package org.tallyring.shardserver.rule;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.engine.event.Downtime;

/**
 * Tracks since when this shard has seen every range of the cluster accept writes, and when a shard
 * had no memory for those of a namespace. Thread-safe.
 */
final class UptimeTracker {

  /** A longer time without a sample is a pause of this process, which saw nothing. */
  private static final long MAX_GAP_MILLIS = 5_000;

  /** Covers the longest window of a drop rule. */
  private static final long RETENTION_MILLIS = TimeUnit.DAYS.toMillis(32);

  private final BooleanSupplier disksAreFull;

  /** By namespace uid. They stay apart, so that a namespace does not mute the rules of others. */
  private final Map<Long, RangeSet<Long>> outages = new HashMap<>();

  private @Nullable Uptime current;
  private long epochs;

  UptimeTracker(BooleanSupplier disksAreFull) {
    this.disksAreFull = disksAreFull;
  }

  /** Notes the state of the cluster. It must be called every second. */
  synchronized void sample(ClusterView view, long nowMillis) {
    // A failover can begin and end between two samples.
    long epochsBefore = epochs;
    epochs = view.ranges().stream().mapToLong(RangeRecord::getEpoch).sum();
    Set<String> suspected = view.suspected();
    boolean up =
        !disksAreFull.getAsBoolean()
            && view.ranges().stream()
                .allMatch(range -> {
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
    sampleNamespaces(view, nowMillis);
  }

  private void sampleNamespaces(ClusterView view, long nowMillis) {
    Range<Long> now =
        Range.closed(nowMillis - Downtime.MARGIN_MILLIS, nowMillis + Downtime.MARGIN_MILLIS);
    view.members().values().stream()
        .flatMap(member -> member.getRestrictedNamespaceUidsList().stream())
        .forEach(uid -> outages.computeIfAbsent(uid, absent -> TreeRangeSet.create()).add(now));
    outages.values().forEach(times -> times.remove(Range.lessThan(nowMillis - RETENTION_MILLIS)));
    outages.values().removeIf(RangeSet::isEmpty);
  }

  /** The times in which a shard rejected writes of a namespace for lack of memory. */
  synchronized List<Range<Long>> outagesOf(long namespaceUid) {
    return List.copyOf(outages.getOrDefault(namespaceUid, TreeRangeSet.create()).asRanges());
  }

  /** The current uptime; empty during an outage. */
  synchronized Optional<Uptime> at(long nowMillis) {
    return Optional.ofNullable(current)
        .filter(uptime -> Math.abs(nowMillis - uptime.getEndMillis()) <= MAX_GAP_MILLIS);
  }
}
