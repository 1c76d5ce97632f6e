package org.tallyring.shardserver.journal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever happens to its disk, the cache returns the right bytes or a miss. */
final class BlockCacheTest {

  private static final int BLOCK = BlockCache.BLOCK_BYTES;

  @TempDir Path directory;

  private final List<FileChannel> channels = new ArrayList<>();
  private boolean full;
  private final BlockCache cache = new BlockCache(this::open, 2L * BLOCK);

  private FileChannel open() throws IOException {
    if (full) {
      throw new IOException("No space left on device");
    }
    channels.add(BlockCache.Disk.in(directory).open());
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
  void theLeastRecentlyUsedBlockMakesRoom() {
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
}
