package org.tallyring.shardserver.engine.layer;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Collects the file reads of one query, so that another thread can run them.
 *
 * <p>The writer attempts the query and gets placeholders. Another thread then calls {@link
 * #runMissing}, and the writer attempts the query again. Layers are immutable, so the results stay
 * valid while the heads change, and the last attempt sees one consistent state. Used by one thread
 * at a time.
 */
public final class DeferredReads implements HistoryReads {

  /** A lookup decodes a whole block per layer, so this many cost about as much as a scan. */
  private static final int LOOKUPS_PER_SCAN = 64;

  private final Map<Object, Object> results = new HashMap<>();
  private final Map<Object, Supplier<?>> missing = new LinkedHashMap<>();
  private final Map<Object, Integer> lookups = new HashMap<>();

  @Override
  @SuppressWarnings("unchecked") // Equal keys have results of one type.
  public <T> T get(Object key, Supplier<T> task, T placeholder) {
    Object result = results.get(key);
    if (result != null) {
      return (T) result;
    }
    missing.putIfAbsent(key, task);
    return placeholder;
  }

  @Override
  public boolean prefersScan(Object layers) {
    return lookups.merge(layers, 1, Integer::sum) > LOOKUPS_PER_SCAN;
  }

  /** Whether the last attempt needed no placeholder. */
  public boolean isComplete() {
    return missing.isEmpty();
  }

  /**
   * Runs the deferred tasks. Blocks.
   *
   * @throws org.tallyring.shardserver.history.HistoryException if a file cannot be read
   */
  public void runMissing() {
    missing.forEach((key, task) -> results.put(key, task.get()));
    missing.clear();
    // Lookups that did not lead to a scan must not add up to one in the next attempt.
    lookups.values().removeIf(count -> count <= LOOKUPS_PER_SCAN);
  }
}
