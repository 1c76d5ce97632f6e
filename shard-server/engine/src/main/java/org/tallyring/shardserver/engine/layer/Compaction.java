package org.tallyring.shardserver.engine.layer;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongUnaryOperator;

/**
 * Chooses the files to rewrite: those that are half dead, and small ones once there are enough of a
 * size.
 */
final class Compaction {

  /** The size at which a flush starts another file. */
  static final long FILE_BYTES = 16 << 20;

  /** Upper bounds of the size tiers. Larger files are not rewritten for their size. */
  private static final long[] TIER_BYTES = {256 << 10, 2 << 20, FILE_BYTES / 2};

  private static final int FILES_PER_TIER = 8;

  private final Map<Long, Long> liveBytes = new HashMap<>();
  private final Map<Long, Long> fileBytes = new HashMap<>();

  /** Counts {@code length} bytes of a file as live. */
  void add(long file, long size, long length) {
    liveBytes.merge(file, length, Long::sum);
    fileBytes.put(file, size);
  }

  /** Counts further live bytes in the files that were added. */
  void addToEach(LongUnaryOperator bytesByFile) {
    liveBytes.replaceAll((file, live) -> live + bytesByFile.applyAsLong(file));
  }

  /**
   * Returns the files to rewrite.
   *
   * @param purge whether a single dead byte is enough
   */
  Set<Long> choose(boolean purge) {
    Set<Long> rewritten = new HashSet<>();
    fileBytes.forEach((file, size) -> {
      if ((purge ? 1 : 2) * liveBytes.getOrDefault(file, 0L) < size) {
        rewritten.add(file);
      }
    });
    for (int tier = 0; tier < TIER_BYTES.length; tier++) {
      long from = tier == 0 ? 0 : TIER_BYTES[tier - 1];
      long to = TIER_BYTES[tier];
      List<Long> ofTier =
          liveBytes.entrySet().stream()
              .filter(file -> file.getValue() >= from && file.getValue() < to)
              .map(Map.Entry::getKey)
              .toList();
      if (ofTier.size() >= FILES_PER_TIER) {
        rewritten.addAll(ofTier);
      }
    }
    return rewritten;
  }
}
