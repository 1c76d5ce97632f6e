package org.tallyring.shardserver.failure;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Remembers the peers to which this shard's link has recently been broken. If a fault moves from
 * link to link, that shows which shard they have in common. Pure, and not thread-safe.
 *
 * <p>Nothing expires while a link is broken, because that could change which of its ends is unfit.
 */
final class LinkHistory {

  static final Duration RETENTION = Duration.ofMinutes(1);

  private final Set<String> peers = new TreeSet<>();
  private long brokenAt;

  /** Adds the ids of the peers whose links are broken now, and returns all recent ones, sorted. */
  List<String> update(Collection<String> broken, long now) {
    if (!broken.isEmpty()) {
      peers.addAll(broken);
      brokenAt = now;
    } else if (now - brokenAt >= RETENTION.toNanos()) {
      peers.clear();
    }
    return List.copyOf(peers);
  }
}
