package org.tallyring.shardserver.engine.deduplication;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * A run of event ids in a history file. Part of the storage format.
 *
 * <p>The file has the entries, 32 bytes each and sorted by hash; then a {@link RunIndex} with the
 * first hash of each 4 KiB block of entries. The ids are stored whole, so a lookup is exact.
 */
final class StoredRun implements EventIdRun {

  private static final int ENTRY_BYTES = 4 * Long.BYTES;
  private static final int BLOCK_ENTRIES = 128;
  private static final int BUFFER_ENTRIES = 16 * BLOCK_ENTRIES;

  private final HistoryFiles files;
  private final EventIdRunReference reference;
  private final long generation;
  final RunIndex index;

  StoredRun(HistoryFiles files, EventIdRunReference reference, long generation) {
    if (reference.getCount() <= 0 || reference.getFilterBlocks() <= 0) {
      throw new IllegalArgumentException("the snapshot has an empty run of event ids");
    }
    this.files = files.resolve(reference.getFile());
    this.reference = reference;
    this.generation = generation;
    index = new RunIndex(this.files, reference, count() * ENTRY_BYTES, blocks() * Long.BYTES);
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
    return count() * ENTRY_BYTES + index.region().getLength();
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

  @Override
  public @Nullable KnownId find(long hash, EventId id, int slot) {
    ByteBuffer mapped = index.mapped();
    if (!index.mayContain(mapped, hash)) {
      return null;
    }
    long identity = EventIdSegment.identity(id, slot);
    for (int block = lastBlockBefore(mapped, hash);
        block < blocks() && Long.compareUnsigned(index.word(mapped, block), hash) <= 0;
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
      if (Long.compareUnsigned(index.word(mapped, middle), hash) < 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  private int blocks() {
    return (reference.getCount() + BLOCK_ENTRIES - 1) / BLOCK_ENTRIES;
  }

  private ByteBuffer read(int first, int maxEntries) {
    int length = Math.min(maxEntries, reference.getCount() - first) * ENTRY_BYTES;
    return ByteBuffer.wrap(files.read(reference.getFile(), (long) first * ENTRY_BYTES, length));
  }

  HistoryFiles files() {
    return files;
  }

  /** The indexes of those of some runs that are in files. */
  static List<RunIndex> indexesOf(List<EventIdRun> runs) {
    List<RunIndex> indexes = new ArrayList<>();
    for (EventIdRun run : runs) {
      if (run instanceof StoredRun stored) {
        indexes.add(stored.index);
      }
    }
    return indexes;
  }
}
