package org.tallyring.shardserver.engine.snapshot;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.range.RangeTable;

/** Holds one lazily created object per range. */
final class ByRange<T> {

  interface Visitor<T> {
    void visit(int rangeId, T object);
  }

  private final @Nullable Object[] objects;
  private final Supplier<T> factory;

  ByRange(RangeTable table, Supplier<T> factory) {
    objects = new Object[table.rangeCount()];
    this.factory = factory;
  }

  /** Returns the object of a range, creating it if needed. */
  @SuppressWarnings("unchecked")
  T of(int rangeId) {
    Object object = objects[rangeId];
    if (object == null) {
      object = factory.get();
      objects[rangeId] = object;
    }
    return (T) object;
  }

  void createAll() {
    for (int range = 0; range < objects.length; range++) {
      of(range);
    }
  }

  /** Visits the existing objects in range order. */
  void forEach(Visitor<T> visitor) {
    for (int range = 0; range < objects.length; range++) {
      if (objects[range] != null) {
        visitor.visit(range, of(range));
      }
    }
  }
}
