package org.tallyring.shardserver.history;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/** History files, and the blobs that references may name in their place. Used by one thread. */
public final class BlobTable implements HistoryFiles {

  private final HistoryFiles files;
  private final Map<Long, Blob> blobs = new HashMap<>();

  public BlobTable(HistoryFiles files, Collection<Blob> blobs) {
    this.files = files;
    blobs.forEach(this::add);
  }

  public void add(Blob blob) {
    blobs.put(blob.id(), blob);
  }

  public boolean contains(Blob blob) {
    return blobs.get(blob.id()) == blob;
  }

  /**
   * Returns a blob.
   *
   * @throws IllegalArgumentException if it is unknown
   */
  public Blob get(long id) {
    Blob blob = blobs.get(id);
    if (blob == null) {
      throw new IllegalArgumentException("the snapshot refers to an unknown blob: " + id);
    }
    return blob;
  }

  @Override
  public HistoryFiles resolve(long file) {
    return Blob.isBlob(file) ? get(file) : files;
  }

  @Override
  public byte[] read(long file, long offset, int length) {
    return resolve(file).read(file, offset, length);
  }
}
