package org.tallyring.shardserver.history;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** History files on the heap. Thread-safe. */
public final class InMemoryHistory implements HistoryFiles {

  private final Map<Long, byte[]> files = new HashMap<>();
  private final Set<Long> damaged = new HashSet<>();
  private volatile boolean unavailable;

  /** Makes all reads and writes fail, or work again. */
  public void setUnavailable(boolean failing) {
    unavailable = failing;
  }

  /** Makes all reads of a file fail. */
  public synchronized void damage(long file) {
    damaged.add(file);
  }

  /** The files that exist. */
  public synchronized Set<Long> files() {
    return Set.copyOf(files.keySet());
  }

  /** Deletes a file if it exists. */
  public synchronized void delete(long file) {
    files.remove(file);
  }

  /** Starts a file under an id that is not in use. */
  public HistoryFileWriter create(long id) {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    return new HistoryFileWriter() {
      @Override
      public long id() {
        return id;
      }

      @Override
      public long size() {
        return written.size();
      }

      @Override
      public void append(byte[] bytes, int length) {
        written.write(bytes, 0, length);
      }

      @Override
      public void finish() {
        if (unavailable) {
          throw new HistoryException("history file " + id + " cannot be written");
        }
        synchronized (InMemoryHistory.this) {
          files.put(id, written.toByteArray());
        }
      }
    };
  }

  @Override
  public synchronized byte[] read(long file, long offset, int length) {
    byte[] bytes = files.get(file);
    if (unavailable || damaged.contains(file) || bytes == null || offset + length > bytes.length) {
      throw HistoryException.unreadable(file, new IOException("missing or damaged"));
    }
    return Arrays.copyOfRange(bytes, (int) offset, (int) offset + length);
  }

  /** All bytes of a file. */
  public synchronized byte[] content(long file) {
    return read(file, 0, files.getOrDefault(file, new byte[0]).length);
  }
}
