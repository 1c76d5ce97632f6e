package org.tallyring.shardserver.peer;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/** Finds range owners in the latest cluster view, and builds routing errors. */
public final class RangeOwners {

  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final String shardId;
  private final ClusterWatch watch;

  public RangeOwners(String shardId, ClusterWatch watch) {
    this.shardId = shardId;
    this.watch = watch;
  }

  /** Returns the live shard that serves a range; empty if there is none or it is this shard. */
  public Optional<Member> peerServing(int rangeId) {
    return serving(watch.view(), rangeId).filter(owner -> !owner.getId().equals(shardId));
  }

  /**
   * Returns the peer to which a call for a range must go; empty if this shard serves the range, or
   * none does.
   */
  public Optional<Member> forwardTo(int rangeId, ShardRanges held) {
    checkRange(rangeId, held.rangeCount());
    return servingHere(rangeId, held).isPresent() ? Optional.empty() : peerServing(rangeId);
  }

  /** Returns a range that this shard serves, or throws {@link #unavailable}. */
  public static RangeHandle requireServing(int rangeId, ShardRanges held) {
    checkRange(rangeId, held.rangeCount());
    return servingHere(rangeId, held).orElseThrow(() -> unavailable(rangeId));
  }

  private static Optional<RangeHandle> servingHere(int rangeId, ShardRanges held) {
    return held.find(rangeId).filter(range -> range.state() == RangeState.SERVING);
  }

  /** Returns the live shard that serves a range in the view, if any. */
  public static Optional<Member> serving(ClusterView view, int rangeId) {
    RangeRecord record = view.ranges().get(rangeId);
    return record.getServing()
        ? Optional.ofNullable(view.members().get(record.getOwner()))
        : Optional.empty();
  }

  /** The error for a request for a range that this shard does not own. */
  public StatusRuntimeException notOwner(int rangeId) {
    RangeRecord record = watch.view().ranges().get(rangeId);
    String address = peerServing(rangeId).map(Member::getAddress).orElse("");
    return Errors.of(
        Code.ABORTED,
        ErrorReason.ERROR_REASON_NOT_OWNER,
        "range " + rangeId + " is not owned by " + shardId + " (owner: " + record.getOwner() + ")",
        Map.of(
            "rangeId", Integer.toString(rangeId),
            "owner", record.getOwner(),
            "ownerAddress", address,
            "epoch", Long.toString(record.getEpoch())));
  }

  /** The error for a range id that is out of bounds. */
  public static StatusRuntimeException noSuchRange(int rangeId, int rangeCount) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_RANGE_NOT_FOUND,
        "range_id: "
            + Integer.toUnsignedString(rangeId)
            + " (expected: 0.."
            + (rangeCount - 1)
            + ")");
  }

  /** Throws {@link #noSuchRange} unless the cluster has the range. */
  public static void checkRange(int rangeId, int rangeCount) {
    if (rangeId < 0 || rangeId >= rangeCount) {
      throw noSuchRange(rangeId, rangeCount);
    }
  }

  /** Returns a result of a range, or throws {@link #unavailable} for the null of a lost range. */
  public static <T> T served(int rangeId, @Nullable T result) {
    if (result == null) {
      throw unavailable(rangeId);
    }
    return result;
  }

  /** The retryable error for a range that no shard currently serves. */
  public static StatusRuntimeException unavailable(int rangeId) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        "range " + rangeId + " has no live owner. Retry",
        RETRY_DELAY);
  }
}
