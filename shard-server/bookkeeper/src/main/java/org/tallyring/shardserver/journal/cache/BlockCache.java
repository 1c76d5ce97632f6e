package org.tallyring.shardserver.journal.cache;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.disk.DiskSpace;

/**
 * A least-recently-used cache of blocks in one local file. Thread-safe.
 *
 * <p>The file is cut into slots of one block each. The index and a checksum per page are on the
 * heap, so a page that was damaged, or whose slot was reused during the read, is a cache miss. A
 * failure of the disk is a miss too. The file is unlinked as soon as it is open, so no crash leaves
 * it behind, and a restart begins with an empty cache.
 *
 * <p>A bookie may share the disk. So the cache stops growing at twice that disk's reserve, and
 * drops its blocks before they would keep increments from resuming.
 */
public final class BlockCache implements AutoCloseable {

  /** The size of a block. Only the last block of a file is shorter. */
  public static final int BLOCK_BYTES = 64 << 10;

  private static final Logger log = LoggerFactory.getLogger(BlockCache.class);

  private static final int PAGE_BYTES = 4 << 10;

  /** Fewer bytes are not worth a mapping, which takes a page and several heap objects. */
  private static final int MIN_MAPPED_BYTES = 1 << 10;

  /** The heap that a buffer and its entry in a budget take besides the bytes. */
  private static final int BUFFER_OVERHEAD_BYTES = 160;

  /** What a mapping leaves free, so that ranges can still open and erase. */
  private static final long MIN_FREE_BYTES = 8 << 20;

  /** Opens an empty file that only this process can reach. */
  public interface Disk {

    /** Opens another such file. */
    FileChannel open() throws IOException;

