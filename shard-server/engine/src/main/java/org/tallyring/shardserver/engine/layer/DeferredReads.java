package org.tallyring.shardserver.engine.layer;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.tallyring.shardserver.history.Blob;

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
  private final Map<List<Layer>, SketchLookups> sketches = new HashMap<>();
  private long blobBytes;

  /**
   * The keys that a query needs of one bucket. Many are read in one scan, which retains no others.
   */
  private record SketchLookups(Set<Integer> wanted, Map<Integer, Optional<SketchCell>> found) {

    void read(List<Layer> layers) {
      boolean scan = wanted.size() > LOOKUPS_PER_SCAN;
      wanted.forEach(
          slot -> found.put(slot, scan ? Optional.empty() : DIRECT.sketch(layers, slot)));
      if (scan) {
        for (CellCursor cells = CellCursor.sumOf(layers); cells.next(); ) {
          if (wanted.contains(cells.slot())) {
            found.put(cells.slot(), Optional.of(cells.sketch()));
          }
        }
      }
      wanted.clear();
    }
  }

  @Override
  @SuppressWarnings("unchecked") // Equal keys have results of one type.
  public <T> T get(Object key, Supplier<T> task, T placeholder) {
    Object result = results.get(key);
    if (result != null) {
      return (T) result;
    }
    if (missing.putIfAbsent(key, task) == null && key instanceof Blob blob) {
      blobBytes += blob.length();
    }
    return placeholder;
  }

  @Override
  public Optional<SketchCell> sketch(List<Layer> layers, int slot) {
    SketchLookups bucket =
        sketches.computeIfAbsent(
            layers, absent -> new SketchLookups(new HashSet<>(), new HashMap<>()));
    if (!bucket.found.containsKey(slot)) {
      bucket.wanted.add(slot);
    }
    return bucket.found.getOrDefault(slot, Optional.empty());
  }

  @Override
  public boolean prefersScan(Object layers) {
    return lookups.merge(layers, 1, Integer::sum) > LOOKUPS_PER_SCAN;
  }

  /** Whether the last attempt needed no placeholder. */
  public boolean isComplete() {
    return missing.isEmpty()
        && sketches.values().stream().allMatch(bucket -> bucket.wanted.isEmpty());
  }

  /** The size of the blobs that were requested. The writer may call it while they are read. */
  public long blobBytes() {
    return blobBytes;
  }

  boolean has(Object key) {
    return results.containsKey(key);
  }

  /**
   * Runs the deferred tasks. Blocks.
   *
   * @throws org.tallyring.shardserver.history.HistoryException if a file cannot be read
   */
  public void runMissing() {
    missing.forEach((key, task) -> results.put(key, task.get()));
    missing.clear();
    sketches.forEach((layers, bucket) -> bucket.read(layers));
    // Lookups that did not lead to a scan must not add up to one in the next attempt.
    lookups.values().removeIf(count -> count <= LOOKUPS_PER_SCAN);
  }
}
