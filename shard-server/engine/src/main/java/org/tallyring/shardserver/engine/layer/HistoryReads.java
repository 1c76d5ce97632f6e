package org.tallyring.shardserver.engine.layer;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Runs a computation over layers immediately, or defers it to another thread. */
public interface HistoryReads {

  /** Runs each task at once. Thread-safe. */
  HistoryReads DIRECT =
      new HistoryReads() {
        @Override
        public <T> T get(Object key, Supplier<T> task, T placeholder) {
          return task.get();
        }
      };

  /**
   * Returns the result of a task, or the placeholder if the task is deferred.
   *
   * @param key equal for tasks with equal results
   * @param task reads only immutable data, so that any thread can run it
   */
  <T> T get(Object key, Supplier<T> task, T placeholder);

  /**
   * Records a point lookup in the given layers. Returns true once a single scan would be cheaper.
   */
  default boolean prefersScan(Object layers) {
    return false;
  }

  /** The cell of a key in layers of sketches; empty if it has none, or if the read is deferred. */
  default Optional<SketchCell> sketch(List<Layer> layers, int slot) {
    return SketchCell.find(layers, CellCursor.cellOf(slot, 0));
  }
}
