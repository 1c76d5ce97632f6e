package org.tallyring.shardserver.shard;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.history.StorageFormat;

/** Takes one shard's part in the {@link FormatSwitch}. Thread-safe. */
final class FormatHold {

  private final String shardId;
  private final int maxFormat;
  private final Coordination coordination;
  private CompletableFuture<?> update = CompletableFuture.completedFuture(null);

  FormatHold(String shardId, int maxFormat, Coordination coordination) {
    this.shardId = shardId;
    this.maxFormat = maxFormat;
    this.coordination = coordination;
    int format = coordination.watch().view().format();
    if (format > StorageFormat.LATEST) {
      throw new IllegalStateException(
          "the cluster has storage format " + format + ". Start a release that reads it");
    }
  }

  /** Sets the formats of a registration, which holds the format until the hold is stored. */
  Member.Builder announce(Member.Builder member) {
    ClusterView view = coordination.watch().view();
    boolean holds =
        FormatSwitch.holds(view.maintenance().getHeld() ? 0 : maxFormat, view.maintenance());
    return member
        .setStorageFormat(holds ? view.format() : StorageFormat.LATEST)
        .setHoldsFormat(holds);
  }

  /** Stores a hold or a switch if one is due. The next call retries after a failure. */
  synchronized void follow() {
    Maintenance seen = coordination.watch().view().maintenance();
    if (update.isDone() && !next(seen).equals(seen)) {
      update = coordination.maintenance().update(this::next);
    }
  }

  private Maintenance next(Maintenance stored) {
    return FormatSwitch.follow(
        stored, coordination.watch().view().registered().values(), shardId, maxFormat);
  }
}
