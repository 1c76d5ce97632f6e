package org.tallyring.shardserver.engine.deduplication;

import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * The end of a run's file: a {@link RunFilter}, and then an index of the run's blocks. Both are
 * mapped on first use. While there is no memory for that, each lookup reads the parts that it needs
 * from the file. Thread-safe.
 */
final class RunIndex {

  /** The cost of a small read, between a page of the cache and a block from a bookie. */
  private static final int BYTES_PER_SMALL_READ = 16 << 10;

  /** A mapping attempt reads the whole filter, so it must be rare compared with other reads. */
  private static final int READS_BETWEEN_ATTEMPTS = 64;

  private final HistoryFiles files;
  private final FileRegion region;
  private final int filterBlocks;
  private volatile Supplier<@Nullable ByteBuffer> held = () -> null;

  /** Not synchronized: a lost update only moves the next attempt. */
  private int readsUntilNextAttempt;

  RunIndex(HistoryFiles files, EventIdRunReference run, long offset, int indexBytes) {
    this.files = files;
    filterBlocks = run.getFilterBlocks();
    region =
        FileRegion.newBuilder()
            .setFile(run.getFile())
            .setOffset(offset)
            .setLength(filterBytes() + indexBytes)
            .build();
  }

  FileRegion region() {
    return region;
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

  /** Whether the run is known to lack a hash. It reads no file. */
  boolean rulesOut(long hash) {
    ByteBuffer filter = held.get();
    return filter != null && !mayContain(filter, hash);
  }

  boolean mayContain(@Nullable ByteBuffer mapped, long hash) {
    int offset = RunFilter.blockOf(hash, filterBlocks) * RunFilter.BLOCK_BYTES;
    return mapped == null
        ? RunFilter.mayContain(readUnmapped(offset, RunFilter.BLOCK_BYTES), 0, hash)
        : RunFilter.mayContain(mapped, offset, hash);
  }

  /** Returns one of the longs of the index. */
  long word(@Nullable ByteBuffer mapped, int number) {
    int offset = filterBytes() + number * Long.BYTES;
    return mapped == null ? readUnmapped(offset, Long.BYTES).getLong() : mapped.getLong(offset);
  }

  private int filterBytes() {
    return filterBlocks * RunFilter.BLOCK_BYTES;
  }

  private ByteBuffer readUnmapped(int offset, int length) {
    readsUntilNextAttempt -= 1 + length / BYTES_PER_SMALL_READ;
    return ByteBuffer.wrap(files.read(region.getFile(), region.getOffset() + offset, length));
  }

  /** Maps those of some indexes that are missing, concurrently. */
  static void load(List<RunIndex> indexes) {
    List<RunIndex> missing = new ArrayList<>(indexes);
    missing.removeIf(index -> index.held.get() != null || index.readsUntilNextAttempt > 0);
    if (!missing.isEmpty()) {
      missing.getFirst().files.readEach(missing, RunIndex::mapped);
    }
  }

  /** As {@link #load(List)}, and adds those outside the heap to a map by file. */
  static void load(List<RunIndex> indexes, Map<Long, ByteBuffer> byFile) {
    load(indexes);
    for (RunIndex index : indexes) {
      ByteBuffer mapped = index.mapped();
      if (mapped != null && mapped.isDirect()) {
        byFile.put(index.region.getFile(), mapped);
      }
    }
  }

  /** The filter and the index; null while there is no memory for them. */
  @Nullable ByteBuffer mapped() {
    ByteBuffer known = held.get();
    if (known != null || readsUntilNextAttempt > 0) {
      return known;
    }
    // Two threads may both map it; one mapping is then collected.
    ByteBuffer mapped = files.map(region.getFile(), region.getOffset(), region.getLength());
    readsUntilNextAttempt = READS_BETWEEN_ATTEMPTS * (1 + filterBytes() / BYTES_PER_SMALL_READ);
    if (!mapped.hasRemaining()) {
      return null;
    }
    // The memory budget excludes filters, so the garbage collector must be able to drop one on the
    // heap.
    held = mapped.isDirect() ? () -> mapped : new SoftReference<>(mapped)::get;
    return mapped;
  }
}
