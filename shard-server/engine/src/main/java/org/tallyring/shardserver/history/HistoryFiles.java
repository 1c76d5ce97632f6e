package org.tallyring.shardserver.history;

import java.nio.ByteBuffer;

/** Reads immutable history files. All methods block, and are thread-safe. */
public interface HistoryFiles {

  /** For an engine that has no files. */
  HistoryFiles NONE =
      (file, offset, length) -> {
        throw new HistoryException("history file " + file + " cannot be read: there is no storage");
      };

  /**
   * Returns exactly the bytes that were written at an offset.
   *
   * @throws HistoryException if they cannot be read
   */
  byte[] read(long file, long offset, int length);

  /**
   * Like {@link #read}, for bytes that stay in use and should not take heap. If the buffer is not
   * direct, it does take heap, and the caller must hold it by a soft reference.
   *
   * @return an empty buffer if there is no memory for them; the caller then uses {@link #read}
   * @throws HistoryException if they cannot be read
   */
  default ByteBuffer map(long file, long offset, int length) {
    return ByteBuffer.wrap(read(file, offset, length));
  }

  /** The reader that a reference to a file should retain: its {@link Blob}, if it is one. */
  default HistoryFiles resolve(long file) {
    return this;
  }
}
