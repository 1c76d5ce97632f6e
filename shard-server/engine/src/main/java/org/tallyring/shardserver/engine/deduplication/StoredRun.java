package org.tallyring.shardserver.engine.deduplication;

import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * A run of event ids in a history file. Part of the storage format.
 *
 * <p>The file has the entries, 32 bytes each and sorted by hash; then a {@link RunFilter}; then the
 * first hash of each 4 KiB block of entries. The filter and the index are mapped on first use.
 * While there is no memory for that, each lookup reads the parts that it needs from the file. The
 * ids are stored whole, so a lookup is exact.
 */
final class StoredRun implements EventIdRun {

  private static final int ENTRY_BYTES = 4 * Long.BYTES;
  private static final int BLOCK_ENTRIES = 128;
  private static final int BUFFER_ENTRIES = 16 * BLOCK_ENTRIES;

  /** The cost of a small read, between a page of the cache and a block from a bookie. */
  private static final int BYTES_PER_SMALL_READ = 16 << 10;

  /** A mapping attempt reads the whole filter, so it must be rare compared with other reads. */
  private static final int READS_BETWEEN_ATTEMPTS = 64;

  private final HistoryFiles files;
  private final EventIdRunReference reference;
  private final long generation;
  private volatile Supplier<@Nullable ByteBuffer> filterAndIndex = () -> null;

  /** Not synchronized: a lost update only moves the next attempt. */
  private int readsUntilNextAttempt;

  StoredRun(HistoryFiles files, EventIdRunReference reference, long generation) {
    if (reference.getCount() <= 0 || reference.getFilterBlocks() <= 0) {
      throw new IllegalArgumentException("the snapshot has an empty run of event ids");
    }
    this.files = files.resolve(reference.getFile());
    this.reference = reference;
    this.generation = generation;
  }

  /**
   * Writes a run to a file and finishes it.
   *
   * @param ids positioned on the first id
   * @param maxCount an upper bound of their number, which sizes the filter
   */
  static EventIdRunReference.Builder write(
      EventIdCursor ids, long maxCount, HistoryFileWriter file) {
    int filterBlocks = RunFilter.blocksFor(maxCount);
    ByteBuffer filter = ByteBuffer.allocate(filterBlocks * RunFilter.BLOCK_BYTES);
    ByteBuffer index = ByteBuffer.allocate((int) (maxCount / BLOCK_ENTRIES + 1) * Long.BYTES);
    ByteBuffer entries = ByteBuffer.allocate(BUFFER_ENTRIES * ENTRY_BYTES);
    int count = 0;
    int newestTick = 0;
    do {
      if (count++ % BLOCK_ENTRIES == 0) {
        index.putLong(ids.hash);
      }
      RunFilter.add(
          filter, RunFilter.blockOf(ids.hash, filterBlocks) * RunFilter.BLOCK_BYTES, ids.hash);
      newestTick = Math.max(newestTick, EventIdSegment.tickOf(ids.meta));
      entries.putLong(ids.high).putLong(ids.low).putLong(ids.meta).putLong(ids.payload);
      if (!entries.hasRemaining()) {
        file.append(entries.array(), entries.position());
        entries.clear();
      }
    } while (ids.next());
    file.append(entries.array(), entries.position());
    file.append(filter.array(), filter.capacity());
    file.append(index.array(), index.position());
    file.finish();
    return EventIdRunReference.newBuilder()
        .setFile(file.id())
        .setCount(count)
        .setFilterBlocks(filterBlocks)
        .setNewestTick(newestTick);
  }

  EventIdRunReference reference() {
    return reference;
  }

  long fileBytes() {
    return count() * ENTRY_BYTES + filterBytes() + (long) blocks() * Long.BYTES;
  }

  /** The blobs among the files of some runs. */
  static List<Blob> blobsOf(List<EventIdRun> runs) {
    List<Blob> blobs = new ArrayList<>();
    for (EventIdRun run : runs) {
      if (run instanceof StoredRun stored && stored.files instanceof Blob blob) {
        blobs.add(blob);
      }
    }
    return blobs;
  }

  @Override
  public long generation() {
    return generation;
  }

  @Override
  public long count() {
    return reference.getCount();
  }

  @Override
  public int newestTick() {
    return reference.getNewestTick();
  }

