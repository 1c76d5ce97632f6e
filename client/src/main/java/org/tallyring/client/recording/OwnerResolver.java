package org.tallyring.client.recording;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.proto.v1.RangeOwnership;

/**
 * Resolves the owner of one range from the topology and from redirect hints. The higher epoch wins.
 * Confined to the loop.
 */
final class OwnerResolver {

  private final int rangeId;
  private final Supplier<@Nullable ClusterTopology> topology;

  /** The route that was last used. */
  private @Nullable Route lastUsed;

  /**
   * The owner that a shard named in a redirect. It applies while the topology has a lower epoch.
   */
  private @Nullable Route hint;

  OwnerResolver(int rangeId, Supplier<@Nullable ClusterTopology> topology) {
    this.rangeId = rangeId;
    this.topology = topology;
  }

  /** The best known route to the owner; null if there is none. */
  @Nullable Route known() {
    ClusterTopology cluster = topology.get();
    Route suggested = hint;
    if (cluster == null) {
      return suggested;
    }
    RangeOwnership range = cluster.range(rangeId);
    if (suggested != null && suggested.epoch() > range.getEpoch()) {
      return suggested;
    }
    hint = null;
    String address = cluster.entryAddressOf(range.getOwner());
    if (address == null) {
      // The owner is gone. Its assigned successor responds with a retry delay.
      address = cluster.entryAddressOf(range.getAssigned());
    }
    return address == null ? null : new Route(address, range.getEpoch());
  }

  /** As {@link #known()}, and remembers the route as used. */
  @Nullable Route take() {
    Route next = known();
    if (next != null) {
      lastUsed = next;
    }
    return next;
  }

  /**
   * Handles a NOT_OWNER rejection.
   *
   * @param suggested the owner according to the rejecting shard; null if it named none
   * @return whether an owner with a higher epoch is known. Only then is the redirect followed
   *     immediately, because two shards that name each other would cause a redirect loop
   */
  boolean followRedirect(@Nullable Route suggested) {
    if (isNewer(suggested)) {
      hint = suggested;
      return true;
    }
    return lastUsed != null && isNewer(known());
  }

  private boolean isNewer(@Nullable Route route) {
    return route != null && (lastUsed == null || route.epoch() > lastUsed.epoch());
  }

  /** Drops the hint, because the shard that it names may be gone. */
  void clearHint() {
    hint = null;
  }
}
