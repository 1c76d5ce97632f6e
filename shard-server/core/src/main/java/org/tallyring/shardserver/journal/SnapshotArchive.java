package org.tallyring.shardserver.journal;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotReference;

/**
 * Stores the parts of named snapshots, separately from journals. Only {@link #delete} removes a
 * finished part. Thread-safe.
 */
public interface SnapshotArchive {

  /** A part that is being written. Its methods block. */
  interface PartWriter {
    /** The id under which the part can be deleted, finished or not. */
    long ledgerId();

    /** Appends a chunk, which the caller must not change afterwards. */
    void append(byte[] chunk);

    /** Makes the part durable. */
    SnapshotReference finish(Position upTo);

    /** Deletes what was written. */
    void abandon();
  }

  /** Starts a part. Blocks. A part can be far larger than the heap, so it is streamed. */
  PartWriter create(int rangeId, long epoch);

  /**
   * Streams the chunks of a part to a consumer. Blocks. Corruption may be detected only at the end,
   * so the caller must not commit anything before this returns.
   */
  void read(SnapshotReference reference, Consumer<byte[]> chunks);

  /** Deletes a part. Idempotent. */
  CompletableFuture<Void> delete(long ledgerId);
}
