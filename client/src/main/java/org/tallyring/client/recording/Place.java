package org.tallyring.client.recording;

/**
 * Where an increment was read: in a part of a source, at a position.
 *
 * @param part the part
 * @param position rises from one increment of the part to the next; not below 0
 */
record Place(SourceSection part, long position) {

  /** Whether the range of the increment's key has it, as far as is known here. */
  boolean isCountedIn(int range, String metric) {
    return part.isCounted(range, metric, position);
  }
}
