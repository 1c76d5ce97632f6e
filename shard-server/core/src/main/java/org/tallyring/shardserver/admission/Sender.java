package org.tallyring.shardserver.admission;

import io.grpc.Deadline;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The caller that waits for a write. Once it has left, a batch that is not admitted yet is dropped.
 * That is safe, because a caller without a response must assume either outcome.
 *
 * @param deadline null if it has none
 * @param cancelled whether it has disconnected or cancelled its call; thread-safe
 */
public record Sender(@Nullable Deadline deadline, BooleanSupplier cancelled) {
  /** A sender that never leaves. */
  public static final Sender NEVER_LEAVES = new Sender(null, () -> false);

  public boolean hasLeft() {
    return cancelled.getAsBoolean() || (deadline != null && deadline.isExpired());
  }
}
