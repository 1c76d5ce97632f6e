package org.tallyring.shardserver.coordination;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.AssignmentTarget;

/** Stores the desired owner of each range. Thread-safe. */
public interface AssignmentStore {

  /** Reads the assignment, bypassing any cache. */
  CompletableFuture<Versioned<AssignmentTarget>> read();

  /**
   * Stores an assignment if the stored one still has the expected version ({@link Versioned#ABSENT}
   * to create the first).
   *
   * @return the new value; fails with {@link ConflictException} on a version mismatch, and with
   *     {@link CoordinationException} if the outcome is unknown, in which case the caller must read
   *     again
   */
  CompletableFuture<Versioned<AssignmentTarget>> compareAndSet(
      int expectedVersion, AssignmentTarget target);
}