    /** The disk's space; by default unlimited. */
    default DiskSpace space() {
      return new DiskSpace(Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /**
     * Temporary files in a directory, which is created if it is missing.
     *
     * @param bookieReserve the reserve of a bookie that may share the disk
     */
    static Disk in(Path directory, LongSupplier bookieReserve) {
      return new Disk() {
        @Override
        public FileChannel open() throws IOException {
          return FileChannel.open(
              Files.createTempFile(Files.createDirectories(directory), "tallyring-", ".cache"),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
        }

        @Override
        public DiskSpace space() {
          long max = DiskSpace.maxReserve(directory.toFile().getTotalSpace());
          return DiskSpace.of(directory, 0, Math.min(max, bookieReserve.getAsLong()));
        }
      };
    }
  }

  private record Key(long file, long block) {}

  private static final class Entry {
    final FileChannel channel;
    final int slot;
    final int length;
    final int[] checksums;

    Entry(FileChannel channel, int slot, byte[] block) {
      this.channel = channel;
      this.slot = slot;
      this.length = block.length;
      this.checksums = new int[(length + PAGE_BYTES - 1) / PAGE_BYTES];
      Arrays.setAll(checksums, page -> checksum(block, page * PAGE_BYTES));
    }
  }

  private final Disk disk;
  private final long maxSlots;
  private final BufferBudget mappings;
  private final BufferBudget heap;
  private final Map<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
  private final Deque<Integer> freeSlots = new ArrayDeque<>();
  private final AtomicLong failures = new AtomicLong();
  private @Nullable FileChannel channel;
  private int slots;
  private boolean closed;

  /** An empty cache, which opens its file on first use. */
  public BlockCache(Disk disk, long maxBytes) {
    this(disk, maxBytes, BufferBudget.MAPPINGS, BufferBudget.HEAP);
  }

  BlockCache(Disk disk, long maxBytes, BufferBudget mappings, BufferBudget heap) {
    this.disk = disk;
    this.mappings = mappings;
    this.heap = heap;
    this.maxSlots = Math.min(maxBytes / BLOCK_BYTES, Integer.MAX_VALUE);
  }

  /** Copies a part of a block into an array; false on a miss. */
  public boolean read(long file, long block, int offset, byte[] into, int position, int length) {
    Key key = new Key(file, block);
    Entry entry = find(key);
    if (entry == null || offset + length > entry.length) {
      return false;
    }
    int start = offset / PAGE_BYTES * PAGE_BYTES;
    int end = Math.min(entry.length, (offset + length + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES);
    ByteBuffer pages = ByteBuffer.allocate(end - start);
    try {
      while (pages.hasRemaining()) {
        if (entry.channel.read(pages, position(entry.slot) + start + pages.position()) < 0) {
          throw new EOFException("the cache file is truncated");
        }
      }
      for (int at = 0; at < end - start; at += PAGE_BYTES) {
        if (checksum(pages.array(), at) != entry.checksums[(start + at) / PAGE_BYTES]) {
          throw new IOException("a cached page has a wrong checksum");
        }
      }
    } catch (IOException e) {
      if (remove(key, entry)) {
        failed(e);
      }
      return false;
    }
    System.arraycopy(pages.array(), offset - start, into, position, length);
    return true;
  }

  /** Caches a block if the disk takes it. */
  public void put(long file, long block, byte[] bytes) {
    Entry entry = null;
    try {
      entry = allocate(bytes);
      if (entry != null) {
        write(entry.channel, ByteBuffer.wrap(bytes), position(entry.slot));
        insert(new Key(file, block), entry);
      }
    } catch (IOException e) {
      if (entry != null) {
        release(entry);
      }
      failed(e);
    }
  }

  /**
   * Holds bytes in memory for as long as the returned buffer lives: in a mapped file or, if that
   * fails, on the heap. A few bytes prefer the heap. Both have a budget.
   *
   * @return an empty buffer if neither has room
   */
  public ByteBuffer map(byte[] bytes) {
    ByteBuffer held = bytes.length < MIN_MAPPED_BYTES ? onHeap(bytes) : null;
    if (held == null) {
      held = mapped(bytes, true);
    }
    if (held == null) {
      held = onHeap(bytes);
    }
    return held == null ? ByteBuffer.allocate(0) : held;
  }

  private @Nullable ByteBuffer onHeap(byte[] bytes) {
    return heap.tryTake((long) bytes.length + BUFFER_OVERHEAD_BYTES, () -> ByteBuffer.wrap(bytes));
  }

  private @Nullable ByteBuffer mapped(byte[] bytes, boolean mayDropBlocks) {
    try {
      ByteBuffer mapped = mappings.tryTake(1, () -> writeAndMap(bytes));
      if (mapped == null) {
        failed(new IOException("event id filters use half of vm.max_map_count; raise it"));
      }
      return mapped;
    } catch (IOException e) {
      failed(e);
      // A mapping saves far more reads than the blocks that may have filled the disk.
      return mayDropBlocks && dropBlocks() ? mapped(bytes, false) : null;
    }
  }

  /** Frees the disk space of all blocks. Returns whether there were any. */
  private synchronized boolean dropBlocks() {
    boolean any = !entries.isEmpty();
    entries.clear();
    freeSlots.clear();
    slots = 0;
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      failed(e);
    }
    channel = null;
    return any;
  }

  private ByteBuffer writeAndMap(byte[] bytes) throws IOException {
    try (FileChannel own = disk.open()) {
      if (disk.space().freeBytes() - bytes.length < MIN_FREE_BYTES) {
        throw new IOException("the disk has no room for a filter of event ids");
      }
      write(own, ByteBuffer.wrap(bytes), 0);
      return own.map(FileChannel.MapMode.READ_ONLY, 0, bytes.length);
    }
  }

  /** Frees the blocks of files that were deleted, or all if the disk is full. Called regularly. */
  public synchronized void evict(Set<Long> files) {
    if (slots > 0 && disk.space().isFull(/* wasFull= */ true)) {
      dropBlocks();
    }
    Iterator<Map.Entry<Key, Entry>> all = entries.entrySet().iterator();
    while (!files.isEmpty() && all.hasNext()) {
      Map.Entry<Key, Entry> next = all.next();
      if (files.contains(next.getKey().file)) {
        release(next.getValue());
        all.remove();
      }
    }
  }

  /** The disk that the cache file takes at most. */
  public synchronized long bytes() {
    return position(slots);
  }

  /** How often the disk has failed or returned wrong bytes, or no mapping was left. */
  public long failures() {
    return failures.get();
  }

  @Override
  public synchronized void close() {
    closed = true;
    dropBlocks();
  }

  private synchronized @Nullable Entry find(Key key) {
    return entries.get(key);
  }

  private @Nullable Entry allocate(byte[] bytes) throws IOException {
    FileChannel open;
    Integer slot;
    synchronized (this) {
      if (closed || maxSlots == 0) {
        return null;
      }
      // An interrupt closes a channel for all threads.
      if (channel == null || !channel.isOpen()) {
        dropBlocks();
        channel = disk.open();
      }
      open = channel;
      slot = takeSlot();
    }
    return slot == null ? null : new Entry(open, slot, bytes);
  }

  private @Nullable Integer takeSlot() {
    if (!freeSlots.isEmpty()) {
      return freeSlots.pop();
    }
    if (slots < maxSlots && !disk.space().isAlmostFull()) {
      return slots++;
    }
    Iterator<Entry> oldestFirst = entries.values().iterator();
    if (!oldestFirst.hasNext()) {
      return null;
    }
    int slot = oldestFirst.next().slot;
    oldestFirst.remove();
    return slot;
  }

  private synchronized void insert(Key key, Entry entry) {
    Entry replaced = entries.put(key, entry);
    if (replaced != null) {
      release(replaced);
    }
  }

  private synchronized boolean remove(Key key, Entry entry) {
    boolean removed = entries.remove(key, entry);
    if (removed) {
      release(entry);
    }
    return removed;
  }

  private synchronized void release(Entry entry) {
    if (entry.channel == channel) {
      freeSlots.push(entry.slot);
    }
  }

  private void failed(IOException cause) {
    // Once per doubling: a full disk fails every write.
    if (Long.bitCount(failures.incrementAndGet()) == 1) {
      log.warn(
          "The history cache has failed {} times, so reads go to the bookies and are slower. Check"
              + " the free space and the disk of history.cache-dir: {}",
          failures.get(),
          cause.toString());
    }
  }

  private static void write(FileChannel to, ByteBuffer bytes, long position) throws IOException {
    // In blocks, because a channel copies each write into a direct buffer that the thread keeps.
    int end = bytes.limit();
    while (bytes.position() < end) {
      bytes.limit(Math.min(end, bytes.position() + BLOCK_BYTES));
      to.write(bytes, position + bytes.position());
    }
  }

  private static long position(int slot) {
    return (long) slot * BLOCK_BYTES;
  }

  private static int checksum(byte[] bytes, int pageStart) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, pageStart, Math.min(PAGE_BYTES, bytes.length - pageStart));
    return (int) checksum.getValue();
  }
}
