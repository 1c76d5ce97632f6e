package org.tallyring.shardserver.journal.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.disk.DiskSpace;

/** Whatever happens to its disk, the cache returns the right bytes or a miss. */
final class BlockCacheTest {

  private static final int BLOCK = BlockCache.BLOCK_BYTES;

  @TempDir Path directory;

  private final List<FileChannel> channels = new ArrayList<>();
  private boolean full;
  private boolean fullOfBlocks;
  private final BlockCache cache = new BlockCache(this::open, 2L * BLOCK);

  private FileChannel open() throws IOException {
    if (full || (fullOfBlocks && channels.get(0).isOpen())) {
      throw new IOException("No space left on device");
    }
    channels.add(BlockCache.Disk.in(directory, () -> 0).open());
    return channels.get(channels.size() - 1);
  }

  @AfterEach
  void close() {
    cache.close();
  }

  private static byte[] block(int seed) {
    byte[] bytes = new byte[BLOCK - seed];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /** Whether bytes across a page boundary of a block are cached. They must then be right. */
  private boolean isCached(int file) {
    byte[] read = new byte[5_000];
    boolean hit = cache.read(file, 0, 3_000, read, 0, read.length);
    if (hit) {
      assertThat(read).isEqualTo(Arrays.copyOfRange(block(file), 3_000, 8_000));
    }
    return hit;
  }

  @Test
  void yieldsToABookieOnTheSameDisk() {
    AtomicLong freeMib = new AtomicLong(400);
    BlockCache.Disk shared =
        new BlockCache.Disk() {
          @Override
          public FileChannel open() throws IOException {
            return BlockCacheTest.this.open();
          }

          @Override
          public DiskSpace space() {
            return new DiskSpace(freeMib.get() << 20, 400 << 20);
          }
        };
    try (BlockCache yielding = new BlockCache(shared, 8L * BLOCK)) {
      yielding.put(1, 0, new byte[BLOCK]);
      freeMib.set(199);
      yielding.put(1, 1, new byte[BLOCK]);
      yielding.evict(Set.of());
      assertThat(yielding.bytes()).isEqualTo(BLOCK);

      freeMib.set(124);
      yielding.evict(Set.of());
      assertThat(yielding.bytes()).isZero();
    }
  }

  @Test
  void evictsTheLeastRecentlyUsedBlock() {
    cache.put(1, 0, block(1));
    cache.put(2, 0, block(2));
    assertThat(isCached(1)).isTrue();

    cache.put(3, 0, block(3));

    assertThat(List.of(isCached(1), isCached(2), isCached(3))).containsExactly(true, false, true);
    assertThat(cache.bytes()).isEqualTo(2L * BLOCK);
  }

  @Test
  void theSlotsOfADeletedFileAreReused() {
    cache.put(1, 0, block(1));
    cache.evict(Set.of(1L));
    cache.put(2, 0, block(2));

    assertThat(List.of(isCached(1), isCached(2))).containsExactly(false, true);
    assertThat(cache.bytes()).isEqualTo(BLOCK);
  }

  @Test
  void aCorruptPageIsAMiss() throws IOException {
    cache.put(1, 0, block(1));
    channels.get(0).write(ByteBuffer.wrap(new byte[] {(byte) ~block(1)[7_000]}), 7_000);

    assertThat(isCached(1)).isFalse();
    assertThat(cache.failures()).isOne();
  }

  @Test
  void aWipedFileIsAMissAndFillsAgain() throws IOException {
    cache.put(1, 0, block(1));
    channels.get(0).truncate(0);
    assertThat(isCached(1)).isFalse();

    cache.put(1, 0, block(1));
    assertThat(isCached(1)).isTrue();
  }

  @Test
  void aFailingDiskCachesNothingUntilItWorksAgain() throws IOException {
    cache.put(1, 0, block(1));
    channels.get(0).close();
    full = true;

    cache.put(2, 0, block(2));
    assertThat(List.of(isCached(1), isCached(2))).containsExactly(false, false);
    assertThat(cache.map(block(3))).isEqualTo(ByteBuffer.wrap(block(3)));

    full = false;
    cache.put(2, 0, block(2));
    assertThat(isCached(2)).isTrue();
  }

  @Test
  void mappedBytesAreOffTheHeapAndLeaveNoFile() {
    byte[] bytes = new byte[3 * BLOCK + 5];
    new Random(1).nextBytes(bytes);

    ByteBuffer mapped = cache.map(bytes);

    assertThat(mapped).isEqualTo(ByteBuffer.wrap(bytes)).matches(ByteBuffer::isDirect);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aFullDiskPutsNoMoreOnTheHeapThanItsBudget() {
    BlockCache bounded = bounded(10, 5L * BLOCK / 2);
    full = true;

    List<ByteBuffer> held = Stream.generate(() -> bounded.map(block(0))).limit(3).toList();

    assertThat(held).extracting(ByteBuffer::capacity).containsExactly(BLOCK, BLOCK, 0);
  }

  @Test
  void smallBuffersTakeTheHeapFirstAndMappingsAreBounded() {
    BlockCache bounded = bounded(2, 1_500);

    List<ByteBuffer> held = Stream.generate(() -> bounded.map(new byte[1_000])).limit(4).toList();

    assertThat(held).extracting(ByteBuffer::isDirect).containsExactly(false, true, true, false);
    assertThat(held).extracting(ByteBuffer::capacity).containsExactly(1_000, 1_000, 1_000, 0);
    assertThat(bounded.failures()).isOne();
  }

  @Test
  void aFailedMappingAndACollectedOneReturnTheirBudget() {
    BlockCache bounded = bounded(1, 0);
    full = true;
    assertThat(bounded.map(block(0)).capacity()).isZero();
    full = false;
    assertThat(bounded.map(block(0)).capacity()).isEqualTo(BLOCK);

    await()
        .until(() -> {
          System.gc();
          return bounded.map(block(0)).hasRemaining();
        });
  }

  @Test
  void blocksThatFillTheDiskMakeRoomForAMapping() {
    cache.put(1, 0, block(1));
    fullOfBlocks = true;

    assertThat(cache.map(block(2))).matches(ByteBuffer::isDirect);

    cache.put(3, 0, block(3));
    assertThat(List.of(isCached(1), isCached(3))).containsExactly(false, true);
  }

  private BlockCache bounded(int mappings, long heapBytes) {
    return new BlockCache(this::open, 0, new BufferBudget(mappings), new BufferBudget(heapBytes));
  }
}