  /** Probes the filter for many hashes in one tight loop. */
  void probe(long[] hashes, int count, boolean[] candidates) {
    ByteBuffer filter = mapped();
    if (filter == null && count > filterBytes() / BYTES_PER_SMALL_READ) {
      filter = readUnmapped(0, filterBytes());
    }
    for (int i = 0; i < count; i++) {
      candidates[i] = mayContain(filter, hashes[i]);
    }
  }

  private boolean mayContain(@Nullable ByteBuffer mapped, long hash) {
    int offset = RunFilter.blockOf(hash, reference.getFilterBlocks()) * RunFilter.BLOCK_BYTES;
    return mapped == null
        ? RunFilter.mayContain(readUnmapped(offset, RunFilter.BLOCK_BYTES), 0, hash)
        : RunFilter.mayContain(mapped, offset, hash);
  }

  @Override
  public @Nullable KnownId find(long hash, EventId id, int slot) {
    ByteBuffer mapped = mapped();
    if (!mayContain(mapped, hash)) {
      return null;
    }
    long identity = EventIdSegment.identity(id, slot);
    for (int block = lastBlockBefore(mapped, hash);
        block < blocks() && Long.compareUnsigned(firstHash(mapped, block), hash) <= 0;
        block++) {
      ByteBuffer entries = read(block * BLOCK_ENTRIES, BLOCK_ENTRIES);
      for (int at = 0; at < entries.limit(); at += ENTRY_BYTES) {
        long meta = entries.getLong(at + 2 * Long.BYTES);
        if (entries.getLong(at) == id.high()
            && entries.getLong(at + Long.BYTES) == id.low()
            && EventIdSegment.identityOf(meta) == identity) {
          return new KnownId(entries.getLong(at + 3 * Long.BYTES), EventIdSegment.tickOf(meta));
        }
      }
    }
    return null;
  }

  @Override
  public EventIdCursor cursor() {
    return new EventIdCursor() {
      private ByteBuffer entries = ByteBuffer.allocate(0);
      private int next;

      @Override
      boolean next() {
        if (next == reference.getCount()) {
          return false;
        }
        if (!entries.hasRemaining()) {
          entries = read(next, BUFFER_ENTRIES);
        }
        next++;
        set(entries.getLong(), entries.getLong(), entries.getLong(), entries.getLong());
        return true;
      }
    };
  }

  private int lastBlockBefore(@Nullable ByteBuffer mapped, long hash) {
    int low = 0;
    int high = blocks() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (Long.compareUnsigned(firstHash(mapped, middle), hash) < 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  private long firstHash(@Nullable ByteBuffer mapped, int block) {
    int offset = filterBytes() + block * Long.BYTES;
    return mapped == null ? readUnmapped(offset, Long.BYTES).getLong() : mapped.getLong(offset);
  }

  private int blocks() {
    return (reference.getCount() + BLOCK_ENTRIES - 1) / BLOCK_ENTRIES;
  }

  private int filterBytes() {
    return reference.getFilterBlocks() * RunFilter.BLOCK_BYTES;
  }

  private ByteBuffer read(int first, int maxEntries) {
    int length = Math.min(maxEntries, reference.getCount() - first) * ENTRY_BYTES;
    return ByteBuffer.wrap(files.read(reference.getFile(), (long) first * ENTRY_BYTES, length));
  }

  private ByteBuffer readUnmapped(int offset, int length) {
    readsUntilNextAttempt -= 1 + length / BYTES_PER_SMALL_READ;
    return ByteBuffer.wrap(files.read(reference.getFile(), count() * ENTRY_BYTES + offset, length));
  }

  /** The filter and the index; null while there is no memory for them. */
  @Nullable ByteBuffer mapped() {
    ByteBuffer held = filterAndIndex.get();
    if (held != null || readsUntilNextAttempt > 0) {
      return held;
    }
    // Two threads may both map it; one mapping is then collected.
    long offset = count() * ENTRY_BYTES;
    ByteBuffer mapped = files.map(reference.getFile(), offset, (int) (fileBytes() - offset));
    readsUntilNextAttempt = READS_BETWEEN_ATTEMPTS * (1 + filterBytes() / BYTES_PER_SMALL_READ);
    if (!mapped.hasRemaining()) {
      return null;
    }
    // The memory budget excludes filters, so the garbage collector must be able to drop one on the
    // heap.
    filterAndIndex = mapped.isDirect() ? () -> mapped : new SoftReference<>(mapped)::get;
    return mapped;
  }
}
