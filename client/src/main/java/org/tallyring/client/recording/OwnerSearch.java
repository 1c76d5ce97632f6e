package org.tallyring.client.recording;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.proto.v1.RangeOwnership;

/**
 * Where the batches of one range go: to the owner that the topology names, or that a shard has
 * named which knew better. Of two, the one of the later epoch is right. Confined to the loop.
 */
final class OwnerSearch {

  private final int rangeId;
  private final Supplier<@Nullable ClusterTopology> topology;

  /** Where batches went last. */
  private @Nullable Route taken;

  /** What a shard said about the owner; of use while the topology knows only earlier epochs. */
  private @Nullable Route hint;

  OwnerSearch(int rangeId, Supplier<@Nullable ClusterTopology> topology) {
    this.rangeId = rangeId;
    this.topology = topology;
  }

  /** The way to the owner as it is known now; null while none is. */
  @Nullable Route known() {
    ClusterTopology picture = topology.get();
    Route told = hint;
    if (picture == null) {
      return told;
    }
    RangeOwnership range = picture.range(rangeId);
    if (told != null && told.epoch() > range.getEpoch()) {
      return told;
    }
    hint = null;
    String address = picture.addressForBatchesOf(range.getOwner());
    if (address == null) {
      // The owner is gone. Who shall take the range over says how long that will take.
      address = picture.addressForBatchesOf(range.getAssigned());
    }
    return address == null ? null : new Route(address, range.getEpoch());
  }

  /** As {@link #known()}, for batches that leave now. */
  @Nullable Route take() {
    Route next = known();
    if (next != null) {
      taken = next;
    }
    return next;
  }

  /**
   * The shard that was asked does not own the range.
   *
   * @param told whom it takes for the owner; null if it does not say
   * @return whether a later owner is known. Only news is followed at once; two shards that each
   *     take the other for the owner would keep the lane running between them
   */
  boolean goesOnAfter(@Nullable Route told) {
    if (isNews(told)) {
      hint = told;
      return true;
    }
    return taken != null && isNews(known());
  }

  private boolean isNews(@Nullable Route route) {
    return route != null && (taken == null || route.epoch() > taken.epoch());
  }

  /** The shard may be gone that a hint has named. */
  void forgetHint() {
    hint = null;
  }
}
