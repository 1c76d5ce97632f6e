package org.tallyring.shardserver.coordination;

import io.grpc.Status.Code;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Decides when a cluster switches its storage format. The format and its holds are one stored
 * value, so a hold either precedes a switch or reports it, and both survive any outage. Pure.
 */
public final class FormatSwitch {

  private FormatSwitch() {}

  /** The format that a cluster with this state writes. */
  public static int formatOf(Maintenance stored) {
    return Math.max(stored.getStorageFormat(), StorageFormat.OLDEST_WRITTEN);
  }

  public static boolean isHeld(Maintenance stored) {
    return stored.getHeld() || stored.getHoldingShardsCount() > 0;
  }

  /** The newest format that a shard is known to read. */
  public static int readBy(Member shard) {
    return shard.getStorageFormat() + (shard.getHoldsFormat() ? 1 : 0);
  }

  /**
   * Whether a value of {@code storage.max-format} holds the format. It has no effect after a
   * switch.
   */
  public static boolean holds(int maxFormat, Maintenance stored) {
    return Math.max(maxFormat, formatOf(stored)) < StorageFormat.LATEST;
  }

  /** Records a shard's setting. Without a hold, switches to the format that all shards announce. */
  public static Maintenance follow(
      Maintenance stored, Collection<Member> shards, String shardId, int maxFormat) {
    Set<String> holding = new TreeSet<>(stored.getHoldingShardsList());
    holding.remove(shardId);
    if (holds(maxFormat, stored)) {
      holding.add(shardId);
    }
    Maintenance next = stored.toBuilder().clearHoldingShards().addAllHoldingShards(holding).build();
    int announced = shards.stream().mapToInt(Member::getStorageFormat).min().orElse(0);
    return !isHeld(next) && announced == StorageFormat.LATEST && announced > formatOf(next)
        ? next.toBuilder().setStorageFormat(announced).build()
        : next;
  }

  /**
   * Ends all holds, and switches. Fails with UPGRADE_REQUIRED while the shards read different
   * formats.
   */
  public static Maintenance finalized(Maintenance stored, Collection<Member> shards) {
    int newest =
        shards.stream().mapToInt(FormatSwitch::readBy).reduce(StorageFormat.LATEST, Math::max);
    List<String> old =
        shards.stream().filter(shard -> readBy(shard) < newest).map(Member::getId).toList();
    if (!old.isEmpty()) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          "%s cannot read storage format %s. Upgrade every shard, then retry"
              .formatted(String.join(", ", old), newest));
    }
    return stored.toBuilder()
        .setStorageFormat(Math.max(newest, formatOf(stored)))
        .clearHeld()
        .clearHoldingShards()
        .build();
  }
}
