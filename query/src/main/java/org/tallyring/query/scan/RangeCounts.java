package org.tallyring.query.scan;

import org.jspecify.annotations.Nullable;

/** An immutable view of one namespace in one range. Its methods may block on history files. */
public interface RangeCounts {

  /** The keys that the scan can see: those that its plan names, or else all. */
  RangeKeys keys();

  /** The counts of a metric of the plan; null if the range has never counted it. */
  @Nullable MetricCells metric(String name);

  /** The attributes of {@link #keys}, by their slots there. */
  default RangeAttributes attributes() {
    return RangeAttributes.NONE;
  }

  /** The slot that the range itself has for a key that exists. */
  default int storedSlot(int slot) {
    return slot;
  }
}
