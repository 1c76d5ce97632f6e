package org.tallyring.shardserver.engine.layer;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs tasks at once and caches recent point lookups, because a threshold rule repeats the same
 * ones for every increment of a hot key.
 */
final class BlockingReads implements HistoryReads {

  private static final int MAX_CACHED = 1_024;

  private final Map<Object, Long> counts = new HashMap<>();

  @Override
  @SuppressWarnings("unchecked") // Equal keys have results of one type.
  public <T> T get(Object key, Supplier<T> task, T placeholder) {
    Long cached = counts.get(key);
    if (cached != null) {
      return (T) cached;
    }
    T result = task.get();
    if (result instanceof Long count) {
      if (counts.size() == MAX_CACHED) {
        counts.clear();
      }
      counts.put(key, count);
    }
    return result;
  }
}
