package org.tallyring.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.Striped;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.storage.ObjectStore;

/**
 * Stores compressed blocks under the SHA-256 of their content, so that equal blocks are stored once
 * and every read is verified. Thread-safe, except for {@link #retainOnly}.
 *
 * <p>A stalled delete can reach S3 after its lock has expired, so no backup may rely on a file that
 * was ever due for deletion. A tombstone lists such files before they are deleted, and a random
 * suffix gives each new file a name that was never used.
 */
final class BlockStore {

  /** The size at which a writer ends a block. */
  static final int BLOCK_BYTES = 4 << 20;

  private static final String DIRECTORY = "blocks/";
  private static final String TOMBSTONES = "tombstones/";
  private static final Pattern FILE =
      Pattern.compile("(" + DIRECTORY + "[0-9a-f]{2}/[0-9a-f]{64})(-[0-9a-f]{16})?");
  private static final int COMPRESSION_LEVEL = 3;

  private final ObjectStore store;

  /** The stored size of each block, by file name. */
  private final NavigableMap<String, Long> sizes;

  /** The files that a lifecycle rule had made unreadable. A write makes one readable again. */
  private final Set<String> archived;

  /** The files that this process has written, or has read and found intact. */
  private final Set<String> intact = ConcurrentHashMap.newKeySet();

  /** The files that {@link #isReusable} has found damaged, including those rewritten since. */
  private final Set<String> damaged = ConcurrentHashMap.newKeySet();

  /** The files that each tombstone lists. */
  private final SetMultimap<String, String> tombstones = HashMultimap.create();

  private final SecureRandom random = new SecureRandom();

  /** Concurrent writers of one block would each create a file. */
  private final Striped<Lock> writeLocks = Striped.lock(256);

  BlockStore(ObjectStore store) throws IOException {
    this.store = store;
    for (String name : store.list(TOMBSTONES).keySet()) {
      store
          .read(name)
          .ifPresent(list -> tombstones.putAll(name, new String(list, UTF_8).lines().toList()));
    }
    sizes = new ConcurrentSkipListMap<>(store.list(DIRECTORY));
    sizes.keySet().removeIf(FILE.asMatchPredicate().negate());
    archived = store.listArchived(DIRECTORY);
  }

  /** The name of a block's file, without its suffix. */
  static String nameOf(BackupBlock block) {
    String hex = HexFormat.of().formatHex(block.getSha256().toByteArray());
    return DIRECTORY + hex.substring(0, 2) + "/" + hex;
  }

  static ByteString sha256(byte[] content) {
    return ByteString.copyFrom(Hashing.sha256().hashBytes(content).asBytes());
  }

  /** The file of a block, unless it is missing or due for deletion. */
  private Optional<String> fileOf(BackupBlock block) {
    return filesOf(block).filter(file -> !tombstones.containsValue(file)).findFirst();
  }

  private Stream<String> filesOf(BackupBlock block) {
    String name = nameOf(block);
    return sizes.subMap(name, name + Character.MAX_VALUE).keySet().stream();
  }

  /**
   * Whether a backup may rely on the block's file. Reads the file once, because a damaged block
   * that never changes would otherwise be part of every later backup.
   */
  boolean isReusable(BackupBlock block) throws IOException {
    String file = fileOf(block).orElse(null);
    if (file == null) {
      return false;
    }
    if (!intact.contains(file) && !damaged.contains(file) && !archived.contains(file)) {
      try {
        get(block);
        intact.add(file);
      } catch (DamagedBackupException e) {
        damaged.add(file);
      }
    }
    return intact.contains(file);
  }

  /** The paths or URLs of the files that were found damaged. */
  List<String> damagedFiles() {
    return damaged.stream().sorted().map(store::describe).toList();
  }

  /** The compressed size of some blocks, counting each once. */
  long storedBytes(Stream<BackupBlock> blocks) {
    return blocks
        .flatMap(this::filesOf)
        .distinct()
        .mapToLong(name -> sizes.getOrDefault(name, 0L))
        .sum();
  }

  /**
   * Stores a block, unless it exists and is intact. A damaged file is replaced, which also repairs
   * the earlier backups that list it.
   *
   * @param onWrite receives the compressed size of a new block
   */
  BackupBlock put(byte[] content, LongConsumer onWrite) throws IOException {
    byte[] compressed = Zstd.compress(content, COMPRESSION_LEVEL);
    BackupBlock block =
        BackupBlock.newBuilder()
            .setSha256(sha256(content))
            .setBytes(content.length)
            .setStoredBytes(compressed.length)
            .build();
    Lock lock = writeLocks.get(block.getSha256());
    lock.lock();
    try {
      if (!isReusable(block)) {
        String file = fileOf(block).orElse("%s-%016x".formatted(nameOf(block), random.nextLong()));
        store.write(file, compressed);
        intact.add(file);
        sizes.put(file, (long) compressed.length);
        onWrite.accept(compressed.length);
      }
    } finally {
      lock.unlock();
    }
    return block;
  }

  /**
   * Reads and verifies a block.
   *
   * @throws DamagedBackupException if it is missing or has changed
   */
  byte[] get(BackupBlock block) throws IOException {
    String name = fileOf(block).or(() -> filesOf(block).findFirst()).orElse(nameOf(block));
    String file = store.describe(name);
    byte[] compressed =
        store.read(name).orElseThrow(() -> new DamagedBackupException(file + " is missing"));
    try {
      byte[] content = Zstd.decompress(compressed, block.getBytes());
      if (sha256(content).equals(block.getSha256())) {
        return content;
      }
    } catch (ZstdException malformed) {
      throw new DamagedBackupException(file + " is damaged");
    }
    throw new DamagedBackupException(file + " is damaged");
  }

  /** Deletes all blocks but the named ones, and returns the freed bytes. */
  long retainOnly(Set<String> names) throws IOException {
    List<String> unused =
        sizes.keySet().stream()
            .filter(file -> !names.contains(FILE.matcher(file).replaceFirst("$1")))
            .toList();
    if (!unused.isEmpty()) {
      String tombstone = TOMBSTONES + UUID.randomUUID();
      store.write(tombstone, String.join("\n", unused).getBytes(UTF_8));
      tombstones.putAll(tombstone, unused);
    }
    long freed = 0;
    for (String file : unused) {
      store.delete(file);
      freed += Objects.requireNonNull(sizes.remove(file));
    }
    for (String tombstone : List.copyOf(tombstones.keySet())) {
      if (tombstones.get(tombstone).stream().noneMatch(sizes::containsKey)) {
        store.delete(tombstone);
        tombstones.removeAll(tombstone);
      }
    }
    return freed;
  }
}
