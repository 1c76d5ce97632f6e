package org.tallyring.shardserver.server;

import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Decides which storage format a shard announces. The cluster writes the lowest announced one, so a
 * shard holds it back by announcing less than it reads. Thread-safe.
 *
 * <p>A hold has no effect once the cluster has reached a newer format: it would stop the rules that
 * need that format, and promise a rollback that is impossible.
 */
final class FormatHold {

  private final int maxFormat;
  private final AtomicInteger reached = new AtomicInteger();

  FormatHold(int maxFormat) {
    this.maxFormat = maxFormat;
  }

  /**
   * Sets the formats of a registration.
   *
   * @param storedFormat the newest format in which this shard has found a range
   */
  void announce(Member.Builder member, ClusterView view, int storedFormat) {
    int known = reached.accumulateAndGet(Math.max(storedFormat, view.reachedFormat()), Math::max);
    int announced = Math.min(StorageFormat.LATEST, Math.max(maxFormat, known));
    member
        .setReachedFormat(known)
        .setStorageFormat(announced)
        .setHoldsFormat(announced < StorageFormat.LATEST);
  }
}
