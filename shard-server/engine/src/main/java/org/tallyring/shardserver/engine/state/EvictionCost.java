package org.tallyring.shardserver.engine.state;

import java.util.function.LongSupplier;

/**
 * The writer's pause for evicting a namespace and loading it again, which decides when that is
 * done.
 */
public enum EvictionCost {
  /** Evicted when it is idle, or other namespaces need the heap. */
  LOW,
  /** Evicted when it is idle, or writes would otherwise be rejected. */
  HIGH,
  /** Not evicted: it is too large, a flush has work left, or the range has few namespaces. */
  PROHIBITIVE;

  /** The largest heap of a namespace that can be evicted, excluding what fits into pages. */
  public static final long MAX_BYTES = 4 << 20;

  private static final long MAX_LOW_BYTES = 256 << 10;

  public static EvictionCost of(
      NamespaceCounts namespace, long bytes, long headBytes, LongSupplier pageableBytes) {
    if (!namespace.history().isPaging()) {
      return isPackableInFormat5(namespace) ? LOW : PROHIBITIVE;
    }
    long unpaged = bytes <= MAX_LOW_BYTES ? bytes : bytes - pageableBytes.getAsLong();
    if (unpaged > MAX_BYTES || !namespace.files().isSettled()) {
      return PROHIBITIVE;
    }
    return unpaged <= MAX_LOW_BYTES && headBytes == 0 ? LOW : HIGH;
  }

  /**
   * Storage format 5 has no directory. A record stays on the heap and is copied into each snapshot,
   * so it can hold neither references nor threshold state, and flushes skip its namespace.
   */
  public static boolean isPackableInFormat5(NamespaceCounts namespace) {
    return namespace.history().packsRecords()
        && namespace.history().isCrowded()
        && namespace.size().bytes() <= MAX_LOW_BYTES
        && namespace.thresholds().bytes() == 0
        && namespace.files().isEmpty();
  }
}
