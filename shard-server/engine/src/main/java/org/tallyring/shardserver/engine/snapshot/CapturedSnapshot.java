package org.tallyring.shardserver.engine.snapshot;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotPiece;

/**
 * A range's state, frozen at one journal position but not yet serialized. Capturing it takes little
 * of the writer's time. {@link #write} can then run on another thread while the range continues.
 */
public final class CapturedSnapshot {

  /** The contents of a snapshot, in order. */
  static final class Parts {

    private final Queue<Consumer<Consumer<SnapshotPiece>>> writers = new ArrayDeque<>();

    /** Filled while the snapshot is written. */
    final Set<Long> files = new TreeSet<>();

    /** Adds a finished piece. */
    void now(SnapshotPiece piece) {
      writers.add(pieces -> pieces.accept(piece));
    }

    /** Adds a writer that produces pieces from frozen state later, on another thread. */
    void later(Consumer<Consumer<SnapshotPiece>> writer) {
      writers.add(writer);
    }

    void forEachPiece(Consumer<SnapshotPiece> pieces) {
      writers.forEach(writer -> writer.accept(pieces));
    }
  }

  private final Parts parts;
  private final int maxChunkBytes;

  CapturedSnapshot(Parts parts, int maxChunkBytes) {
    this.parts = parts;
    this.maxChunkBytes = maxChunkBytes;
  }

  /**
   * Serializes the state. Call it only once.
   *
   * @return chunks of length-delimited {@code SnapshotPiece}s; no piece spans two chunks
   * @throws IllegalArgumentException if an indivisible piece is larger than a chunk
   */
  public List<byte[]> write() {
    List<byte[]> chunks = new ArrayList<>();
    write(chunks::add);
    return chunks;
  }

  /** Like {@link #write()}, but holds only one chunk in memory at a time. */
  public void write(Consumer<byte[]> consumer) {
    ChunkWriter chunks = new ChunkWriter(maxChunkBytes, consumer);
    // A writer is dropped once it has run: its namespace may have been evicted since the capture.
    for (var writer = parts.writers.poll(); writer != null; writer = parts.writers.poll()) {
      writer.accept(chunks::write);
    }
    chunks.end();
  }

  /** The history files that the snapshot refers to. Known after it was written. */
  public Set<Long> files() {
    return parts.files;
  }

  void forEachPiece(Consumer<SnapshotPiece> pieces) {
    parts.forEachPiece(pieces);
  }
}
