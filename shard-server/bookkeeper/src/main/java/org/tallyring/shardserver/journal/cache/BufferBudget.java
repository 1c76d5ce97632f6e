package org.tallyring.shardserver.journal.cache;

import java.io.IOException;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits a resource that buffers hold until they are garbage collected. Thread-safe.
 *
 * <p>A buffer has no explicit release, because a lookup on another thread may still read it.
 */
final class BufferBudget {

  private static final Cleaner CLEANER = Cleaner.create();

  private static final long DEFAULT_MAX_MAP_COUNT = 65_530;

  /** The memory mappings of the process. The JVM crashes if it cannot create its own. */
  static final BufferBudget MAPPINGS = new BufferBudget(maxMapCount() / 2);

  /** Bytes of the process's heap. Counts have priority, because these buffers are held softly. */
  static final BufferBudget HEAP = new BufferBudget(Runtime.getRuntime().maxMemory() / 4);

  /** Creates a buffer. */
  interface Allocation<E extends Exception> {
    ByteBuffer allocate() throws E;
  }

  private final long limit;
  private final AtomicLong used = new AtomicLong();

  BufferBudget(long limit) {
    this.limit = limit;
  }

  private static long maxMapCount() {
    try {
      return Long.parseLong(Files.readAllLines(Path.of("/proc/sys/vm/max_map_count")).get(0));
    } catch (IOException | RuntimeException notLinux) {
      return DEFAULT_MAX_MAP_COUNT;
    }
  }

  /** Creates a buffer and charges its cost; null if that would exceed the limit. */
  <E extends Exception> @Nullable ByteBuffer tryTake(long cost, Allocation<E> allocation) throws E {
    ByteBuffer buffer = null;
    try {
      if (used.addAndGet(cost) <= limit) {
        buffer = allocation.allocate();
        CLEANER.register(buffer, () -> used.addAndGet(-cost));
      }
      return buffer;
    } finally {
      if (buffer == null) {
        used.addAndGet(-cost);
      }
    }
  }
}
